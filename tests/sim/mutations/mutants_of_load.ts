import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the rules that keep an overload from following the groups until no server is left. */

export const MUTANTS_OF_LOAD: readonly Mutant[] = [
  {
    name: "a lease that an event ends is noticed only in the next step",
    within: 1,
    history: "lease_that_ends_within_a_step.txt",
    file: "engine.ts",
    from: "if (mayEndLease && ",
    to: "if (!event && mayEndLease && ",
  },
  {
    name: "the machine stays on although nobody has confirmed anything since the emergency stop began",
    within: 300,
    file: "stopping/last_resort.ts",
    from: "if (nowMs >= status.confirmedUntilMs) return undefined;",
    to: "",
  },
  {
    name: "the machine stays on after what was confirmed during the emergency stop has ended",
    within: 1,
    history: "confirmation_ends_during_self_fencing.txt",
    file: "stopping/last_resort.ts",
    from: "if (nowMs >= status.confirmedUntilMs) return undefined;",
    to: "if (status.confirmedUntilMs === -Infinity) return undefined;",
  },
  {
    name: "all groups begin at once",
    within: 300,
    file: "groups/start_throttle.ts",
    from: "const INITIAL_START_LIMIT = 4;",
    to: "const INITIAL_START_LIMIT = 100;",
  },
  {
    name: "groups that are up keep others from beginning",
    within: 300,
    file: "groups/start_throttle.ts",
    from: '(phase === "claiming" || phase === "activating") && nowMs - sinceMs < detectionMs',
    to: 'phase !== "offline" && phase !== "sweeping" && sinceMs < Infinity',
  },
];
