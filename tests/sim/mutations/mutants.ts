/**
 * Deliberate faults in the engine, each a replacement of exactly one place. The simulator must detect every one of
 * them: a test that can't fail proves nothing.
 */

import type { Mutant } from "./mutant.ts";
import { SLOW_MUTANTS } from "./slow_mutants.ts";
import { MUTANTS_OF_UNUSABLE_PACKETS } from "./mutants_of_unusable_packets.ts";
import { MUTANTS_OF_ADMINISTRATION } from "./mutants_of_administration.ts";
import { MUTANTS_OF_FAILED_STOPS } from "./mutants_of_failed_stops.ts";
import { MUTANTS_OF_AWS } from "./mutants_of_aws.ts";
import { MUTANTS_OF_BLOCKS } from "./mutants_of_blocks.ts";
import { MUTANTS_OF_CHANGES } from "./mutants_of_changes.ts";
import { MUTANTS_OF_REPLICAS } from "./mutants_of_replicas.ts";
import { MUTANTS_OF_FREEZES } from "./mutants_of_freezes.ts";
import { MUTANTS_OF_HISTORIES } from "./mutants_of_histories.ts";
import { MUTANTS_OF_DISKS } from "./mutants_of_disks.ts";
import { MUTANTS_OF_LOAD } from "./mutants_of_load.ts";
import { MUTANTS_OF_OPERATORS } from "./mutants_of_operators.ts";
import { MUTANTS_OF_PAUSES } from "./mutants_of_pauses.ts";
import { MUTANTS_OF_RECOVERY } from "./mutants_of_recovery.ts";
import { MUTANTS_OF_RELEASES } from "./mutants_of_releases.ts";
import { MUTANTS_OF_RESTARTS } from "./mutants_of_restarts.ts";
import { MUTANTS_OF_SERVICES } from "./mutants_of_services.ts";
import { MUTANTS_OF_STOP_TIMES } from "./mutants_of_stop_times.ts";
import { MUTANTS_OF_VERSIONS } from "./mutants_of_versions.ts";

/** The most important rule of all: a voter gives a group away only after the holder's silence. */
export const CLAIM_RULE: Mutant = {
  name: "a voter does not wait for the holder's silence",
  within: 100,
  file: "votes/voter.ts",
  from: "this.peers.silentMs(holder) >= this.#waitMs(group, holder);",
  to: "this.peers.silentMs(holder) >= 0;",
};

