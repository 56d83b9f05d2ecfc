/**
 * The time for which voters wait for the silent holder of a group with a `stopTime`. It is longer than the detection
 * time by the stop time, and other groups keep theirs.
 *
 * ## Why there is still one carrier
 *
 * A lease has its own times (`Lease.timing`), which keep the inequality of `timing.ts` with the
 * longer wait W. So the proof in `voter.ts` holds if every vote that confirms the lease waits W:
 *
 * 1. Each server *names* the W of its file in its heartbeats. A voter writes the longest one that it hears to its disk,
 *    and then *echoes* it. A heartbeat without an echo of W confirms no lease that needs W.
 * 2. A voter waits less again only when it has heard every server name less for W. A restart keeps the promise, and a
 *    voter without memory hears every server before it votes.
 * 3. A vote that moves takes its promises along, and only goes to a server that can keep them.
 * 4. The witness has W in its record. After a deletion of the record, a server waits its own promise.
 * 5. A tie-breaker remembers nothing, and lets any other server claim alone. So it confirms such a lease only while
 *    *every* other server has echoed W, and its own waits (silence, signs, the unbroken run) last W.
 *
 * If the others may be unable to promise W, a server claims with the times of a group without a `stopTime`. A shorter
 * stop is better than no carrier.
 *
 * @module
 */
import type { Local } from "../local.ts";
import type { GroupSpec } from "../spec.ts";
import { type GroupTiming, groupTiming, neededWaitMs, safeDetectionMs } from "../timing.ts";
import type { Disk } from "../votes/disk.ts";
import { STOP_TIME_VERSION } from "../votes/durable.ts";
import type { Lease } from "../votes/lease_record.ts";
import type { ClusterVersion } from "./cluster_version.ts";
import type { AdmittedHeartbeat, GroupNews } from "./message.ts";
import type { Peers } from "./peers.ts";

/** The facts that belong to this life. The promises themselves are in the durable memory. */
export interface GroupWaitsState {
  /** Group -> the longest wait that was heard of, and that is not promised yet. */
  wantedWaitMs: Map<string, number>;
  /** Group -> until when its promise binds although nobody names it. */
  bindsUntilMs: Map<string, number>;
}

/** Returns the state at a start. */
export function newGroupWaits(): GroupWaitsState {
  return { wantedWaitMs: new Map(), bindsUntilMs: new Map() };
}

/** The waits of one server for its groups. */
export class GroupWaits {
  /** Group -> the wait that this server's file needs. Only groups with a `stopTime` have an entry. */
  readonly #own: ReadonlyMap<string, number>;
  /** The wait that the timing of the file needs. */
  readonly #fileMs: number;

  constructor(
    private readonly state: GroupWaitsState,
    private readonly local: Local,
    private readonly disk: Disk,
    private readonly peers: Peers,
    private readonly version: ClusterVersion,
  ) {
    this.#fileMs = safeDetectionMs(local.spec.timing);
    const slow = local.spec.groups.filter(({ stopTimeMs }) => stopTimeMs !== undefined);
    this.#own = new Map(slow.map((group) => [group.name, neededWaitMs(groupTiming(local.spec, group))]));
  }

  /** Returns how long this server waits for a silent holder of the group, in milliseconds. */
  waitMs(group: string): number {
    const { durable: { waitsMs }, spec: { timing } } = this.local;
    return Math.max(timing.detectionMs, waitsMs?.[group] ?? 0, this.state.wantedWaitMs.get(group) ?? 0);
  }

  /** Returns the times for a lease that begins now. */
  timing(group: GroupSpec): GroupTiming {
    const { spec, others } = this.local;
    const long = groupTiming(spec, group);
    if (long.stopTimeMs === 0) return long;
    const willEcho = (server: string) => {
      const isThere = this.peers.fresh(server) && !this.peers.left(server);
      return isThere ? this.#speaks(server) : !spec.tieBreaker || this.isEchoed(server, group.name, long);
    };
    return this.#isInUse && others.every(willEcho) ? long : groupTiming(spec, group, false);
  }

