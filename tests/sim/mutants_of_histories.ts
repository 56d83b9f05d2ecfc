import type { Mutant } from "./mutant.ts";

/**
 * Deliberate faults in rules that drawn histories need tens of thousands for. Each names the kept history that its rule
 * comes from, and must be noticed when that one is played.
 */

export const MUTANTS_OF_HISTORIES: readonly Mutant[] = [
  {
    name: "a server without memory votes before it has removed what an earlier agent has left",
    within: 1,
    history: "group_left_by_an_agent_that_lost_its_memory.txt",
    file: "votes/voter.ts",
    from: "if (claimant !== this.local.me && this.state.unswept.has(group)) return false;",
    to: "",
  },
  {
    name: "a later epoch that comes with a vote is forgotten beside an earlier promise",
    within: 1,
    history: "epoch_won_just_before_a_loss_of_power.txt",
    file: "votes/vote_record.ts",
    from: "return weak ? mine : raised(mine, theirs.epoch);",
    to: "return mine;",
  },
  {
    name: "a vote that is back has forgotten groups that its server does not know yet",
    within: 1,
    history: "vote_used_for_a_group_that_its_server_does_not_know.txt",
    file: "votes/vote_transfer.ts",
    from: "of Object.entries(heartbeat.groups)) {",
    to:
      "of Object.entries(heartbeat.groups)) {\n      if (!this.local.spec.groups.some((group) => group.name === name)) continue;",
  },
  {
    name: "a later epoch that is over ends a promise that was given after it",
    within: 1,
    history: "later_epoch_that_was_over_before_the_promise.txt",
    file: "votes/voter.ts",
    from: "return (over || tieBreaker) && silentMs < this.#waitMs(group, holder);",
    to: "return false;",
  },
  {
    name: "a vote that was given back leaves its promise behind",
    within: 1,
    history: "votes_that_come_back_crosswise.txt",
    file: "votes/vote_transfer.ts",
    from: "this.votes.length > 0 || this.#returning;",
    to: "this.votes.length > 0;",
  },
  {
    name: "the tie-breaker speaks for a carrier whose lease has ended",
    within: 1,
    history: "tie_breaker_that_changes_sides_while_the_carrier_cannot_stop.txt",
    file: "votes/lease.ts",
    from: "if (lease.endedMs !== null) return false;",
    to: "if (lease.endedMs === Infinity) return false;",
  },
  {
    name: "the tie-breaker confirms what a server that was still heard has not",
    within: 1,
    history: "link_that_dies_one_direction_after_the_other.txt",
    file: "votes/tie_breaker.ts",
    from: "this.peers.overdue(server, this.state.reachedMs)",
    to: "!this.peers.deaf(server, confirmedMs)",
  },
  {
    name: "what waited while a process stood still counts as understood just now",
    within: 1,
    history: "heartbeats_that_waited_for_a_process_that_stood_still.txt",
    file: "protocol/peers.ts",
    from: "return this.local.nowMs - ack.sentMs;",
    to: "return this.quietMs(name);",
  },
  {
    name: "a claim that its server has forgotten is remembered for ever",
    within: 1,
    history: "claim_that_its_server_has_forgotten.txt",
    file: "votes/voter.ts",
    from: " || this.#answers(heartbeat, group.name);",
    to: ";",
  },
  {
    name: "a vote without memory counts before it is known where it is",
    within: 1,
    history: "vote_used_before_it_is_known_where_it_is.txt",
    file: "votes/vote_transfer.ts",
    from: "const mine = given === null && this.#mayVote ? [this.local.me] : [];",
    to: "const mine = given === null ? [this.local.me] : [];",
  },
  {
    name: "a server that has forgotten giving its vote away uses it",
    within: 1,
    history: "vote_in_two_hands_after_the_giver_forgot.txt",
    file: "votes/vote_transfer.ts",
    from: "if (away > state.serial && state.given === null) {",
    to: "if (away > Infinity && state.given === null) {",
  },
  {
    name: "a server that may have forgotten passing a vote on says that it never came",
    within: 1,
    history: "vote_in_two_hands_after_its_taker_forgot.txt",
    file: "votes/vote_transfer.ts",
    from: "const known = (state.moved[heartbeat.from] ?? 0) < ask.serial && !state.unsure.includes(heartbeat.from);",
    to: "const known = (state.moved[heartbeat.from] ?? 0) < ask.serial;",
  },
  {
    name: "a server without memory takes its own pin for one that was never confirmed",
    within: 1,
    history: "freeze_whose_confirmation_was_lost_with_a_disk.txt",
    file: "freeze/pins.ts",
    from: "{ boot: FORGOTTEN_BOOT, ...own }",
    to: "own",
  },
  {
    name: "a drain sends a group to a server that is drained too",
    within: 1,
    history: "group_between_two_drained_servers.txt",
    file: "groups/draining.ts",
    from: ".filter((other) => !this.standing.drain(other.server))",
    to: "",
  },
];
