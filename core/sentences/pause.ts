/** The sentences about pauses, and about the clean-up of a fenced group. */
import { measured } from "../base/durations.ts";
import type { PauseHappenings, PauseWhys } from "../cluster/reasons/pause.ts";
import type { Why } from "../cluster/reasons/why.ts";
import { quoted, type Wording } from "./words.ts";

/** The clauses. */
export const PAUSE_CLAUSES: Wording<PauseWhys> = {
  "resumed": ({ forMs }) => `the group resumed after a pause of ${measured(forMs)}`,
  "pause-expired": ({ limitMs }) => `quorum did not return within ${measured(limitMs)} (maxPause)`,
  "pause-unconfirmed": ({ withinMs }) =>
    `the reachable voters did not confirm within ${measured(withinMs)} that no other server had taken over`,
  "pause-failed": ({ failure }) => `the group could not be kept paused ${quoted(failure)}`,
  "resume-failed": ({ failure }) => `the group could not be resumed ${quoted(failure)}`,
  "claimed-elsewhere": ({ epoch }) => `another server has requested votes to take over the group (epoch ${epoch})`,
  "cleanup-failed": ({ group, failure }) =>
    `${group} was halted by force (its processes killed or paused), but its stop commands then failed ${
      quoted(failure)
    }`,
  "may-resume": ({ server, leftMs }) =>
    `${server} might only have paused the group, and has ${measured(leftMs)} left to resume it`,
};

/** Returns the sentences of the journal. */
export function pauseSentences(clause: (why: Why) => string): Wording<PauseHappenings<Why>> {
  return {
    "paused": ({ group, limitMs }) =>
      `${group} is paused. It resumes if quorum returns within ${measured(limitMs)} and no other server takes it over.`,
    "resumed": ({ group, forMs }) => `${group} has resumed after ${measured(forMs)}: no other server had taken over.`,
    "pause-ended": ({ group, why }) => `Killing the paused processes of ${group}: ${clause(why)}.`,
    "cleanup-failed": ({ why, inMs }) => `${clause(why)}. Baton tries again in ${measured(inMs)}.`,
  };
}
