/** The sentences about pauses, and about the clean-up of a fenced group. */
import { measured } from "../base/durations.ts";
import type { PauseHappenings, PauseWhys } from "../cluster/reasons/pause.ts";
import type { Why } from "../cluster/reasons/why.ts";
import { quoted, type Wording } from "./words.ts";

/** The clauses. */
export const PAUSE_CLAUSES: Wording<PauseWhys> = {
  "resumed": ({ forMs }) => `it resumed after a pause of ${measured(forMs)}`,
  "pause-expired": ({ limitMs }) => `quorum did not return within ${measured(limitMs)} (maxPause)`,
  "pause-unconfirmed": ({ withinMs }) =>
    `the votes in reach did not prove within ${measured(withinMs)} that no other server has had it`,
  "pause-failed": ({ failure }) => `it could not be kept paused ${quoted(failure)}`,
  "resume-failed": ({ failure }) => `it could not be resumed ${quoted(failure)}`,
  "claimed-elsewhere": ({ epoch }) => `another server has claimed it with epoch ${epoch}`,
  "cleanup-failed": ({ group, failure }) => `${group} is fenced, but its clean-up failed ${quoted(failure)}`,
  "may-resume": ({ server, leftMs }) => `${server} may have paused it, and gets ${measured(leftMs)} more to resume`,
};

/** Returns the sentences of the journal. */
export function pauseSentences(clause: (why: Why) => string): Wording<PauseHappenings<Why>> {
  return {
    "paused": ({ group, limitMs }) =>
      `${group} is paused. It resumes if quorum returns within ${measured(limitMs)} and no other server takes it over.`,
    "resumed": ({ group, forMs }) => `${group} has resumed after ${measured(forMs)}: no other server has had it.`,
    "pause-ended": ({ group, why }) => `The pause of ${group} ends, and its processes are killed: ${clause(why)}.`,
    "cleanup-failed": ({ why, inMs }) => `${clause(why)}. Baton tries again in ${measured(inMs)}.`,
  };
}
