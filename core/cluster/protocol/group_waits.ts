/**
 * How long voters wait for the silent active server (the holder) of a group that has a `stopTime`. This wait exceeds
 * the detection time by the stop time. Other groups keep the detection time.
 *
 * ## Why there is still at most one active server
 *
 * A lease has its own timing (`Lease.timing`), which satisfies the inequality in `timing.ts` with the longer wait W. So
 * the proof in `voter.ts` holds if every vote that confirms the lease waits W:
 *
 * 1. Each server *announces* the W of its configuration in its heartbeats (`needsMs`). A voter persists the longest W
 *    that it receives, and then *echoes* it (`waitsMs`), which is its promise to wait. A heartbeat without an echo of W
 *    confirms no lease that needs W.
 * 2. A voter shortens its wait only after every server has announced a smaller value for a period of W. The promise
 *    survives a restart, and a voter without stored state waits for a heartbeat from every server before it votes.
 * 3. A transferred vote takes its promises along, and goes only to a server that can keep them.
 * 4. The witness has W in its record. If the record has been deleted, a server waits for the time that it has itself
 *    promised as a voter.
 * 5. A tie-breaker keeps no state, and lets any other server claim alone. So it confirms such a lease only while
 *    *every* other server has echoed W. Its own waits also last W: for silence, for unusable packets (`unusable_packets.ts`),
 *    and for an unbroken series of successful probes.
 *
 * If the others may be unable to promise W, as with an earlier Baton release, a server claims with the timing of a
 * group without a `stopTime`. A shorter stop is better than no active server.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { GroupSpec } from "../spec.ts";
import { type GroupTiming, groupTiming, neededWaitMs, safeDetectionMs } from "../timing.ts";
import type { StateDisk } from "../votes/state_disk.ts";
import { STOP_TIME_VERSION } from "../votes/durable.ts";
import type { Lease } from "../votes/lease_record.ts";
import type { ClusterVersion } from "./cluster_version.ts";
import type { AdmittedHeartbeat, HeartbeatGroup } from "./message.ts";
import type { Peers } from "./peers.ts";

/** The volatile state. The promises themselves are in the durable state. */
export interface GroupWaitsState {
  /** Group -> the longest announced wait that is not promised yet. */
  wantedWaitMs: Map<string, number>;
  /** Group -> until when its promise is binding although no server announces it any more. */
  bindsUntilMs: Map<string, number>;
}

/** Returns the state at a start. */
export function newGroupWaits(): GroupWaitsState {
  return { wantedWaitMs: new Map(), bindsUntilMs: new Map() };
}

/** The waits of one server for its groups. */
export class GroupWaits {
  /** Group -> the wait that this server's configuration needs. Only groups with a `stopTime` have an entry. */
  readonly #configuredWaitMs: ReadonlyMap<string, number>;
  /** The wait that the configured cluster-wide timing needs. */
  readonly #clusterWaitMs: number;

