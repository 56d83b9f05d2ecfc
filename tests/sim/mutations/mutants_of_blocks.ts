import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the block of a group whose new resource does not stop. */
export const MUTANTS_OF_BLOCKS: readonly Mutant[] = [
  {
    name: "block: the lease ends before the pin is confirmed",
    within: 1,
    history: "block_that_nobody_hears_of.txt",
    file: "groups/blocked_groups.ts",
    from: "written?.boot === BLOCK_CONFIRMED_BOOT",
    to: "written?.boot !== undefined",
  },
  {
    name: "block: a pin is confirmed without a majority",
    within: 1,
    history: "block_that_nobody_hears_of.txt",
    file: "groups/blocked_groups.ts",
    from: "votes.length >= this.local.majority && !alone",
    to: "true",
  },
  {
    name: "block: a confirmed block costs the machine when quorum is lost",
    within: 1,
    history: "block_on_a_server_that_is_cut_off.txt",
    file: "groups/blocked_groups.ts",
    from: "if (this.#isBlockConfirmed(run)) return true;",
    to: "",
  },
  {
    name: "block: the pin outlasts a sweep that has succeeded",
    within: 1,
    history: "block_on_a_server_that_is_cut_off.txt",
    file: "groups/blocked_groups.ts",
    from: 'if (run.phase === "offline" || run',
    to: "if (run",
  },
];
