import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the tolerance of slow servers, and in the rules that must hold while a disk lags behind. */

/** All mutants of this file. */
export const SLOW_MUTANTS: readonly Mutant[] = [
  {
    name: "a yes is said before it is written down",
    within: 400,
    kind: "three",
    file: "protocol/heartbeat.ts",
    from: "const voteRecord = disk.voteRecord(run.name);",
    to: "const voteRecord = inMemoryRecord;",
  },
  {
    name: "a promise that is not on the disk yet counts as a vote",
    within: 400,
    kind: "three",
    file: "votes/lease.ts",
    from: "    if (!isPromisedTo(report.voteRecord, me, lease.epoch)) return;\n" + "    recordLatest(lease.agreeingMs",
    to: "    recordLatest(lease.agreeingMs",
  },
  {
    name: "heartbeats wait for the disk",
    within: 500,
    file: "votes/state_disk.ts",
    from: "const HEARTBEAT_HOLD_MS = 20;",
    to: "const HEARTBEAT_HOLD_MS = 60_000;",
  },
  {
    name: "a server with a slow disk is named like any other",
    within: 500,
    file: "groups/placement.ts",
    from: "const responsive = prefer(eligible, ({ hangs }) => hangs === undefined);",
    to: "const responsive = eligible;",
  },
  {
    name: "whose claim hangs at its disk does not step aside",
    within: 500,
    file: "votes/election.ts",
    from: "return slow === undefined || this.isRequested(run) ? undefined : slow;",
    to: "return slow === undefined || run.epoch > 0 ? undefined : slow;",
  },
  {
    name: "the tie-breaker does not stand in for a yes that waits for its disk",
    within: 500,
    kind: "two-and-tie-breaker",
    file: "votes/lease.ts",
    from: "return this.local.nowMs - askedMs >= slowWriteMs(this.local.spec.timing) ? promisingMs : agreeingMs;",
    to: "return agreeingMs;",
  },
  {
    name: "the tie-breaker leaves a carrier whose peer's yes still waits for its disk",
    within: 500,
    kind: "two-and-tie-breaker",
    file: "votes/lease.ts",
    from: "this.tieBreaker.confirmationLimitMs(lease.promisingMs, lease.timing.leaseMs)",
    to: "this.tieBreaker.confirmationLimitMs(lease.agreeingMs, lease.timing.leaseMs)",
  },
  {
    name: "a server that is answered late is named again at once",
    within: 4_000,
    file: "protocol/ack_latency.ts",
    from: "if (!lost && this.local.nowMs - latestMs >= this.local.spec.timing.detectionMs) return undefined;",
    to: "if (this.local.nowMs - latestMs >= 0) return undefined;",
  },
  {
    name: "a server does not wait as long as it has said",
    within: 1,
    history: "carrier_that_counts_on_a_longer_wait.txt",
    file: "protocol/peers.ts",
    from: "peer.takenMs + lateByMs);",
    to: "peer.takenMs + 0 * lateByMs);",
  },
  {
    name: "the tie-breaker does not wait for late answers",
    within: 500,
    kind: "two-and-tie-breaker",
    file: "votes/lease.ts",
    from: "ack.sentMs + this.peers.extraLeaseMs(heartbeat.from)",
    to: "ack.sentMs",
  },
  {
    name: "a claim beside a tie-breaker does not wait for late answers",
    within: 500,
    kind: "two-and-tie-breaker",
    file: "votes/election.ts",
    from: "askedMs + timing.leaseMs + peers.extraLeaseMs(server)",
    to: "askedMs + timing.leaseMs",
  },
  {
    name: "a late answer counts as none",
    within: 500,
    kind: "two-and-tie-breaker",
    file: "protocol/peers.ts",
    from: "this.local.spec.timing.leaseMs + this.extraLeaseMs(name);",
    to: "this.local.spec.timing.leaseMs;",
  },
];
