/**
 * Handles a split brain: two servers find that both run the same group.
 *
 * With strong votes (those of servers and of a witness), only the later epoch can have a lease, so the server with the
 * earlier epoch stops. (It stalled past the end of its own lease.) With a tie-breaker's weak vote, both may hold a
 * lease. Then both stop until an operator intervenes, because Baton can't know which server's data should survive. But
 * if the configuration names a `survivor`, the group starts again there once both are down. In events, a split brain is
 * called `dual-active`, and the active servers `carriers`.
 *
 * ## Delayed heartbeats
 *
 * A heartbeat can wait in the network, or in an agent that stalls just before it sends, and arrive after the failover.
 * Let h be the former active server's last heartbeat before its silence. The takeover came at least a detection time
 * after h arrived. By the safety inequality (`timing.ts`), a heartbeat that was created within `leaseMs + pauseMs +
 * stopMs` of h, on the sender's clock, is older than that takeover, so it shows no overlap. A server that really is
 * still active sends later heartbeats too, and those count.
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { Intents } from "../groups/intents.ts";
import type { LocalContext } from "../local_context.ts";
import { type AdmittedHeartbeat, effectiveVoteRecord, type HeartbeatGroup } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import { error } from "../reasons.ts";
import { isPromisedTo } from "./vote_record.ts";
import { isUpOrStarting, mayBeActive } from "../groups/status.ts";
import type { Voter } from "./voter.ts";

/** Detects other servers that run a group that this server runs. */
export class SplitBrain {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly voter: Voter,
    private readonly intents: Intents,
    private readonly groups: readonly GroupRun[],
  ) {}

  receive(heartbeat: AdmittedHeartbeat): void {
    for (const run of this.groups) {
      const report = heartbeat.groups[run.name];
      if (!run.active || run.fenced || !report) continue;
      const isDecided = this.#isDecided(run, heartbeat.from);
      // A group that is already self-fencing stops anyway. The conflict is still handled if it is undecided, so that
      // the group does not restart automatically here while it stays down on the other server.
      if (!this.#conflicts(run, heartbeat.from, report) || (run.phase === "emergency-stop" && isDecided)) continue;
      this.#stop(run, heartbeat.from, effectiveVoteRecord(report).epoch, isDecided);
    }
  }

  /** Returns whether the sender also runs the group, or this server's own vote has gone to another server. */
  #conflicts(run: GroupRun, from: string, report: HeartbeatGroup): boolean {
    const { status } = report;
    const voteRecord = effectiveVoteRecord(report);
    // A vote that returns from a transfer may have advanced past a failed claim. It then confirms no lease, but a
    // frozen group needs none, and claims a new epoch (`Election.reclaim`).
    const hasOwnVote = run.frozen
      ? this.voter.holds(run.name)
      : isPromisedTo(this.voter.voteRecord(run.name), this.local.me, run.epoch);
    if (!hasOwnVote) return true;
    // Check the sender's status too: a server that has just started still has its old vote record, although nothing is
    // active there.
    if (!mayBeActive(status) || voteRecord.holder !== from || !voteRecord.won || voteRecord.released) return false;
    if (this.predatesTakeover(run, from)) return false;
    return voteRecord.epoch > run.epoch || (this.local.spec.tieBreaker && !this.#isCleaningUp(from, report));
  }

  /**
   * Returns whether the sender is only trying to stop the group, and has accepted no heartbeat from here since its
   * start. It then still has its vote record from before the takeover. If it has started the group itself, it finds the
   * conflict in the first heartbeat that it accepts.
   */
  #isCleaningUp(from: string, { status }: HeartbeatGroup): boolean {
    return !isUpOrStarting(status) && !this.peers.heartbeat(from)?.acks[this.local.me]?.taken;
  }

  /** Returns whether the latest heartbeat of `server` was delayed, and describes the group before a later election. */
  predatesTakeover(run: GroupRun, server: string): boolean {
    const { leaseMs, pauseMs, stopMs } = run.timing;
    if (!this.peers.isFromStartOfSilence(server, leaseMs + pauseMs + stopMs)) return false;
    const report = this.peers.groupReport(server, run.name);
    return report !== undefined && effectiveVoteRecord(report).epoch < this.voter.voteRecord(run.name).epoch;
  }

  /**
   * Returns whether nothing is left to decide: the votes are strong, or an operator or `survivor` has decided already.
   */
  #isDecided(run: GroupRun, from: string): boolean {
    const { survivor, tieBreaker } = this.local.spec;
    if (!tieBreaker || !this.intents.of(run.name).run) return true;
    return this.#involvesSurvivor(from) && this.intents.pendingMoveTarget(run.name) === survivor;
  }

  /** Returns whether this server or `from` is the configured survivor. */
  #involvesSurvivor(from: string): boolean {
    const { survivor } = this.local.spec;
    return survivor === this.local.me || survivor === from;
  }

  #stop(run: GroupRun, from: string, epoch: number, isDecided: boolean): void {
    const { me, spec: { survivor, tieBreaker } } = this.local;
    const activeServers = [{ server: from, epoch }, { server: me, epoch: run.epoch }];
    const stops = tieBreaker ? null : me;
    this.local.log(error({ kind: "dual-active", group: run.name, epoch: run.epoch, carriers: activeServers, stops }));
    // Record the outcome as an intent, which reaches every server, even one that is down now, and survives a restart.
    if (!isDecided) {
      const intent = this.#involvesSurvivor(from) && survivor !== undefined
        ? { run: true, to: survivor }
        : { run: false };
      this.intents.record(run.name, intent, { kind: "dual-active", carriers: activeServers });
    }
    run.selfFence({ kind: "dual-active", carriers: activeServers });
  }
}
