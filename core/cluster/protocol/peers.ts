/**
 * The failure detector: validates incoming heartbeats, and tracks how long each other server has been silent.
 *
 * A packet can be delayed beyond the life of the agent process (the *incarnation*) that sent it. So this server accepts
 * a new incarnation only when its heartbeat acknowledges one of ours that was sent after the last heartbeat of the
 * previous incarnation arrived. Only a live process can do that, and from then on the previous incarnation can't. Until
 * then the new incarnation is *unverified*: this server acknowledges its heartbeats, but ignores their content and does
 * not count them as a sign of life. So a replayed packet keeps no server alive.
 *
 * A server that keeps sending without acknowledging this one may still be alive, behind a link that is cut in one
 * direction, and about to take over. The tie-breaker's vote defers to such a server (`tie_breaker.ts`). A replay must
 * not be mistaken for one, so incarnations that are known to be over are ignored for this purpose too:
 *
 * - an incarnation that this server has seen superseded, because a server's incarnations do not overlap;
 * - an incarnation that has accepted an earlier incarnation of *this* server, if the current incarnation of its server
 *   has accepted a later one. It ran before this agent started, and was superseded by one that ran afterwards.
 *
 * Neither is known for a server from which no heartbeat has been accepted since this agent started. A replay then
 * counts until it ends.
 *
 * Silence counts from the last heartbeat or from this agent's start, whichever is later. A voter that has just
 * restarted may have confirmed an active server's heartbeat right before it went down, so it must treat every server as
 * if its heartbeat had just arrived. `peer.ts` documents the state per server, in which `takenMs` is when the latest
 * heartbeat was accepted, `heardMs` is the time from which the silence counts, and `candidate` and `knock` describe an
 * unverified incarnation.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { Ack, AdmittedHeartbeat, Heartbeat, HeartbeatGroup } from "./message.ts";
import type { PromisedDetectionTime } from "./promised_detection_time.ts";
import { newPeer, type Peer } from "./peer.ts";
import { info, warning } from "../reasons.ts";
import type { VoterSet } from "../votes/voter_set.ts";
import { extraLeaseMs, LOST_HEARTBEATS, ROUND_TRIP_MS } from "../timing.ts";
import { isRestart, NO_PIN } from "../freeze/pin.ts";

/** The number of earlier incarnations that are remembered per server. */
const MAX_FORMER_INCARNATIONS = 64;

/** The other servers as this one knows them. */
export class Peers {
  constructor(
    private readonly peers: Map<string, Peer>,
    private readonly local: LocalContext,
    private readonly voterSet: VoterSet,
    private readonly promisedDetectionTime: PromisedDetectionTime,
  ) {}