/** All mutants. */
export const MUTANTS: readonly Mutant[] = [
  CLAIM_RULE,
  ...SLOW_MUTANTS,
  ...MUTANTS_OF_LOAD,
  ...MUTANTS_OF_DISKS,
  ...MUTANTS_OF_SERVICES,
  ...MUTANTS_OF_OPERATORS,
  ...MUTANTS_OF_HISTORIES,
  ...MUTANTS_OF_FREEZES,
  ...MUTANTS_OF_CHANGES,
  ...MUTANTS_OF_REPLICAS,
  ...MUTANTS_OF_BLOCKS,
  ...MUTANTS_OF_FAILED_STOPS,
  ...MUTANTS_OF_RESTARTS,
  ...MUTANTS_OF_AWS,
  ...MUTANTS_OF_PAUSES,
  ...MUTANTS_OF_RECOVERY,
  ...MUTANTS_OF_ADMINISTRATION,
  ...MUTANTS_OF_RELEASES,
  ...MUTANTS_OF_STOP_TIMES,
  ...MUTANTS_OF_VERSIONS,
  ...MUTANTS_OF_UNUSABLE_PACKETS,
  {
    name: "a lease counts from the receipt of the answer",
    within: 200,
    file: "votes/lease.ts",
    from: "for (const vote of heartbeat.votes) confirm(lease, vote, ack.sentMs);",
    to: "for (const vote of heartbeat.votes) confirm(lease, vote, this.local.nowMs);",
  },
  {
    name: "a lease lasts twice as long as it may",
    within: 200,
    file: "votes/lease.ts",
    from: "const untilMs = confirmedMs + lease.timing.leaseMs",
    to: "const untilMs = confirmedMs + 2 * lease.timing.leaseMs",
  },
  {
    name: "the end of a lease is not looked at",
    within: 200,
    file: "engine.ts",
    from: "if (local.nowMs < untilMs) continue;",
    to: "continue;",
  },
  {
    name: "the end of a lease is looked at after the event instead of before",
    within: 3_000,
    file: "engine.ts",
    from: "this.#enforceLeases(event, earlierEvents);\n    // 2. Handle the events.\n" +
      "    this.#handleAll(event, earlierEvents);",
    to: "const sleptMs = this.#parts.resumeCheck.detectStall(event);\n" +
      "    this.#parts.starts.recordStep();\n    this.#handleAll(event, earlierEvents);\n" +
      "    this.#checkLeases(event, earlierEvents);\n" +
      "    if (sleptMs !== undefined) this.#parts.resumeCheck.handleLongStall(sleptMs);",
  },
  {
    name: "half of the votes are a majority",
    within: 300,
    file: "local_context.ts",
    from: "return Math.floor(this.totalVotes / 2) + 1;",
    to: "return Math.ceil(this.totalVotes / 2);",
  },
  {
    name: "a confirmation of any epoch counts for this one",
    within: 200,
    file: "votes/vote_record.ts",
    from: "voteRecord.holder === server && voteRecord.epoch === epoch && voteRecord.under === undefined &&",
    to: "voteRecord.holder === server && epoch > 0 && voteRecord.under === undefined &&",
  },
  {
    name: "a claim may have an epoch that was used before",
    within: 200,
    file: "votes/election.ts",
    from: "return this.latestEpoch(group) + 1;",
    to: "return Math.max(1, this.latestEpoch(group));",
  },
  {
    name: "an answer that names somebody else is taken for a yes",
    within: 200,
    file: "votes/lease.ts",
    from: "    if (!isPromisedTo(effectiveVoteRecord(report), me, lease.epoch)) return;\n" +
      "    recordLatest(lease.promisingMs, heartbeat.from, ack.sentMs + this.peers.extraLeaseMs(heartbeat.from));\n" +
      "    if (!isPromisedTo(report.voteRecord, me, lease.epoch)) return;",
    to: "    recordLatest(lease.promisingMs, heartbeat.from, ack.sentMs + this.peers.extraLeaseMs(heartbeat.from));",
  },
  {
    name: "a restarted voter forgets that it may have heard the holder just before",
    within: 500,
    file: "protocol/peer.ts",
    from: "heardMs: bornMs + extraWaitMs,",
    to: "heardMs: -Infinity,",
  },
  {
    name: "a group is released before its resources are down",
    within: 200,
    file: "groups/group.ts",
    from: "if (this.raised > this.state.floor && lastActive) return this.#commandStop(lastActive);",
    to: "if (this.raised > this.state.floor && lastActive) this.#commandStop(lastActive);",
  },
  {
    name: "a server that has slept asks to be woken at once until everything is down",
    within: 1,
    history: "carrier_that_nobody_listened_to.txt",
    file: "engine.ts",
    from: "const first = resumeCheck.withholdsHeartbeats ? resumeCheck.untilMs : heartbeatMs;",
    to: "const first = heartbeatMs;",
  },
  {
    name: "what was said while nobody listened counts as silence",
    within: 1,
    history: "peer_heard_during_self_fencing.txt",
    file: "engine.ts",
    from: "if (resumeCheck.withholdsHeartbeats) peers.recordArrivalOnly(event.heartbeat);",
    to: "if (resumeCheck.withholdsHeartbeats) return;",
  },
  {
    name: "the tie-breaker stands in for one that has started again and is deaf",
    within: 5_000,
    kind: "two-and-tie-breaker",
    file: "votes/tie_breaker.ts",
    from:
      "const unverified = this.local.others.find((server) => this.peers.unverifiedHeartbeats(server, detectionMs));",
    to: "const unverified = this.local.others.find((server) => this.peers.unverifiedHeartbeats(server, 0));",
  },
  {
    name: "a holder that is heard counts as idle",
    within: 200,
    file: "votes/voter.ts",
    from: "if (updated.holder === heartbeat.from && report.idle && coversClaim && !updated.released) {",
    to: "if (updated.holder === heartbeat.from && coversClaim && !updated.released) {",
  },
  {
    name: "a vote that is taken over does not bring what it promised",
    within: 1,
    history: "vote_left_by_the_carriers_last_friend.txt",
    file: "votes/vote_transfer.ts",
    from: "if (!this.#inheritPromises(heartbeat, this.#isBoundByPromises)) return;",
    to: "this.local.markDirty();",
  },
  {
    name: "a vote that comes back does not bring what it promised",
    within: 1,
    history: "vote_used_for_a_group_that_its_server_does_not_know.txt",
    file: "votes/vote_transfer.ts",
    from: "if (!this.#inheritPromises(heartbeat, this.#isBoundByPromises || undeliveredVotes.length > 0)) return;",
    to: "this.local.markDirty();",
  },
  {
    name: "the witness does not wait for a holder that has reported no release",
    within: 100,
    kind: "two-and-witness",
    file: "votes/witness.ts",
    from: "if (hasExited && this.#reportedVoteRecord(holder, group, epoch)?.released) return undefined;",
    to: "if (this.#reportedVoteRecord(holder, group, epoch)) return undefined;",
  },
  {
    name: "a voter refuses two promises to one server",
    within: 1,
    history: "thaw_after_two_claims_of_one_holder.txt",
    file: "votes/vote_record.ts",
    from: "mine.holder === theirs.holder ? laterPromise(mine, theirs) : null;",
    to: "null;",
  },
  {
    name: "the progress of self-fencing that comes beside an event is dropped",
    within: 100,
    pauses: true,
    file: "engine.ts",
    from: "this.#handle(one);",
    to: "",
  },
  {
    name: "with a vote the silence of others does not start anew",
    within: 1,
    history: "vote_left_by_the_carriers_last_friend.txt",
    file: "votes/vote_transfer.ts",
    from: "    this.peers.resetSilence();\n    this.local.markDirty();\n",
    to: "    this.local.markDirty();\n",
  },
  {
    name: "a vote that was given away is still used",
    within: 200,
    file: "votes/vote_transfer.ts",
    from: "const mine = given === null && this.#mayVote ? [this.local.me] : [];",
    to: "const mine = [this.local.me];",
  },
  {
    name: "a vote that was given back is taken again from a late message",
    within: 200,
    file: "votes/vote_transfer.ts",
    from: "    state.closed[heartbeat.from] = ask.serial;\n    this.local.markDirty();",
    to: "    this.local.markDirty();",
  },
  {
    name: "a vote that was passed on is taken again from a late message",
    within: 1_000,
    file: "votes/vote_transfer.ts",
    from: "serial > (state.moved[server] ?? 0)\n",
    to: "true\n",
  },
  {
    name: "after a lost disk the serial numbers of a vote begin anew",
    within: 500,
    file: "votes/vote_transfer.ts",
    from: "return this.#durable.closed[this.local.me] !== undefined;",
    to: "return true;",
  },
  {
    name: "a voter that is too impatient counts",
    within: 15_000,
    kind: "three",
    file: "votes/voter_set.ts",
    from: "const waitsLongEnough = heartbeat.detectionMs >= this.#neededMs;",
    to: "const waitsLongEnough = heartbeat.detectionMs > 0;",
  },
  {
    name: "the witness is asked with the times of the claimant alone",
    within: 1,
    history: "slow_stop_that_only_the_witness_waits_for.txt",
    file: "votes/witness.ts",
    from: "return Math.max(this.local.spec.timing.detectionMs, record?.detectionMs ?? 0);",
    to: "return Math.max(this.local.spec.timing.detectionMs, 0 * (record?.detectionMs ?? 0));",
  },
  {
    name: "the tie-breaker supports a claim right after it is reached again",
    within: 200,
    file: "votes/tie_breaker.ts",
    from: "if (reachedMs >= detectionMs) return undefined;",
    to: "if (reachedMs >= 0) return undefined;",
  },
  {
    name: "the tie-breaker keeps a carrier active that its peer can't hear",
    within: 1,
    history: "carrier_that_its_peer_cannot_hear.txt",
    file: "votes/tie_breaker.ts",
    from: "if (this.peers.left(server) || this.peers.overdue(server, this.state.reachedMs)) continue;",
    to: "if (confirmedMs !== null) continue;",
  },
  {
    name: "the tie-breaker keeps a carrier active whose peer has started again and can't hear it",
    within: 1,
    history: "restarted_peer_that_receives_nothing.txt",
    file: "votes/tie_breaker.ts",
    from: "return Math.min(untilMs, this.#unverifiedLimitMs(leaseMs));",
    to: "return Math.min(untilMs, this.#unverifiedLimitMs(leaseMs) + Infinity);",
  },
  {
    name: "the end of an emergency stop is not waited for",
    within: 200,
    file: "groups/group.ts",
    from: '    this.local.issueCommand({\n      do: "emergency-stop",\n      group: this.name',
    to: "    this.release(this.why);\n" + '    this.local.issueCommand({ do: "emergency-stop", group: this.name',
  },
  {
    name: "an emergency stop that does not end in time is not answered",
    within: 1,
    history: "emergency_stop_that_never_answers.txt",
    file: "groups/group.ts",
    from: 'if (this.phase !== "emergency-stop" || this.local.nowMs < deadlineMs) return;',
    to: "return;",
  },
  {
    name: "a dead man's switch never fires",
    within: 200,
    file: "../simulation/resource_operations.ts",
    from:
      "    if (!hosted || hosted.host.isDown || this.#disarmedGroups.has(group) || this.#awaitingNextAgent.has(group)) return;\n",
    to: "    return;\n",
  },
  {
    name: "a failover does not wait until the other server is off",
    within: 200,
    kind: "two-and-tie-breaker-and-fence",
    file: "stopping/fencing.ts",
    from: "if (!this.required) return undefined;",
    to: "return undefined;",
  },
  {
    name: "a fence that was not confirmed counts as a stop",
    within: 1_000,
    kind: "two-and-fence",
    file: "../simulation/fence.ts",
    from: "server, request, stopped, message }",
    to: "server, request, stopped: true, message }",
  },
  {
    name: "the witness does not wait for the holder's silence",
    within: 200,
    kind: "two-and-witness",
    file: "votes/witness.ts",
    from: "|| silentMs >= limitMs) return undefined;",
    to: "|| silentMs >= 0) return undefined;",
  },
  {
    name: "a witness replaces a record whatever its version",
    within: 200,
    kind: "two-and-witness",
    file: "../simulation/witness_store.ts",
    from: 'if ((stored?.version ?? null) !== command.expected) return { kind: "conflict" };',
    to: "",
  },
  {
    name: "the silence of a witness is counted from before the question",
    within: 1,
    history: "witness_renewed_during_a_slow_read.txt",
    file: "votes/witness.ts",
    from: "if (version !== cached.version) cached.sinceMs = this.local.nowMs;",
    to: "if (version !== cached.version) cached.sinceMs = cached.answeredMs - 500;",
  },
  {
    name: "anybody begins the lost record of a witness anew",
    within: 1,
    history: "lost_record_and_an_old_copy.txt",
    file: "votes/witness.ts",
    from: "if (unseen.length > 0) return",
    to: "if (unseen.length > 99) return",
  },
  {
    name: "a witness is told of a release before everything is down",
    within: 300,
    kind: "two-and-witness",
    file: "votes/witness.ts",
    from: "holder: me, won, released: false };",
    to: "holder: me, won, released: lease.endedMs !== null };",
  },
  {
    name: "what a lost disk had of an earlier life is not released",
    within: 1,
    history: "freeze_that_only_its_own_server_remembers.txt",
    file: "engine.ts",
    from: 'if (run.phase === "offline" && voter.holds(run.name)) run.release(run.why);',
    to: ";",
  },
];

