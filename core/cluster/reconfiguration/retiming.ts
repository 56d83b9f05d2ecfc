/**
 * Changes the cluster's timing (`timing.ts`) while its groups keep running. The configuration revision (stored as
 * `edition`, see `revision.ts`) holds the previous timing until the change is complete.
 *
 * ## Changing the timing of one lease
 *
 * A lease keeps the timing under which it was claimed, and only votes that wait long enough for that timing confirm it
 * (`protocol/group_waits.ts`). The holder changes it in three steps:
 *
 * 1. It collects confirmations for a *bridge*: an interim lease with the shorter of both lease times, and the new
 *    `pauseMs` and `stopMs`. The bridge requires the longer of both waits, so only voters that have promised that wait
 *    confirm it.
 * 2. Once a majority has confirmed it, the bridge replaces the lease, and the agent arms a dead man's switch with the
 *    new timing. Whether the old or the new switch fires, the shorter lease and its stop end within the promised wait.
 * 3. Once the agent has answered, the lease has the new timing, and the holder announces only the wait that this timing
 *    requires.
 *
 * So longer times are used only after a majority has promised to wait for them, and shorter ones are announced only
 * after the switch uses them. The watchdog follows the lease in every step.
 *
 * ## Changing the timing of the cluster
 *
 * This is safe in any order. But a server with a long heartbeat interval would cost a peer its short lease, and a
 * server with a short detection time does not confirm a long lease. So the servers go through stages, and enter each
 * one when all have reached the previous one. In stages 1 and 2, they use the shorter interval and the longer detection
 * time of the two configurations.
 *
 * | stage | leases                       | a server reports the stage when       |
 * | ----- | ---------------------------- | ------------------------------------- |
 * | 1     | old timing                   | it has persisted its promise to wait  |
 * | 2     | new timing                   | all of its leases have the new timing |
 * | 3     | only the new timing applies  |                                       |
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import type { Failure } from "../events.ts";
import { type ClusterTimes, neededWaitMs } from "../timing.ts";
import type { StateDisk } from "../votes/state_disk.ts";
import type { Leases } from "../votes/lease.ts";
import { type Lease, newLease } from "../votes/lease_record.ts";
import { type ConfigRevisionRecord, FINAL_RETIMING_STAGE } from "./revision.ts";
import type { ConfigRevisions } from "./revisions.ts";

/** Returns the timing that a server with this configuration uses in its current stage. */
export function timesInUse(config: ClusterTimes, { edition: { times }, stage }: ConfigRevisionRecord): ClusterTimes {
  if (times === undefined || stage === FINAL_RETIMING_STAGE) return config;
  const { before } = times;
  if (stage === 0) return before;
  const { timing, killStopMs } = stage === 1 ? before : config;
  const intervalMs = Math.min(before.timing.intervalMs, config.timing.intervalMs);
  const detectionMs = Math.max(before.timing.detectionMs, config.timing.detectionMs);
  return { timing: { ...timing, intervalMs, detectionMs }, ...(killStopMs === undefined ? {} : { killStopMs }) };
}

/** Executes a change of timing on this server. */
export class Retiming {
  constructor(
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly peers: Peers,
    private readonly revisions: ConfigRevisions,
    private readonly leases: Leases,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** The servers that must catch up before the next stage can begin; empty if the timing does not change. */
  get awaitedServers(): string[] {
    const { edition: { times }, stage } = this.revisions.record;
    if (times === undefined || stage === FINAL_RETIMING_STAGE) return [];
    return this.local.spec.servers.filter((server) => this.#stageOf(server) < Math.max(1, stage));
  }

  /** The stage that this server reports. */
  get stage(): number {
    const stage = this.stateDisk.written.editions?.stage ?? 0;
    return stage === 2 && this.groups.some(({ lease }) => lease?.isStale || lease?.bridge) ? 1 : stage;
  }

  /** Enters the next stage if all servers allow it. */
  advance(): void {
    const { record: { edition: { times }, stage }, runs: runningGeneration } = this.revisions;
    if (times === undefined || stage === FINAL_RETIMING_STAGE) return;
    const stages = this.local.spec.servers.map((server) => this.#stageOf(server));
    // A server that is a stage ahead has already seen all the others reach the previous stage.
    const next = Math.max(...stages, Math.min(...stages) + 1);
    if (next <= stage || (runningGeneration < times.generation && next < FINAL_RETIMING_STAGE)) return;
    this.revisions.advance({ stage: next });
    if (next === FINAL_RETIMING_STAGE) this.local.log(info({ kind: "timing-changed", generation: times.generation }));
  }

  /** Takes the next step for each lease whose timing differs from the configuration. */
  retimeLeases(): void {
    const { nowMs, spec: { timing } } = this.local;
    for (const run of this.groups) {
      const { lease } = run;
      if (!lease || !(lease.isStale || lease.bridge) || run.phase !== "online" || run.frozen) continue;
      if (lease.extension) continue;
      if (lease.isStale) this.#buildBridge(run, lease);
      else if (nowMs - lease.bridge!.askedMs >= timing.detectionMs) {
        lease.bridge!.askedMs = nowMs;
        this.local.issueCommand({ do: "retime", group: run.name, request: lease.bridge!.request });
      }
    }
  }

  /** Handles the agent's answer to `retime`. After a failure, the command is repeated later. */
  handleRetimed({ name: group, lease }: GroupRun, request: number, failure: Failure | undefined): void {
    if (lease?.bridge?.request !== request || lease.isStale || lease.endedMs !== null) return;
    if (failure) return this.local.log(warning({ kind: "not-retimed", group, failure }));
    lease.timing = lease.bridge.to;
    delete lease.bridge;
    this.local.urgent = true;
    this.local.log(info({ kind: "retimed", group, leaseMs: lease.timing.leaseMs, stopMs: lease.timing.stopMs }));
  }

  #buildBridge(run: GroupRun, lease: Lease): void {
    if (lease.next === undefined) {
      const to = run.configuredTiming;
      const owedMs = Math.max(neededWaitMs(lease.timing), neededWaitMs(to));
      const timing = { ...to, leaseMs: Math.min(to.leaseMs, lease.timing.leaseMs), owedMs };
      const bridge = { to, request: (lease.retimings ?? 0) + 1, askedMs: -Infinity };
      lease.next = { ...newLease(run.name, lease.epoch, timing), wonMs: lease.wonMs, bridge };
      this.local.urgent = true;
    }
    const { next } = lease;
    if (this.leases.recordImplicitVotes(next) - this.local.nowMs < next.timing.leaseMs / 2) return;
    run.changeLease({ ...next, retimings: next.bridge!.request, ...(lease.isUnseen ? { isUnseen: true } : {}) });
    this.local.urgent = true;
  }

  #stageOf(server: string): number {
    const isMe = server === this.local.me;
    const { editions: revisions } = isMe ? this.stateDisk.written : this.peers.heartbeat(server) ?? {};
    if (revisions?.edition.times?.generation !== this.revisions.record.edition.times?.generation) return 0;
    return isMe ? this.stage : revisions?.stage ?? 0;
  }
}
