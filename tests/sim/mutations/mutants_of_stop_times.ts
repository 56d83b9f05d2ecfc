import type { Mutant } from "./mutant.ts";

/**
 * Deliberate faults in the timing of groups, and in the extra stop time that a server gets when its lease is renewed.
 */
export const MUTANTS_OF_STOP_TIMES: readonly Mutant[] = [
  {
    name: "stop time: a termination shortens an inherited promise",
    within: 1,
    history: "termination_beside_an_inherited_promise.txt",
    file: "votes/voter.ts",
    from: "!mayBeInherited && ",
    to: "",
  },
  {
    name: "a voter does not wait for the stop time",
    within: 1,
    file: "votes/voter.ts",
    from: "isOff ? this.local.spec.timing.detectionMs : this.groupWaits.waitMs(group)",
    to: "this.local.spec.timing.detectionMs",
    history: "slow_stop_on_a_server_that_is_cut_off.txt",
  },
  {
    name: "the witness does not wait for the stop time in its record",
    within: 1,
    file: "votes/witness.ts",
    from: "Math.max(this.local.spec.timing.detectionMs, record?.detectionMs ?? 0)",
    to: "this.local.spec.timing.detectionMs",
    history: "slow_stop_that_only_the_witness_waits_for.txt",
  },
  {
    name: "the unbroken run of the tie-breaker does not last for the stop time",
    within: 1,
    file: "votes/tie_breaker.ts",
    from: "if (reachedMs >= detectionMs) return undefined;",
    to: "if (reachedMs >= this.local.spec.timing.detectionMs) return undefined;",
    history: "slow_stop_when_the_tie_breaker_changes_sides.txt",
  },
  {
    name: "the wait that a lease needs leaves its stop time out",
    within: 1,
    file: "timing.ts",
    from: "Math.max(safeDetectionMs(timing), timing.owedMs ?? 0)",
    to: "Math.max(safeDetectionMs({ ...timing, stopMs: 0 }), timing.owedMs ?? 0)",
    history: "stop_that_outlasts_its_stop_time.txt",
  },
  {
    name: "a stop that became an ordinary one needs no lease",
    within: 1,
    file: "engine.ts",
    from: 'if (!run.leased || run.phase === "emergency-stop" || run.lost) continue;',
    to: 'if (!run.leased || run.phase === "emergency-stop" || run.lost || run.relaxedMs < Infinity) continue;',
    history: "confirmed_stop_that_is_cut_off_again.txt",
  },
  {
    name: "a server without a lease creates a deleted record of the witness again",
    within: 1,
    file: "votes/witness.ts",
    from: "if (lease.endedMs !== null && record === null) return undefined;",
    to: "",
    history: "slow_sweep_beside_an_empty_witness.txt",
  },
];
