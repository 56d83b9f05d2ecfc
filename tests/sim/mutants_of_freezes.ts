import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the rules of a freeze (`core/cluster/freeze/pins.ts`). */
export const MUTANTS_OF_FREEZES: readonly Mutant[] = [
  {
    name: "no server respects a pin",
    within: 300,
    file: "freeze/pins.ts",
    from: "server !== but && isOn(",
    to: "server === this.local.me && server !== but && isOn(",
  },
  {
    name: "a freeze that only its own server remembers counts",
    within: 1,
    history: "freeze_that_only_its_own_server_remembers.txt",
    file: "freeze/freeze.ts",
    from: "votes.length >= this.local.majority && !alone",
    to: "votes.length >= 1",
  },
  {
    name: "a freeze that is on one disk only counts",
    within: 1_000,
    kind: "two",
    file: "freeze/freeze.ts",
    from: " && !alone) this.local.pins.confirm",
    to: ") this.local.pins.confirm",
  },
  {
    name: "with a tie-breaker, a server without memory votes again after a while",
    within: 500,
    kind: "two-and-tie-breaker",
    file: "votes/voter.ts",
    from: "return this.#knows ? []",
    to: "const { spec, nowMs, startedMs } = this.local;\n" +
      "    return this.#knows || (spec.tieBreaker && nowMs - startedMs >= spec.timing.detectionMs) ? []",
  },
  {
    name: "a frozen group loses its lease",
    within: 300,
    file: "engine.ts",
    from: "if (!run.leased || run.phase",
    to: "if (!run.active || run.phase",
  },
  {
    name: "a server that leaves stops its frozen groups",
    within: 300,
    file: "groups/leave.ts",
    from: "      if (run.frozen || run.blocked) continue;\n",
    to: "      if (run.blocked) continue;\n",
  },
  {
    name: "an agent removes a frozen group that runs",
    within: 300,
    file: "freeze/freeze.ts",
    from: "if (!isOn(pin) || pin.boot !== boot) return false;",
    to: "return false;",
  },
  {
    name: "a group is thawed before its dead man's switch is armed",
    within: 1_000,
    file: "freeze/freeze.ts",
    from: '    if (guard.is === "armed") {\n      run.freeze(false);',
    to: '    if (guard.is !== "arming") {\n      run.freeze(false);',
  },
  {
    name: "a group that is down here starts although it is frozen",
    within: 300,
    file: "freeze/freeze.ts",
    from: "if (!wanted || pin.boot === undefined) this.#end(run);",
    to: "this.#end(run);",
  },
  {
    name: "a server that thaws a group ends the pin of a server that is away",
    within: 1_000,
    file: "groups/succession.ts",
    from: "      if (waits !== undefined) return waits;\n",
    to: "",
  },
  {
    name: "a server does not learn pins from the witness",
    within: 3_000,
    kind: "two-and-witness",
    file: "votes/witness.ts",
    from: "this.local.pins.learn(group, record.pins);",
    to: "",
  },
];
