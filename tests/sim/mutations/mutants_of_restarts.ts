import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the restart of an agent under running groups. */
export const MUTANTS_OF_RESTARTS: readonly Mutant[] = [
  {
    name: "restart: the lease is extended before the pin is confirmed",
    within: 1,
    history: "restart_that_nobody_hears_of.txt",
    file: "freeze/agent_restarts.ts",
    from: " && votes.length >= majority && !alone",
    to: "",
  },
  {
    name: "restart: the pin expires early",
    within: 1,
    history: "restart_without_return.txt",
    file: "freeze/agent_restarts.ts",
    from: "nowMs + lifetimeMs(pin);",
    to: "nowMs + lifetimeMs(pin) - MAX_RESTART_DELAY_MS;",
  },
  {
    name: "restart: the next agent ends the pin at once",
    within: 1,
    history: "restart_and_a_hang.txt",
    file: "freeze/agent_restarts.ts",
    from: "    if (!lease?.extension) return;",
    to: "    if (!lease?.extension) return;\n    pins.end(name, me);",
  },
  {
    name: "restart: a server whose pin has expired still counts as having left",
    within: 1,
    history: "restart_into_a_partition.txt",
    file: "protocol/peers.ts",
    from: "isRestart(this.local.pins.of(group, name))",
    to: "true",
  },
];