  constructor(
    private readonly state: GroupWaitsState,
    private readonly local: LocalContext,
    private readonly stateDisk: StateDisk,
    private readonly peers: Peers,
    private readonly clusterVersion: ClusterVersion,
  ) {
    this.#clusterWaitMs = safeDetectionMs(local.spec.timing);
    const withStopTime = local.spec.groups.filter(({ stopTimeMs }) => stopTimeMs !== undefined);
    this.#configuredWaitMs = new Map(
      withStopTime.map((group) => [group.name, neededWaitMs(groupTiming(local.spec, group))]),
    );
  }

  /** Returns how long this server waits for a silent holder of the group, in milliseconds. */
  waitMs(group: string): number {
    const { durable: { waitsMs }, spec: { timing } } = this.local;
    return Math.max(timing.detectionMs, waitsMs?.[group] ?? 0, this.state.wantedWaitMs.get(group) ?? 0);
  }

  /** Returns the timing for a lease that begins now. */
  timing(group: GroupSpec): GroupTiming {
    const { spec, others } = this.local;
    const fullTiming = groupTiming(spec, group);
    if (fullTiming.stopTimeMs === 0) return fullTiming;
    const willEcho = (server: string) => {
      const isReachable = this.peers.isReachable(server) && !this.peers.left(server);
      return isReachable
        ? this.#supportsStopTime(server)
        : !spec.tieBreaker || this.isEchoed(server, group.name, fullTiming);
    };
    return this.#clusterSupportsStopTime && others.every(willEcho) ? fullTiming : groupTiming(spec, group, false);
  }

  /** Returns whether `server` waits long enough for a lease with this timing, by its latest heartbeat. */
  isEchoed(server: string, group: string, timing: GroupTiming): boolean {
    const neededMs = neededWaitMs(timing);
    if (this.#needsAnnouncing(timing)) return (this.peers.groupReport(server, group)?.waitsMs ?? 0) >= neededMs;
    // A lease may still have the timing of an earlier configuration, so compare with the detection time that the server
    // has announced. For the configured timing, `voter_set.ts` has done that already.
    return (neededMs <= this.#clusterWaitMs && timing.owedMs === undefined) ||
      (this.local.durable.theirDetectionMs[server] ?? 0) >= neededMs;
  }

  /** Returns whether `server` would keep the promises of a vote that it gets from this one. */
  canKeepPromises(server: string): boolean {
    return this.local.durable.waitsMs === undefined || this.#supportsStopTime(server);
  }

  /** Adds the wait that this server announces, and the one that it echoes, to a group's entry in the heartbeat. */
  addToHeartbeat({ name: group, lease }: { name: string; lease: Lease | null }, report: HeartbeatGroup): void {
    let needsMs = this.#configuredWaitMs.get(group) ?? 0;
    for (let current = lease ?? undefined; current; current = current.next) {
      if (this.#needsAnnouncing(current.timing)) needsMs = Math.max(needsMs, neededWaitMs(current.timing));
    }
    if (needsMs > 0 && this.#clusterSupportsStopTime) report.needsMs = needsMs;
    const waitsMs = Math.min(this.stateDisk.written.waitsMs?.[group] ?? 0, this.local.durable.waitsMs?.[group] ?? 0);
    if (waitsMs > 0) report.waitsMs = waitsMs;
  }

  receive({ groups }: AdmittedHeartbeat): void {
    for (const { name, removed } of this.local.spec.groups) {
      this.#requestWait(name, groups[name]?.needsMs);
      // This server has lost its state, so only the others still know how long the previous agent's dead man's switch
      // may take to stop a removed group here.
      if (removed && !this.local.remembers) this.#requestWait(name, groups[name]?.waitsMs);
    }
  }

  /** Takes over the promises of a vote that the sender transfers to this server. */
  inherit({ groups }: AdmittedHeartbeat): void {
    for (const [name, { waitsMs }] of Object.entries(groups)) {
      this.#requestWait(name, waitsMs);
      this.state.bindsUntilMs.delete(name);
    }
  }

  /** Promises the waits that are needed, and drops promises that are no longer binding. */
  updatePromises(): void {
    if (!this.#clusterSupportsStopTime) return;
    const { wantedWaitMs, bindsUntilMs } = this.state;
    const { durable, nowMs, others } = this.local;
    for (const [group, ms] of this.#configuredWaitMs) this.#requestWait(group, ms);
    for (const [group, ms] of wantedWaitMs) this.#recordPromise(group, ms);
    wantedWaitMs.clear();
    for (const [group, ms] of Object.entries(durable.waitsMs ?? {})) {
      const announcedMs = (server: string) =>
        this.peers.everHeard(server) ? this.peers.groupReport(server, group)?.needsMs ?? 0 : ms;
      const neededMs = Math.max(this.#configuredWaitMs.get(group) ?? 0, ...others.map(announcedMs));
      if (neededMs >= ms) bindsUntilMs.delete(group);
      else if (!bindsUntilMs.has(group)) bindsUntilMs.set(group, nowMs + ms);
      else if (nowMs >= bindsUntilMs.get(group)!) this.#recordPromise(group, neededMs);
    }
  }

  /** Returns whether a lease with this timing needs a wait that its holder has to announce. */
  #needsAnnouncing(timing: GroupTiming): boolean {
    return timing.stopTimeMs > 0 || neededWaitMs(timing) > this.local.spec.timing.detectionMs;
  }

  get #clusterSupportsStopTime(): boolean {
    return this.clusterVersion.uses >= STOP_TIME_VERSION;
  }

  #supportsStopTime(server: string): boolean {
    return (this.clusterVersion.speaks(server) ?? 0) >= STOP_TIME_VERSION;
  }

  #requestWait(group: string, ms = 0): void {
    const promisedMs = Math.max(this.local.durable.waitsMs?.[group] ?? 0, this.state.wantedWaitMs.get(group) ?? 0);
    if (ms > promisedMs) this.state.wantedWaitMs.set(group, ms);
  }

  /** Records a promise in the durable state; 0 ends it. */
  #recordPromise(group: string, ms: number): void {
    const { durable } = this.local;
    const { [group]: _, ...waitsMs } = durable.waitsMs ?? {};
    durable.waitsMs = ms > 0 ? { ...waitsMs, [group]: ms } : waitsMs;
    if (Object.keys(durable.waitsMs).length === 0) delete durable.waitsMs;
    this.state.bindsUntilMs.delete(group);
    this.local.markDirty();
  }
}
