/**
 * The other servers as this one has heard them.
 *
 * Packets can be late by more than the life of the process that sent them. So this server believes a new incarnation
 * only when its heartbeat acknowledges one of ours that was sent after the last heartbeat of its predecessor came in.
 * Only a living process can do that, and from then on the predecessor can't. Until then this server answers the
 * heartbeats of the new incarnation, but takes nothing from them, and they are no sign of life. So a recorded packet
 * that somebody sends again keeps nobody alive.
 *
 * A server that goes on without hearing this one may still be there, behind a link that lets nothing through to it, and
 * about to take over. A weak vote makes way for it (`tie_breaker.ts`). A recording must not pass for such a server, so
 * incarnations that certainly belong to an earlier life are ignored here too:
 *
 * - an incarnation that another one has followed here, because the lives of a server do not overlap;
 * - an incarnation that has believed one life of *this* server, if the present incarnation of its server has believed a
 *   later life. It lived before this server started, and was followed by one that lived after.
 *
 * If a server was not heard since this one started, nothing of that is known, and a recording counts until it ends.
 *
 * Silence counts from the last heartbeat or from this server's own start, whichever is later. A voter that has just
 * started may have confirmed a heartbeat of a holder right before it went down, so for it everybody was heard just now.
 *
 * @module
 */
import type { Local } from "../local.ts";
import type { Ack, AdmittedHeartbeat, GroupNews, Heartbeat } from "./message.ts";
import type { DetectionPromise } from "./detection_promise.ts";
import { newPeer, type Peer } from "./peer.ts";
import { info, warning } from "../reasons.ts";
import type { VoterSet } from "../votes/voter_set.ts";
import { extraLeaseMs, LOST_HEARTBEATS, ROUND_TRIP_MS } from "../timing.ts";
import { isRestart, NO_PIN } from "../freeze/pin.ts";

/** The number of earlier lives of one server that are remembered. */
const MAX_FORMER = 64;

/** The other servers as this one knows them. */
export class Peers {
  constructor(
    private readonly peers: Map<string, Peer>,
    private readonly local: Local,
    private readonly voterSet: VoterSet,
    private readonly detectionPromise: DetectionPromise,
  ) {}

  /**
   * Takes in a heartbeat. Returns the part that may be believed; undefined if the sender is unknown, or the heartbeat
   * was overtaken.
   */
  admit(received: Heartbeat): AdmittedHeartbeat | undefined {
    const peer = this.peers.get(received.from);
    if (!peer || this.#impossible(peer, received) || peer.former.at(-1) === received.incarnation) return undefined;
    if (peer.heartbeat?.incarnation === received.incarnation) {
      // If the sender has heard this server since the latest heartbeat came in, this one is later, whatever its number.
      if (received.sequence <= peer.heartbeat.sequence && !this.#alive(peer, received)) return undefined;
    } else if (isOver(peer, received, this.local)) return undefined;
    else if (!this.#alive(peer, received)) {
      // The answer goes out at once, but only once: every answer goes to everybody, and answers to answers would never
      // end.
      if (peer.candidate?.incarnation !== received.incarnation) this.local.urgent = true;
      peer.candidate = { incarnation: received.incarnation, sentMs: received.sentMs, taken: false };
      this.#knocks(peer, received);
      return undefined;
    }
    const heartbeat = this.voterSet.admit(received) as AdmittedHeartbeat;
    if (peer.heartbeat === null || peer.silent || peer.heartbeat.incarnation !== heartbeat.incarnation) {
      this.local.say(info({ kind: "peer-heard", peer: heartbeat.from, again: peer.silent }));
      this.local.urgent = true;
    }
    if (heartbeat.left && !peer.heartbeat?.left) {
      const frozen = Object.entries(heartbeat.groups).filter(([, { status }]) => status === "online").map(([name]) =>
        name
      );
      const restarts = frozen.some((name) => isRestart(heartbeat.groups[name]?.pins?.[heartbeat.from] ?? NO_PIN));
      const stays = restarts ? { restarts } : frozen.length > 0 ? { frozen } : {};
      this.local.say(info({ kind: "peer-left", peer: heartbeat.from, ...stays }));
    }
    if (peer.heartbeat?.incarnation !== heartbeat.incarnation || !this.fresh(peer.name)) {
      peer.sinceMs = this.local.nowMs;
    }
    const before = this.confirmedMs(peer.name);
    if (peer.heartbeat && peer.heartbeat.incarnation !== heartbeat.incarnation) {
      peer.former = [...peer.former, peer.heartbeat.incarnation].slice(-MAX_FORMER);
    }
    this.#followPauses(peer, heartbeat);
    peer.heartbeat = heartbeat;
    if (this.confirmedMs(peer.name) > before) {
      peer.advancedMs = this.local.nowMs;
      this.detectionPromise.confirmed(peer.name, this.local.nowMs - before);
    }
    peer.candidate = null;
    peer.knock = null;
    peer.doubted = false;
    peer.takenMs = this.local.nowMs;
    peer.lost = false;
    this.#countSilence();
    peer.silent = false;
    return heartbeat;
  }

  /** Notes waivers, and answers news of a pause at once: each round trip until it resumes is downtime. */
  #followPauses(peer: Peer, { groups }: Heartbeat): void {
    let waives = false;
    for (const { name } of this.local.spec.groups) {
      const news = groups[name];
      if (news?.waives) waives = true;
      if (!news?.paused) continue;
      const before = this.fresh(peer.name) ? peer.heartbeat?.groups[name] : undefined;
      if (!before?.paused || before.waives !== news.waives) this.local.urgent = true;
    }
    peer.waivesMs = waives ? Math.min(peer.waivesMs, this.local.nowMs) : Infinity;
  }

  /**
   * Returns from when the waivers in the latest heartbeat of `name` count. It gets an interval to hear the answer and
   * resume. Infinity if the heartbeat may be older than a confirmation by a vote that has come here since.
   */
  waivedAtMs(name: string): number {
    const peer = this.peers.get(name);
    if (!peer || this.confirmedMs(name) <= peer.anewMs) return Infinity;
    return peer.waivesMs + this.local.spec.timing.intervalMs;
  }

  /** Counts the silence of all servers from the time that this server has promised (`detection_promise.ts`). */
  #countSilence(): void {
    const { lateByMs } = this.detectionPromise;
    for (const peer of this.peers.values()) peer.heardMs = Math.max(peer.heardMs, peer.takenMs + lateByMs);
  }

