/**
 * Tracks which part of this server's durable state has reached the disk, and how long writes take.
 *
 * ## A vote is persisted before it counts, and heartbeats do not wait for the disk
 *
 * The agent writes one snapshot of the state at a time. Changes during a write go into the next one. So there are two
 * versions of the state. This server decides by the in-memory state (`LocalContext.durable`). The persisted state (`written`)
 * would survive a power loss, and lags behind during a write. A heartbeat promises only what both contain:
 *
 * - **Vote records** are sent as persisted. If the in-memory record is ahead, the heartbeat also contains that one
 *   (`promise`), and confirms no lease: not that of the persisted holder, because a decision has already replaced it,
 *   and not that of the in-memory holder, because a power loss would erase it. Epochs never decrease. So if both
 *   versions name the same holder and epoch, so does every state in between, and whatever a power loss leaves on disk
 *   keeps the promise.
 * - **Votes** count if both versions have them. Vote transfers are sent as persisted.
 * - **Everything else** is sent at once, because it is not a promise to remember anything: what runs here (`idle`,
 *   `status`), what was received (`acks`), operators' requests, and eligibility. A group that is down stays down for
 *   its epoch even after a power loss, because nothing starts again without a later epoch.
 *
 * The state that an agent reads at its start counts as persisted, because the reader first makes sure that it is
 * (`core/agent/state/state_file.ts`).
 *
 * A server requests votes only once its claim is persisted, and wins nothing before that. So after a restart it knows
 * every epoch under which it may have run a group. A graceful exit also waits for the disk, for at most one lease time.
 *
 * ## A slow disk is a property of its server, not of its votes
 *
 * A slow disk delays the granting of a vote and nothing else. An active server keeps its lease on the basis of what is
 * already persisted. A claim (a request for votes) waits for a vote that is being persisted (`claims.ts`). If that is
 * the one missing vote, a tie-breaker replaces it (`tie_breaker.ts`).
 *
 * A server reports a disk that takes longer than {@linkcode slowWriteMs}. Placement then chooses that server only if no
 * other one is equally suitable. If the disk takes longer than a lease, placement chooses it only if no other server
 * could run the group at all (`placement.ts`). The server keeps testing its disk, so the report ends when the disk
 * recovers. A disk that stays hung costs the server its groups (`recovery/hung_disk.ts`).
 *
 * @module
 */
import type { DataRecord } from "../replicas/data_record.ts";
import { copyOf } from "../copy.ts";
import { type GroupPins, NO_PINS } from "../freeze/pin.ts";
import type { DurableState, DurableVoteTransfer, Write } from "./durable.ts";
import { emptyDurableState } from "./durable.ts";
import type { LocalContext } from "../local_context.ts";
import { info, warning } from "../reasons.ts";
import type { Condition } from "../reasons/why.ts";
import { type HungDiskState, newHungDisk } from "../recovery/hung_disk_state.ts";
import { emptyVoteRecord, type VoteRecord } from "./vote_record.ts";
import type { Timing } from "../timing.ts";

/**
 * How long a heartbeat is held back for a write, in milliseconds. A healthy disk is done by then, so one heartbeat can
 * report everything. A longer time delays heartbeats when the disk is slow; a shorter one causes more heartbeats.
 */
const HEARTBEAT_HOLD_MS = 20;

/** The interval between two test writes, in detection times. They show how long the disk takes before that matters. */
const PROBE_DETECTION_TIMES = 10;

/**
 * Returns the write time above which a disk counts as slow, so that placement prefers another server, in milliseconds.
 * A claim takes two writes, one here and one at the voter. With a lower limit, ordinary hiccups of a disk would move
 * groups. With a higher one, a failover to this server could take longer.
 */
export function slowWriteMs({ leaseMs }: Pick<Timing, "leaseMs">): number {
  return leaseMs / 4;
}

/** The content of the disk, and how long the writes took. */
export interface StateDiskState {
  /** The state that would survive a power loss. */
  written: DurableState;
  /** The write that is in flight. */
  writing: (Write & { sinceMs: number }) | null;
  /** The number of writes so far. */
  number: number;
  /** How long the latest write took, in milliseconds; null before the first. */
  tookMs: number | null;
  /** When the latest write ended. */
  endedMs: number;
  /** True if it has been logged that the disk is slow. */
  toldSlow: boolean;
  /** True if a write took as long as a lease lasts, and none has been prompt since. */
  hung: boolean;
  /** The consequences of a hang for the groups. */
  groups: HungDiskState;
}

/**
 * Returns the state at the agent's start. It copies the durable state as it was read, so it must run before anything
 * changes that state.
 */
export function newStateDisk({ remembers, durable, nowMs }: LocalContext): StateDiskState {
  return {
    written: remembers ? copyOf(durable) : emptyDurableState(),
    writing: null,
    number: 0,
    tookMs: null,
    endedMs: nowMs,
    toldSlow: false,
    hung: false,
    groups: newHungDisk(),
  };
}

/** The disk that holds this server's durable state. */
export class StateDisk {
  constructor(private readonly state: StateDiskState, private readonly local: LocalContext) {}

  /** The state that would survive a power loss. */
  get written(): DurableState {
    return this.state.written;
  }

  /** Returns the vote record of a group that would survive a power loss. */
  voteRecord(group: string): VoteRecord {
    return this.state.written.voteRecords[group] ?? emptyVoteRecord();
  }

