/**
 * Brings other times to a cluster whose groups run.
 *
 * ## A lease changes its times
 *
 * A lease keeps the times with which it was claimed, and only votes that wait long enough for these confirm it
 * (`protocol/group_waits.ts`). To change them, the holder goes through three steps:
 *
 * 1. It collects confirmations for a *bridge*: the shorter of both leases, with the new pause and stop. The bridge owes
 *    the longer of both waits, so only voters that have promised that confirm it.
 * 2. When a majority has, the bridge takes the place of the lease, and the agent arms a switch with the new times.
 *    Whichever switch acts, the shorter lease and its stop end within the wait that was promised.
 * 3. When the agent has answered, the lease has the new times, and the holder names no more than their wait.
 *
 * So longer times are used only after a majority has promised them, and shorter ones are named only after the switch
 * uses them. The watchdog follows the lease in every step.
 *
 * ## The cluster changes its timing
 *
 * That is safe in any order. But a server that sends heartbeats rarely would cost another one its short lease, and one
 * that waits briefly does not confirm a long one. So the servers go through stages, each when all have reached the one
 * before. In 1 and 2 they have the shorter interval and the longer detection time of both files.
 *
 * | stage | leases           | a server says so when                  |
 * | ----- | ---------------- | -------------------------------------- |
 * | 1     | of the old file  | its promise to wait is on its disk     |
 * | 2     | of the new file  | all of its leases have the new times   |
 * | 3     | the new file's times alone                               ||
 *
 * @module
 */
import type { GroupRun } from "../groups/group.ts";
import type { Local } from "../local.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import type { Failure } from "../events.ts";
import { type ClusterTimes, neededWaitMs } from "../timing.ts";
import type { Disk } from "../votes/disk.ts";
import type { Leases } from "../votes/lease.ts";
import { type Lease, newLease } from "../votes/lease_record.ts";
import { type EditionRecord, RETIMED } from "./edition.ts";
import type { Editions } from "./editions.ts";

/** Returns the times that a server with this file uses now. */
export function timesInUse(file: ClusterTimes, { edition: { times }, stage }: EditionRecord): ClusterTimes {
  if (times === undefined || stage === RETIMED) return file;
  const { before } = times;
  if (stage === 0) return before;
  const { timing, killStopMs } = stage === 1 ? before : file;
  const intervalMs = Math.min(before.timing.intervalMs, file.timing.intervalMs);
  const detectionMs = Math.max(before.timing.detectionMs, file.timing.detectionMs);
  return { timing: { ...timing, intervalMs, detectionMs }, ...(killStopMs === undefined ? {} : { killStopMs }) };
}

/** The changes of the times, on one server. */
export class Retiming {
  constructor(
    private readonly local: Local,
    private readonly disk: Disk,
    private readonly peers: Peers,
    private readonly editions: Editions,
    private readonly leases: Leases,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** The servers for which the next stage waits; empty if the timing does not change. */
  get awaited(): string[] {
    const { edition: { times }, stage } = this.editions.record;
    if (times === undefined || stage === RETIMED) return [];
    return this.local.spec.servers.filter((server) => this.#stageOf(server) < Math.max(1, stage));
  }

  /** The stage that this server says it has reached. */
  get stage(): number {
    const stage = this.disk.written.editions?.stage ?? 0;
    return stage === 2 && this.groups.some(({ lease }) => lease?.isStale || lease?.bridge) ? 1 : stage;
  }

  /** Goes on to the next stage if all servers allow it. */
  advance(): void {
    const { record: { edition: { times }, stage }, runs } = this.editions;
    if (times === undefined || stage === RETIMED) return;
    const stages = this.local.spec.servers.map((server) => this.#stageOf(server));
    // A server that is further has heard all the others.
    const next = Math.max(...stages, Math.min(...stages) + 1);
    if (next <= stage || (runs < times.generation && next < RETIMED)) return;
    this.editions.advance({ stage: next });
    if (next === RETIMED) this.local.say(info({ kind: "timing-changed", generation: times.generation }));
  }

  /** Takes the next step for each lease whose times are not those of the file. */
  watch(): void {
    const { nowMs, spec: { timing } } = this.local;
    for (const run of this.groups) {
      const { lease } = run;
      if (!lease || !(lease.isStale || lease.bridge) || run.phase !== "online" || run.frozen) continue;
      if (lease.extension) continue;
      if (lease.isStale) this.#buildBridge(run, lease);
      else if (nowMs - lease.bridge!.askedMs >= timing.detectionMs) {
        lease.bridge!.askedMs = nowMs;
        this.local.order({ do: "retime", group: run.name, request: lease.bridge!.request });
      }
    }
  }

  /** Takes the agent's word that the switch of a group has the new times. After a failure it is asked again. */
  answered({ name: group, lease }: GroupRun, request: number, failure: Failure | undefined): void {
    if (lease?.bridge?.request !== request || lease.isStale || lease.endedMs !== null) return;
    if (failure) return this.local.say(warning({ kind: "not-retimed", group, failure }));
    lease.timing = lease.bridge.to;
    delete lease.bridge;
    this.local.urgent = true;
    this.local.say(info({ kind: "retimed", group, leaseMs: lease.timing.leaseMs, stopMs: lease.timing.stopMs }));
  }

  #buildBridge(run: GroupRun, lease: Lease): void {
    if (lease.next === undefined) {
      const to = run.timingOfFile;
      const owedMs = Math.max(neededWaitMs(lease.timing), neededWaitMs(to));
      const timing = { ...to, leaseMs: Math.min(to.leaseMs, lease.timing.leaseMs), owedMs };
      const bridge = { to, request: (lease.retimings ?? 0) + 1, askedMs: -Infinity };
      lease.next = { ...newLease(run.name, lease.epoch, timing), wonMs: lease.wonMs, bridge };
      this.local.urgent = true;
    }
    const { next } = lease;
    if (this.leases.count(next) - this.local.nowMs < next.timing.leaseMs / 2) return;
    run.changeLease({ ...next, retimings: next.bridge!.request, ...(lease.isUnseen ? { isUnseen: true } : {}) });
    this.local.urgent = true;
  }

  #stageOf(server: string): number {
    const isMe = server === this.local.me;
    const { editions } = isMe ? this.disk.written : this.peers.heartbeat(server) ?? {};
    if (editions?.edition.times?.generation !== this.editions.record.edition.times?.generation) return 0;
    return isMe ? this.stage : editions?.stage ?? 0;
  }
}
