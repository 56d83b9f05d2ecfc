import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the handling of impossible heartbeats, and of servers whose packets are unusable. */

/** All mutants of this file. */
export const MUTANTS_OF_UNUSABLE_PACKETS: readonly Mutant[] = [
  {
    name: "an acknowledgement of what was not sent yet is believed",
    within: 1_000,
    file: "protocol/peers.ts",
    from: "if (!ack || ack.incarnation !== incarnation || ack.sentMs <= sentMs) return false;",
    to: "return false;",
  },
  {
    name: "the tie-breaker stands in for a server that is there but not understood",
    within: 300,
    kind: "two-and-tie-breaker",
    file: "votes/tie_breaker.ts",
    from: "if (unusable !== undefined) return unusable;",
    to: "",
  },
  {
    name: "signs of a server that was never understood count for nothing without a proof",
    within: 1,
    history: "key_changed_on_one_that_took_over_behind_a_cut.txt",
    file: "protocol/unusable_packets.ts",
    from: "const sinceMs = wasUnderstoodRecently ? sign.provenMs : sign.latestMs;",
    to: "const sinceMs = sign.provenMs;",
  },
  {
    name: "proven signs of a server that was understood before count for nothing",
    within: 1_000,
    kind: "two-and-tie-breaker",
    file: "protocol/unusable_packets.ts",
    from: "const sinceMs = wasUnderstoodRecently ? sign.provenMs : sign.latestMs;",
    to: "const sinceMs = wasUnderstoodRecently ? -Infinity : sign.latestMs;",
  },
  {
    name: "a server that was not understood is taken for silent sooner than one that was",
    within: 1,
    history: "key_changed_on_one_that_took_over_behind_a_cut.txt",
    file: "protocol/unusable_packets.ts",
    from: "return nowMs - sinceMs < waitMs ? {",
    to: "return nowMs - sinceMs < timing.intervalMs / 2 ? {",
  },
  {
    name: "signs that anybody could make never count for a server that was understood once",
    within: 1,
    history: "key_changed_on_one_that_took_over_behind_a_cut.txt",
    file: "protocol/unusable_packets.ts",
    from: "const wasUnderstoodRecently =\n" +
      "      this.peers.maxHeartbeatAgeMs(server) < (2 * timing.detectionMs - leaseMs) * (1 - 2 * CLOCK_DRIFT);",
    to: "const wasUnderstoodRecently = this.peers.everHeard(server);",
  },
];