  /**
   * Validates and accepts a heartbeat. Returns the part that can be trusted; undefined if the sender is unknown or
   * unverified, or the heartbeat is invalid or outdated.
   */
  admit(received: Heartbeat): AdmittedHeartbeat | undefined {
    const peer = this.peers.get(received.from);
    if (!peer || this.#checkInvalidAck(peer, received) || peer.former.at(-1) === received.incarnation) return undefined;
    if (peer.heartbeat?.incarnation === received.incarnation) {
      // Ignore an older sequence number, unless the heartbeat acknowledges something that was sent since the latest one
      // arrived, which proves that it is newer.
      if (received.sequence <= peer.heartbeat.sequence && !this.#provesAlive(peer, received)) return undefined;
    } else if (isFormerIncarnation(peer, received, this.local)) return undefined;
    else if (!this.#provesAlive(peer, received)) {
      // Respond at once, but only once: every heartbeat goes to all servers, so responses to responses would never end.
      if (peer.candidate?.incarnation !== received.incarnation) this.local.urgent = true;
      peer.candidate = { incarnation: received.incarnation, sentMs: received.sentMs, taken: false };
      this.#recordUnverified(peer, received);
      return undefined;
    }
    const heartbeat = this.voterSet.admit(received) as AdmittedHeartbeat;
    if (peer.heartbeat === null || peer.silent || peer.heartbeat.incarnation !== heartbeat.incarnation) {
      this.local.log(info({ kind: "peer-heard", peer: heartbeat.from, again: peer.silent }));
      this.local.urgent = true;
    }
    if (heartbeat.left && !peer.heartbeat?.left) {
      const frozen = Object.entries(heartbeat.groups).filter(([, { status }]) => status === "online").map(([name]) =>
        name
      );
      const restarts = frozen.some((name) => isRestart(heartbeat.groups[name]?.pins?.[heartbeat.from] ?? NO_PIN));
      const keptRunning = restarts ? { restarts } : frozen.length > 0 ? { frozen } : {};
      this.local.log(info({ kind: "peer-left", peer: heartbeat.from, ...keptRunning }));
    }
    if (peer.heartbeat?.incarnation !== heartbeat.incarnation || !this.isReachable(peer.name)) {
      peer.sinceMs = this.local.nowMs;
    }
    const previouslyConfirmedMs = this.confirmedMs(peer.name);
    if (peer.heartbeat && peer.heartbeat.incarnation !== heartbeat.incarnation) {
      peer.former = [...peer.former, peer.heartbeat.incarnation].slice(-MAX_FORMER_INCARNATIONS);
    }
    this.#trackPausesAndWaivers(peer, heartbeat);
    this.#trackSilence(peer, heartbeat);
    peer.heartbeat = heartbeat;
    if (this.confirmedMs(peer.name) > previouslyConfirmedMs) {
      peer.advancedMs = this.local.nowMs;
      this.promisedDetectionTime.recordAck(peer.name, this.local.nowMs - previouslyConfirmedMs);
    }
    peer.candidate = null;
    peer.knock = null;
    peer.doubted = false;
    peer.takenMs = this.local.nowMs;
    peer.lost = false;
    this.#applyPromisedWait();
    peer.silent = false;
    return heartbeat;
  }

  /** Remembers where a silence began, because the heartbeats that end it may only have been delayed. */
  #trackSilence(peer: Peer, { incarnation, acks }: Heartbeat): void {
    const { me, nowMs, spec: { timing } } = this.local;
    if (peer.heartbeat?.incarnation !== incarnation) peer.beforeSilence = null;
    else if (nowMs - peer.takenMs >= timing.detectionMs) {
      peer.beforeSilence = { incarnation, sentMs: peer.heartbeat.sentMs };
    } else if ((acks[me]?.sentMs ?? -Infinity) >= peer.sinceMs) peer.beforeSilence = null;
  }

  /** Returns whether the latest heartbeat of `name` arrived after a silence, but was created in its first `ms`. */
  isFromStartOfSilence(name: string, ms: number): boolean {
    const { heartbeat, beforeSilence } = this.peers.get(name) ?? {};
    return !!heartbeat && !!beforeSilence && heartbeat.sentMs - beforeSilence.sentMs < ms;
  }

  /**
   * Records whether the peer waives a lease, that is, lets others take over its fenced group at once
   * (`votes/lease_waivers.ts`). Also responds at once when the peer reports a paused group: each round trip until the group
   * resumes is downtime.
   */
  #trackPausesAndWaivers(peer: Peer, { groups }: Heartbeat): void {
    let waives = false;
    for (const { name } of this.local.spec.groups) {
      const report = groups[name];
      if (report?.waives) waives = true;
      if (!report?.paused) continue;
      const before = this.isReachable(peer.name) ? peer.heartbeat?.groups[name] : undefined;
      if (!before?.paused || before.waives !== report.waives) this.local.urgent = true;
    }
    peer.waivesMs = waives ? Math.min(peer.waivesMs, this.local.nowMs) : Infinity;
  }

  /**
   * Returns from when the waivers in the latest heartbeat of `name` take effect. That server first gets one interval to
   * receive the response and resume. Returns Infinity if the heartbeat may predate the last reset of the silence
   * (`anewMs`): a vote that was transferred to this server at that time may have confirmed a later heartbeat.
   */
  waivedAtMs(name: string): number {
    const peer = this.peers.get(name);
    if (!peer || this.confirmedMs(name) <= peer.anewMs) return Infinity;
    return peer.waivesMs + this.local.spec.timing.intervalMs;
  }

