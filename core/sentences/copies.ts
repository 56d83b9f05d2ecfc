import type { Happenings } from "../cluster/reasons/happening.ts";
import { voters } from "./why.ts";
import { list, type Wording } from "./words.ts";

/** The sentences about mirrored data. */
export const COPY_SENTENCES: Wording<
  Pick<Happenings, "data-current" | "goes-on-without">
> = {
  "data-current": ({ group, current }) =>
    current.length === 1
      ? `Only the copy of ${current[0]} has all data of ${group} from now on.`
      : `The copies of ${list(current)} have all data of ${group}.`,
  "goes-on-without": ({ group, without, votes }) =>
    `${group} goes on writing without the copy of ${list(without)}, and ${list(voters(votes))} ${
      votes.length === 1 ? "remembers" : "remember"
    } that it is older.`,
};