  /** Returns whether `server` waits long enough for a lease with these times, by its latest heartbeat. */
  isEchoed(server: string, group: string, timing: GroupTiming): boolean {
    const neededMs = neededWaitMs(timing);
    if (this.#isNamed(timing)) return (this.peers.news(server, group)?.waitsMs ?? 0) >= neededMs;
    // The voter set sees to the times of the file. A lease may still have those of an earlier one.
    return (neededMs <= this.#fileMs && timing.owedMs === undefined) ||
      (this.local.durable.theirDetectionMs[server] ?? 0) >= neededMs;
  }

  /** Returns whether `server` would keep the promises of a vote that it gets from this one. */
  isKeptBy(server: string): boolean {
    return this.local.durable.waitsMs === undefined || this.#speaks(server);
  }

  /** Adds to the news of a group what this server names and echoes. */
  tell({ name: group, lease }: { name: string; lease: Lease | null }, news: GroupNews): void {
    let needsMs = this.#own.get(group) ?? 0;
    for (let one = lease ?? undefined; one; one = one.next) {
      if (this.#isNamed(one.timing)) needsMs = Math.max(needsMs, neededWaitMs(one.timing));
    }
    if (needsMs > 0 && this.#isInUse) news.needsMs = needsMs;
    const waitsMs = Math.min(this.disk.written.waitsMs?.[group] ?? 0, this.local.durable.waitsMs?.[group] ?? 0);
    if (waitsMs > 0) news.waitsMs = waitsMs;
  }

  receive({ groups }: AdmittedHeartbeat): void {
    for (const { name, removed } of this.local.spec.groups) {
      this.#ask(name, groups[name]?.needsMs);
      // Only the others still know how long the old switch of a removed group may take here.
      if (removed && !this.local.remembers) this.#ask(name, groups[name]?.waitsMs);
    }
  }

  /** Takes over the promises of a vote that comes from the sender. */
  inherit({ groups }: AdmittedHeartbeat): void {
    for (const [name, { waitsMs }] of Object.entries(groups)) {
      this.#ask(name, waitsMs);
      this.state.bindsUntilMs.delete(name);
    }
  }

  /** Promises what is needed, and forgets promises that no longer bind. */
  watch(): void {
    if (!this.#isInUse) return;
    const { wantedWaitMs, bindsUntilMs } = this.state;
    const { durable, nowMs, others } = this.local;
    for (const [group, ms] of this.#own) this.#ask(group, ms);
    for (const [group, ms] of wantedWaitMs) this.#promise(group, ms);
    wantedWaitMs.clear();
    for (const [group, ms] of Object.entries(durable.waitsMs ?? {})) {
      const named = (server: string) =>
        this.peers.everHeard(server) ? this.peers.news(server, group)?.needsMs ?? 0 : ms;
      const neededMs = Math.max(this.#own.get(group) ?? 0, ...others.map(named));
      if (neededMs >= ms) bindsUntilMs.delete(group);
      else if (!bindsUntilMs.has(group)) bindsUntilMs.set(group, nowMs + ms);
      else if (nowMs >= bindsUntilMs.get(group)!) this.#promise(group, neededMs);
    }
  }

  /** Returns whether a lease with these times needs a wait that its holder has to name. */
  #isNamed(timing: GroupTiming): boolean {
    return timing.stopTimeMs > 0 || neededWaitMs(timing) > this.local.spec.timing.detectionMs;
  }

  get #isInUse(): boolean {
    return this.version.uses >= STOP_TIME_VERSION;
  }

  #speaks(server: string): boolean {
    return (this.version.speaks(server) ?? 0) >= STOP_TIME_VERSION;
  }

  #ask(group: string, ms = 0): void {
    const promisedMs = Math.max(this.local.durable.waitsMs?.[group] ?? 0, this.state.wantedWaitMs.get(group) ?? 0);
    if (ms > promisedMs) this.state.wantedWaitMs.set(group, ms);
  }

  /** Writes a promise down; 0 ends it. */
  #promise(group: string, ms: number): void {
    const { durable } = this.local;
    const { [group]: _, ...waitsMs } = durable.waitsMs ?? {};
    durable.waitsMs = ms > 0 ? { ...waitsMs, [group]: ms } : waitsMs;
    if (Object.keys(durable.waitsMs).length === 0) delete durable.waitsMs;
    this.state.bindsUntilMs.delete(group);
    this.local.remember();
  }
}