  /**
   * Returns whether the heartbeat acknowledges something that this server has not sent yet. Such a heartbeat is false,
   * no matter which server sent it. A lease that counted from there would outlast everything, so nothing of the
   * heartbeat is taken in. Its arrival is still acknowledged: its sender may have got a false time itself, and learns
   * from the answer which servers are alive.
   */
  #impossible(peer: Peer, { acks, incarnation: theirs, sentMs: theirMs }: Heartbeat): boolean {
    const { me, incarnation, sentMs } = this.local;
    const ack = acks[me];
    // The comparison is turned round so that a value that is no number does not pass either.
    if (!ack || ack.incarnation !== incarnation || ack.sentMs <= sentMs) return false;
    if (!peer.doubted) {
      this.local.say(warning({ kind: "peer-impossible", peer: peer.name, me }));
    }
    peer.candidate = { incarnation: theirs, sentMs: theirMs, taken: false };
    peer.doubted = true;
    peer.doubtedMs = this.local.nowMs;
    return true;
  }

  #knocks(peer: Peer, { incarnation, sequence }: Heartbeat): void {
    const { nowMs, spec: { timing } } = this.local;
    const known = peer.knock?.incarnation === incarnation ? peer.knock : null;
    if (known && sequence <= known.sequence) return;
    const sinceMs = known && nowMs - known.latestMs < timing.leaseMs ? known.sinceMs : nowMs;
    peer.knock = { incarnation, sequence, sinceMs, latestMs: nowMs };
  }

  /**
   * Returns when a new incarnation of `name`, which does not hear this server, was heard first and last. Undefined if
   * there is none, or if it was not heard within the last `withinMs`.
   */
  knocking(name: string, withinMs: number): { sinceMs: number; latestMs: number } | undefined {
    const knock = this.peers.get(name)?.knock;
    return knock && this.local.nowMs - knock.latestMs < withinMs ? knock : undefined;
  }

  /**
   * Returns whether the heartbeat was made after the latest one came in, because its sender has heard something that
   * was sent since then.
   */
  #alive(peer: Peer, heartbeat: Heartbeat): boolean {
    const ack = heartbeat.acks[this.local.me];
    return ack?.incarnation === this.local.incarnation && ack.sentMs > peer.takenMs;
  }

  /**
   * Notes a heartbeat from `name` that came while nobody listened here. It only shows that the server is not silent.
   */
  overheard(heartbeat: Heartbeat): void {
    const peer = this.peers.get(heartbeat.from);
    if (peer && !this.#impossible(peer, heartbeat)) peer.heardMs = Math.max(peer.heardMs, this.local.nowMs);
  }

  /** Returns what to acknowledge to `name`; undefined if nothing has come from it. */
  ack(name: string): Ack | undefined {
    const peer = this.peers.get(name);
    // A recorded packet of an earlier life must not take the place of a server that is alive.
    const alive = peer?.heartbeat && this.local.nowMs - peer.takenMs < 2 * this.local.spec.timing.intervalMs;
    if (peer?.candidate && !alive) return peer.candidate;
    return peer?.heartbeat
      ? { incarnation: peer.heartbeat.incarnation, sentMs: peer.heartbeat.sentMs, taken: true }
      : undefined;
  }

  /** Tells the journal of servers that have become silent, but not of those that are there and not understood. */
  watch(there: (name: string) => unknown): void {
    for (const peer of this.peers.values()) {
      const silentMs = this.silentMs(peer.name);
      if (peer.silent || silentMs < this.local.spec.timing.detectionMs || there(peer.name) !== undefined) continue;
      peer.silent = true;
      if (peer.heartbeat?.left) continue;
      this.local.say(warning({ kind: "peer-silent", peer: peer.name, forMs: Math.round(silentMs) }));
    }
  }

  /** Returns the silence of `name`, in milliseconds. */
  silentMs(name: string): number {
    return Math.max(0, this.local.nowMs - this.#heardMs(name));
  }

  /** Returns when the silence of `name` will have lasted for `waitMs`. */
  silentAtMs(name: string, waitMs: number): number {
    return this.#heardMs(name) + waitMs;
  }

  /**
   * A server that the file does not have may still be a holder. Nobody hears it, so it is silent since it was dropped.
   */
  #heardMs(name: string): number {
    return this.peers.get(name)?.heardMs ?? (name === this.local.me ? -Infinity : this.local.droppedMs);
  }

  /** Returns since when `name` is in the file that runs here. */
  bornMs(name: string): number {
    return this.peers.get(name)?.bornMs ?? this.local.startedMs;
  }

  /** Follows another file: its servers, and the votes that it counts. */
  follow(): void {
    const { others, nowMs } = this.local;
    const { moreMs } = this.detectionPromise;
    for (const [name, peer] of this.peers) {
      if (!others.includes(name)) {
        this.local.droppedMs = Math.max(this.local.droppedMs, peer.heardMs);
        this.peers.delete(name);
      } else if (peer.heartbeat) peer.heartbeat = this.voterSet.admit(peer.heartbeat) as AdmittedHeartbeat;
    }
    for (const name of others) if (!this.peers.has(name)) this.peers.set(name, newPeer(name, nowMs, moreMs));
  }

  /** Returns whether `name` was heard at all since this server's start. */
  everHeard(name: string): boolean {
    return this.heartbeat(name) !== null;
  }

  /**
   * Returns whether `name` was heard recently enough to count on it. This is not the same as a short silence: after a
   * start, a suspension or an inherited vote, silence counts anew, even for servers that have been dead for long.
   */
  fresh(name: string): boolean {
    const peer = this.peers.get(name);
    return peer !== undefined && this.local.nowMs - peer.takenMs < this.local.spec.timing.leaseMs;
  }

  /**
   * Returns whether `name` was heard long after the latest heartbeat of this server that it confirmed (sent at
   * `confirmedMs`). Then it hears nothing of this server. A healthy peer is late by an interval and the heartbeats that
   * were lost.
   */
  deaf(name: string, confirmedMs: number): boolean {
    const { leaseMs, intervalMs } = this.local.spec.timing;
    const takenMs = this.peers.get(name)?.takenMs ?? -Infinity;
    return this.fresh(name) && takenMs - confirmedMs >= leaseMs - 2 * intervalMs;
  }

  /**
   * Returns whether a heartbeat of `name` was due at `ms` and had not come, so that nothing came from there any more.
   * `ms` is a time on this server's clock.
   */
  overdue(name: string, ms: number): boolean {
    const takenMs = this.peers.get(name)?.takenMs ?? -Infinity;
    return ms - takenMs > this.local.spec.timing.intervalMs + ROUND_TRIP_MS;
  }

  /** Returns since when `name` has been heard without a gap of the lease time. */
  heardSinceMs(name: string): number {
    return this.peers.get(name)?.sinceMs ?? Infinity;
  }

  /**
   * Returns the time since its latest heartbeat was taken in, in milliseconds, for people to read; Infinity if there
   * was none.
   */
  quietMs(name: string): number {
    return this.local.nowMs - (this.peers.get(name)?.takenMs ?? -Infinity);
  }

  /**
   * Returns the largest possible age of what this server last understood of `name`, in milliseconds. It was made after
   * the heartbeat of this server that it answers. A packet that waited in the network, or for a process that stood
   * still, may be much older than its arrival. Infinity if nothing was understood since this server started, or stood
   * still.
   */
  understoodMs(name: string): number {
    const ack = this.heartbeat(name)?.acks[this.local.me];
    if (this.peers.get(name)?.lost !== false || ack?.incarnation !== this.local.incarnation) return Infinity;
    return this.local.nowMs - ack.sentMs;
  }

  /** Returns when this server sent the latest heartbeat that `name` has confirmed; -Infinity if there is none. */
  confirmedMs(name: string): number {
    const ack = this.heartbeat(name)?.acks[this.local.me];
    return ack?.taken && ack.incarnation === this.local.incarnation ? ack.sentMs : -Infinity;
  }

  /**
   * Returns whether `name` goes on confirming, however late, and so hears this server. The latest confirmation came at
   * most `withinMs` ago.
   */
  listens(name: string, withinMs = LOST_HEARTBEATS * this.local.spec.timing.intervalMs): boolean {
    return this.local.nowMs - (this.peers.get(name)?.advancedMs ?? -Infinity) <= withinMs;
  }

  /** Returns whether `name` was heard recently, and said that it hears this server as well. */
  mutual(name: string): boolean {
    return this.fresh(name) &&
      this.local.nowMs - this.confirmedMs(name) < this.local.spec.timing.leaseMs + this.extraLeaseMs(name);
  }

  /**
   * Returns by how much longer this server may count on a confirmation of `name` than a lease lasts, because `name`
   * waits longer for silent servers. Only a tie-breaker needs this.
   */
  extraLeaseMs(name: string): number {
    const { tieBreaker, timing } = this.local.spec;
    return tieBreaker ? extraLeaseMs(this.heartbeat(name)?.detectionMs ?? 0, timing) : 0;
  }

  /** Returns when `name` last said something that can't be true; -Infinity if never. */
  doubtedMs(name: string): number {
    return this.peers.get(name)?.doubtedMs ?? -Infinity;
  }

  /** Returns up to which heartbeat `name` has known this server to be there without understanding it. */
  noticedMs(name: string): number {
    const sign = this.heartbeat(name)?.signs?.[this.local.me];
    // As with an acknowledgement, this can't be later than what was sent.
    return sign?.incarnation === this.local.incarnation && sign.sentMs <= this.local.sentMs ? sign.sentMs : -Infinity;
  }

  /** Returns whether `name` said goodbye and has not come back. */
  left(name: string): boolean {
    const heartbeat = this.peers.get(name)?.heartbeat;
    if (!heartbeat?.left) return false;
    // A goodbye for a restart ends with its pin. The groups were not down, so the server is then merely silent.
    return Object.entries(heartbeat.groups).every(([group, { pins }]) =>
      !isRestart(pins?.[name] ?? NO_PIN) || isRestart(this.local.pins.of(group, name))
    );
  }

  /** Returns whether the agent of `name` has died, by the word of its switch, and no other has been heard since. */
  died(name: string): boolean {
    const peer = this.peers.get(name);
    return !!peer?.heartbeat && peer.former.at(-1) === peer.heartbeat.incarnation;
  }

  heartbeat(name: string): AdmittedHeartbeat | null {
    return this.peers.get(name)?.heartbeat ?? null;
  }

  /**
   * Returns whether `name` itself reports a slow disk. It does so with each group, so one group is enough. How late it
   * answers shows here; if servers believed each other's reports of late answers, none of them would ever be prompt
   * again.
   */
  hasSlowDisk(name: string): boolean {
    for (const { name: group } of this.local.spec.groups) {
      const news = this.news(name, group);
      if (news) return news.slow?.kind === "disk-waits" || news.slow?.kind === "disk-took";
    }
    return false;
  }

  news(name: string, group: string): GroupNews | undefined {
    return this.peers.get(name)?.heartbeat?.groups[group];
  }

  /** Notes that nobody listened here for `forMs` milliseconds. That time was no silence of anybody. */
  unheard(forMs: number): void {
    for (const peer of this.peers.values()) peer.heardMs += forMs;
  }

  /** Starts the silence of all servers anew. Everything that was confirmed to anybody counts as confirmed now. */
  startAnew(): void {
    this.local.droppedMs = this.local.nowMs + this.detectionPromise.moreMs;
    for (const peer of this.peers.values()) {
      peer.heardMs = this.local.nowMs + this.detectionPromise.moreMs;
      peer.lost = true;
      peer.anewMs = this.local.nowMs;
    }
  }
}

/** Returns whether `received` certainly belongs to an earlier life, see above. */
function isOver(
  { heartbeat, former }: Peer,
  { incarnation, acks }: Heartbeat,
  { me, incarnation: mine }: Local,
): boolean {
  if (former.includes(incarnation)) return true;
  const ack = acks[me];
  return heartbeat !== null && ack !== undefined && ack.taken && ack.incarnation !== mine;
}