  /**
   * Returns the pins of a group, which reserve it for a server (`freeze/pins.ts`), as they would survive a power loss.
   */
  pins(group: string): GroupPins {
    return this.state.written.pins[group] ?? NO_PINS;
  }

  /** Returns the group's persisted list of current replicas; undefined if there is none. */
  data(group: string): DataRecord | undefined {
    return this.state.written.data[group];
  }

  /** Returns those of the in-memory votes `mine` that the persisted state has too. */
  votes(mine: readonly string[]): string[] {
    const { given, held } = this.state.written.voteTransfer;
    return mine.filter((vote) => vote === this.local.me ? given === null : held[vote] !== undefined);
  }

  /** The vote transfers that would survive a power loss. */
  get voteTransfer(): DurableVoteTransfer {
    return this.state.written.voteTransfer;
  }

  /** True if every decision is on the disk. */
  get isFlushed(): boolean {
    return this.state.writing === null && !this.local.dirty;
  }

  /** How long the latest write took, in milliseconds; null before the first. */
  get lastMs(): number | null {
    return this.state.tookMs;
  }

  /** How long the write that is in flight has taken so far, in milliseconds; null if there is none. */
  get waitingMs(): number | null {
    return this.state.writing === null ? null : this.local.nowMs - this.state.writing.sinceMs;
  }

  /** True if a write has just begun. The heartbeat is then held back briefly, so that it can report the result. */
  get holdsHeartbeat(): boolean {
    return this.state.writing !== null && this.local.nowMs < this.state.writing.sinceMs + HEARTBEAT_HOLD_MS;
  }

  /** Why placement should prefer another server; undefined if this disk is not slow. */
  get slow(): Condition | undefined {
    const waitingMs = this.waitingMs ?? 0;
    const takesMs = this.#writeTimeMs;
    if (takesMs <= slowWriteMs(this.local.spec.timing)) return undefined;
    return waitingMs === takesMs
      ? { kind: "disk-waits", forMs: Math.round(takesMs) }
      : { kind: "disk-took", tookMs: Math.round(takesMs) };
  }

  /**
   * True if the disk is so slow that even a server with recorded errors is better: a write took as long as a lease, and
   * none has been prompt since. Without this hysteresis, a server whose disk is about that slow would alternately claim
   * and withdraw.
   */
  get hangs(): true | undefined {
    return this.state.hung || this.#writeTimeMs >= this.local.spec.timing.leaseMs ? true : undefined;
  }

  get #writeTimeMs(): number {
    return Math.max(this.state.tookMs ?? 0, this.waitingMs ?? 0);
  }

  /**
   * Returns the next write, or undefined if there is nothing to write or a write is in flight. A server that has `left`
   * (is about to exit) makes no more test writes, because they would delay its last heartbeat.
   */
  nextWrite(left: boolean): Write | undefined {
    const isProbeDue = !left && this.local.nowMs >= this.#nextProbeMs;
    if (this.state.writing !== null || !(this.local.dirty || isProbeDue)) return undefined;
    this.local.clearDirty();
    this.state.writing = { number: ++this.state.number, state: copyOf(this.local.durable), sinceMs: this.local.nowMs };
    return this.state.writing;
  }

  /** Makes sure that a write is in flight, so that a hang shows. */
  test(): void {
    if (this.state.writing === null) this.local.markDirty();
  }

  /** Notes that a write has ended. */
  finishWrite(number: number): void {
    if (this.state.writing?.number !== number) return;
    this.state.written = this.state.writing.state;
    this.state.tookMs = this.local.nowMs - this.state.writing.sinceMs;
    if (this.state.tookMs >= this.local.spec.timing.leaseMs) this.state.hung = true;
    else if (this.state.tookMs <= slowWriteMs(this.local.spec.timing)) this.state.hung = false;
    this.state.writing = null;
    this.state.endedMs = this.local.nowMs;
    // The next heartbeat can report what was waiting for the disk.
    this.local.urgent = true;
  }

  /** Logs when the disk has become slow, or healthy again. */
  logSlowness(): void {
    const { slow } = this;
    if ((slow !== undefined) === this.state.toldSlow) return;
    this.state.toldSlow = slow !== undefined;
    const { me, spec: { timing } } = this.local;
    if (slow === undefined) {
      this.local.log(info({ kind: "disk-well", me, tookMs: Math.round(this.state.tookMs ?? 0) }));
    } else {
      this.local.log(warning({ kind: "disk-slow", me, is: slow, limitMs: Math.round(slowWriteMs(timing)) }));
    }
  }

  /** When the engine must check the disk again, if nothing is written before then. */
  get wakeMs(): number {
    if (this.state.writing === null) return this.#nextProbeMs;
    const { sinceMs } = this.state.writing;
    if (this.holdsHeartbeat) return sinceMs + HEARTBEAT_HOLD_MS;
    const { timing } = this.local.spec;
    return sinceMs + (this.slow === undefined ? slowWriteMs(timing) + 1 : timing.leaseMs);
  }

  /** When the next test write is due. A disk that was slow is tested again soon. */
  get #nextProbeMs(): number {
    const { timing } = this.local.spec;
    const slow = (this.state.tookMs ?? 0) > slowWriteMs(timing);
    return this.state.endedMs + (slow ? timing.leaseMs : PROBE_DETECTION_TIMES * timing.detectionMs);
  }
}