/** Faults that no history shows, and why. */
export const HARMLESS: readonly { name: string; why: string }[] = [
  {
    name: "a restarted coordinator does not take back its stamps",
    why:
      "each history ends with all servers back, which voids them too. The rule is in tests/unit/cluster/config_revisions_test.ts",
  },
  {
    name: "a holder that restarts writes to the witness from the first moment of its sweep",
    why: "the wait only saves a write. The law itself is in tests/unit/cluster/witness_cleanup_test.ts",
  },
  {
    name: "a server that has forgotten a freeze is believed to have forgotten nothing about the data",
    why:
      "the end of its pin says so too, except in earlier releases. The rule is in tests/unit/cluster/data_records_test.ts",
  },
  {
    name: "what an operator has given up once is given up for ever",
    why: "the request also ends when its server could not win the group any more, and only then another one goes on",
  },
  {
    name: "the holder on the disk is confirmed though the memory has gone on",
    why:
      "a voter goes on when the holder has released the group or its lease has ended, and a lease that has ended is " +
      "not extended: a second lock. Not in 600 histories of three servers",
  },
  {
    name: "a later epoch that never won is believed",
    why:
      "a promise holds until its holder is through, or silent: a second lock (voter.ts). Not in 6,000 histories; the law " +
      "itself is a property in tests/unit/cluster/vote_record_test.ts",
  },
  {
    name: "votes, or votes on the move, are told before they are on the disk; a group is won before its claim is",
    why:
      "power would have to fail between two heartbeats of a vote transfer, or of a claim by one vote. The laws are in " +
      "tests/unit/cluster/vote_transfer_test.ts and tests/unit/cluster/disk_test.ts",
  },
  {
    name: "groups are claimed while servers ask different witnesses",
    why: "not in 3,000 histories, nor with a cut right after the apply: something else holds the claim back too. The " +
      "law itself is in tests/unit/cluster/old_config_guard_test.ts",
  },
  {
    name: "a voter without memory does not abstain",
    why: "its vote counts for nobody anyway before everybody was heard. The law itself is in " +
      "tests/unit/cluster/memory_test.ts",
  },
  {
    name: "an earlier promise to wait longer is forgotten at a restart",
    why: "a majority would have to take shorter times just when a carrier is cut off: not in 15,000 histories. " +
      "tests/unit/cluster/detection_promise_test.ts does it",
  },
  {
    name: "late packets of a process that is gone are believed",
    why:
      "it takes 19,526 histories to show, since nothing that a late packet says releases a later claim: without that " +
      "rule it shows in the sixth. The law itself is in tests/unit/cluster/peers_test.ts",
  },
  {
    name: "of two orders at the same time neither overrules the other",
    why: "each history ends with an operator who starts every group, and that is a later order. The law itself is a " +
      "property in tests/unit/cluster/intent_test.ts",
  },
  {
    name: "a server that has slept speaks before everything is down",
    why:
      "with a tie-breaker a healthy successor stops until an operator starts the group, and there is one at the end. " +
      "tests/sim/scenarios/pause_longer_than_the_detection_time.txt has it",
  },
  {
    name: "the tie-breaker supports a claim against servers that are heard",
    why:
      "a claim waits before that for a carrier that is heard, and a server that is heard and carries nothing agrees " +
      "by itself: the rule is a second lock on a door that is locked",
  },
  {
    name: "a server that has lost its memory ends its pin before it knows what is wanted",
    why:
      "the data of the others is doubted then, which is a second lock in the one history that showed it. That history " +
      "is kept: pin_that_only_the_witness_tells.txt",
  },
  {
    name: "servers believe each other that they answer late",
    why: "all of them would have to be late at one moment: one history of 10,000 showed it, and is kept " +
      "(servers_that_call_each_other_late.txt)",
  },
  {
    name: "a vote is taken over though it was promised to somebody else",
    why: "two claims would have to be in flight at different servers while one of their voters hands its vote to " +
      "another; a claim that has found no majority ends sooner than its voter can leave. The law itself is a property in " +
      "tests/unit/cluster/inherit_test.ts",
  },
];