  /**
   * Postpones the start of each server's silence by the extra wait that this server has promised
   * (`promised_detection_time.ts`).
   */
  #applyPromisedWait(): void {
    const { lateByMs } = this.promisedDetectionTime;
    for (const peer of this.peers.values()) peer.heardMs = Math.max(peer.heardMs, peer.takenMs + lateByMs);
  }

  /**
   * Returns whether the heartbeat acknowledges something that this server has not sent yet. Such a heartbeat is
   * invalid, whichever server sent it. A lease that counted from that time would outlast every wait, so all of its
   * content is ignored. Its arrival is still acknowledged: its sender may itself have received a false time, and the
   * response shows it which servers are alive.
   */
  #checkInvalidAck(peer: Peer, { acks, incarnation: theirs, sentMs: theirMs }: Heartbeat): boolean {
    const { me, incarnation, sentMs } = this.local;
    const ack = acks[me];
    // The condition tests for a valid time, so that NaN counts as invalid too.
    if (!ack || ack.incarnation !== incarnation || ack.sentMs <= sentMs) return false;
    if (!peer.doubted) {
      this.local.log(warning({ kind: "peer-impossible", peer: peer.name, me }));
    }
    peer.candidate = { incarnation: theirs, sentMs: theirMs, taken: false };
    peer.doubted = true;
    peer.doubtedMs = this.local.nowMs;
    return true;
  }

  #recordUnverified(peer: Peer, { incarnation, sequence }: Heartbeat): void {
    const { nowMs, spec: { timing } } = this.local;
    const known = peer.knock?.incarnation === incarnation ? peer.knock : null;
    if (known && sequence <= known.sequence) return;
    const sinceMs = known && nowMs - known.latestMs < timing.leaseMs ? known.sinceMs : nowMs;
    peer.knock = { incarnation, sequence, sinceMs, latestMs: nowMs };
  }

  /**
   * Returns when the first and the latest heartbeat arrived from an unverified incarnation of `name`, which does not
   * receive this server's heartbeats. Undefined if there is none, or if it has been silent for `withinMs`.
   */
  unverifiedHeartbeats(name: string, withinMs: number): { sinceMs: number; latestMs: number } | undefined {
    const knock = this.peers.get(name)?.knock;
    return knock && this.local.nowMs - knock.latestMs < withinMs ? knock : undefined;
  }

  /**
   * Returns whether the heartbeat was created after the latest accepted one arrived, because it acknowledges something
   * that was sent since then.
   */
  #provesAlive(peer: Peer, heartbeat: Heartbeat): boolean {
    const ack = heartbeat.acks[this.local.me];
    return ack?.incarnation === this.local.incarnation && ack.sentMs > peer.takenMs;
  }

  /**
   * Records a heartbeat that arrived while this server was not processing heartbeats (`resume_check.ts`). It only shows
   * that the sender is not silent.
   */
  recordArrivalOnly(heartbeat: Heartbeat): void {
    const peer = this.peers.get(heartbeat.from);
    if (peer && !this.#checkInvalidAck(peer, heartbeat)) peer.heardMs = Math.max(peer.heardMs, this.local.nowMs);
  }

  /** Returns what to acknowledge to `name`; undefined if nothing has come from it. */
  ack(name: string): Ack | undefined {
    const peer = this.peers.get(name);
    // A replayed packet of an earlier incarnation must not displace the acknowledgement to a live server.
    const alive = peer?.heartbeat && this.local.nowMs - peer.takenMs < 2 * this.local.spec.timing.intervalMs;
    if (peer?.candidate && !alive) return peer.candidate;
    return peer?.heartbeat
      ? { incarnation: peer.heartbeat.incarnation, sentMs: peer.heartbeat.sentMs, taken: true }
      : undefined;
  }

  /** Logs the servers that have become unreachable, except those whose packets arrive but can't be used. */
  logUnreachable(unusablePacketsFrom: (name: string) => unknown): void {
    for (const peer of this.peers.values()) {
      const silentMs = this.silentMs(peer.name);
      if (
        peer.silent || silentMs < this.local.spec.timing.detectionMs || unusablePacketsFrom(peer.name) !== undefined
      ) continue;
      peer.silent = true;
      if (peer.heartbeat?.left) continue;
      this.local.log(warning({ kind: "peer-silent", peer: peer.name, forMs: Math.round(silentMs) }));
    }
  }

  /** Returns how long `name` has been silent, in milliseconds. */
  silentMs(name: string): number {
    return Math.max(0, this.local.nowMs - this.#heardMs(name));
  }

  /** Returns when the silence of `name` will have lasted for `waitMs`. */
  silentAtMs(name: string, waitMs: number): number {
    return this.#heardMs(name) + waitMs;
  }

  /**
   * A server that is no longer configured may still hold a group. Its heartbeats are ignored, so it counts as silent
   * since its removal.
   */
  #heardMs(name: string): number {
    return this.peers.get(name)?.heardMs ?? (name === this.local.me ? -Infinity : this.local.droppedMs);
  }

  /** Returns since when `name` has been in the configuration that runs here. */
  bornMs(name: string): number {
    return this.peers.get(name)?.bornMs ?? this.local.startedMs;
  }

  /** Applies a new configuration: its list of servers, and the votes that count. */
  applyConfiguration(): void {
    const { others, nowMs } = this.local;
    const { excessMs } = this.promisedDetectionTime;
    for (const [name, peer] of this.peers) {
      if (!others.includes(name)) {
        this.local.droppedMs = Math.max(this.local.droppedMs, peer.heardMs);
        this.peers.delete(name);
      } else if (peer.heartbeat) peer.heartbeat = this.voterSet.admit(peer.heartbeat) as AdmittedHeartbeat;
    }
    for (const name of others) if (!this.peers.has(name)) this.peers.set(name, newPeer(name, nowMs, excessMs));
  }

  /** Returns whether any heartbeat of `name` has been accepted since this agent started. */
  everHeard(name: string): boolean {
    return this.heartbeat(name) !== null;
  }

  /**
   * Returns whether a heartbeat of `name` was accepted within the last lease time. This is not the same as a short
   * silence: a start, a sleep of the machine or an inherited vote resets the silence, even of long-dead servers.
   */
  isReachable(name: string): boolean {
    const peer = this.peers.get(name);
    return peer !== undefined && this.local.nowMs - peer.takenMs < this.local.spec.timing.leaseMs;
  }

  /**
   * Returns whether a heartbeat of `name` arrived long after the latest heartbeat of this server that it acknowledged
   * (sent at `confirmedMs`). It then receives nothing from this server. A healthy peer lags only by one interval plus
   * any lost heartbeats.
   */
  missesOurHeartbeats(name: string, confirmedMs: number): boolean {
    const { leaseMs, intervalMs } = this.local.spec.timing;
    const takenMs = this.peers.get(name)?.takenMs ?? -Infinity;
    return this.isReachable(name) && takenMs - confirmedMs >= leaseMs - 2 * intervalMs;
  }

  /**
   * Returns whether a heartbeat of `name` was overdue at `ms`, so that the server had gone silent by then. `ms` is a
   * time on this server's clock.
   */
  overdue(name: string, ms: number): boolean {
    const takenMs = this.peers.get(name)?.takenMs ?? -Infinity;
    return ms - takenMs > this.local.spec.timing.intervalMs + ROUND_TRIP_MS;
  }

  /** Returns since when `name` has been reachable without a gap of one lease time. */
  reachableSinceMs(name: string): number {
    return this.peers.get(name)?.sinceMs ?? Infinity;
  }

  /**
   * Returns the time since the latest accepted heartbeat of `name`, in milliseconds, for display; Infinity if there was
   * none.
   */
  sinceLastHeartbeatMs(name: string): number {
    return this.local.nowMs - (this.peers.get(name)?.takenMs ?? -Infinity);
  }

  /**
   * Returns an upper bound on the age of the latest accepted heartbeat of `name`, in milliseconds. That heartbeat was
   * created after the one that it acknowledges. Its arrival time gives no bound, because a packet may have waited in
   * the network or for a stalled process. Infinity if none was accepted since this agent started or stalled.
   */
  maxHeartbeatAgeMs(name: string): number {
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
   * Returns whether `name` keeps acknowledging newer heartbeats, however late, and so receives them: the latest new
   * acknowledgement arrived at most `withinMs` ago.
   */
  keepsAcknowledging(name: string, withinMs = LOST_HEARTBEATS * this.local.spec.timing.intervalMs): boolean {
    return this.local.nowMs - (this.peers.get(name)?.advancedMs ?? -Infinity) <= withinMs;
  }

  /** Returns whether `name` is reachable, and has recently acknowledged a heartbeat of this server. */
  isMutuallyReachable(name: string): boolean {
    return this.isReachable(name) &&
      this.local.nowMs - this.confirmedMs(name) < this.local.spec.timing.leaseMs + this.extraLeaseMs(name);
  }

  /**
   * Returns how much longer than a lease this server may rely on a confirmation by `name`, because `name` waits longer
   * for silent servers. Only a tie-breaker needs this.
   */
  extraLeaseMs(name: string): number {
    const { tieBreaker, timing } = this.local.spec;
    return tieBreaker ? extraLeaseMs(this.heartbeat(name)?.detectionMs ?? 0, timing) : 0;
  }

  /** Returns when the latest invalid heartbeat of `name` arrived; -Infinity if there was none. */
  lastInvalidMs(name: string): number {
    return this.peers.get(name)?.doubtedMs ?? -Infinity;
  }

  /**
   * Returns the send time of this server's latest packet that `name` reports as received but unusable (`unusable_packets.ts`).
   */
  reportedSignMs(name: string): number {
    const sign = this.heartbeat(name)?.signs?.[this.local.me];
    // As with an acknowledgement, this can't be later than the latest heartbeat sent.
    return sign?.incarnation === this.local.incarnation && sign.sentMs <= this.local.sentMs ? sign.sentMs : -Infinity;
  }

  /** Returns whether `name` has announced its graceful shutdown and has not come back. */
  left(name: string): boolean {
    const heartbeat = this.peers.get(name)?.heartbeat;
    if (!heartbeat?.left) return false;
    // A server that shut down to restart its agent has left its groups running. It counts as having left only while its
    // restart pin, which reserves those groups for it, lasts (`freeze/agent_restarts.ts`). Afterwards it is merely silent.
    return Object.entries(heartbeat.groups).every(([group, { pins }]) =>
      !isRestart(pins?.[name] ?? NO_PIN) || isRestart(this.local.pins.of(group, name))
    );
  }

  /**
   * Returns whether the dead man's switch of `name` has reported its agent dead, and no new agent has been accepted.
   */
  died(name: string): boolean {
    const peer = this.peers.get(name);
    return !!peer?.heartbeat && peer.former.at(-1) === peer.heartbeat.incarnation;
  }

  heartbeat(name: string): AdmittedHeartbeat | null {
    return this.peers.get(name)?.heartbeat ?? null;
  }

  /**
   * Returns whether `name` itself reports a slow disk. It does so for every group, so checking one is enough. Its
   * reports of late acknowledgements are ignored, because this server measures that delay itself. If servers relied on
   * each other's reports, none would ever count as prompt again.
   */
  hasSlowDisk(name: string): boolean {
    for (const { name: group } of this.local.spec.groups) {
      const report = this.groupReport(name, group);
      if (report) return report.slow?.kind === "disk-waits" || report.slow?.kind === "disk-took";
    }
    return false;
  }

  groupReport(name: string, group: string): HeartbeatGroup | undefined {
    return this.peers.get(name)?.heartbeat?.groups[group];
  }

  /** Discounts a stall of this server that lasted `forMs` milliseconds from the silence of all peers. */
  discountStall(forMs: number): void {
    for (const peer of this.peers.values()) peer.heardMs += forMs;
  }

  /** Resets the silence of all peers. Every earlier confirmation to any of them counts as given just now. */
  resetSilence(): void {
    this.local.droppedMs = this.local.nowMs + this.promisedDetectionTime.excessMs;
    for (const peer of this.peers.values()) {
      peer.heardMs = this.local.nowMs + this.promisedDetectionTime.excessMs;
      peer.lost = true;
      peer.anewMs = this.local.nowMs;
    }
  }
}

/** Returns whether `received` is known to come from an incarnation that is over; see the top of this file. */
function isFormerIncarnation(
  { heartbeat, former }: Peer,
  { incarnation, acks }: Heartbeat,
  { me, incarnation: mine }: LocalContext,
): boolean {
  if (former.includes(incarnation)) return true;
  const ack = acks[me];
  return heartbeat !== null && ack !== undefined && ack.taken && ack.incarnation !== mine;
}
