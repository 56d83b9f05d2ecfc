/**
 * The context that all components of one engine share: the server's name, the time, its durable state, and the output
 * of the current step.
 *
 * @module
 */
import { DataRecords } from "./replicas/data_records.ts";
import type { Obstacle } from "./protocol/obstacle.ts";
import type { DurableState } from "./votes/durable.ts";
import type { Command } from "./events.ts";
import { Pins } from "./freeze/pins.ts";
import type { Reason } from "./reasons.ts";
import type { Why } from "./reasons/why.ts";
import type { ClusterSpec } from "./spec.ts";

/** The shared data that is not persisted. */
export interface LocalContextState {
  me: string;
  incarnation: string;
  /** True if the agent has read its durable state at its start. False at a first start, or after a disk loss. */
  remembers: boolean;
  /** True if Baton only reports shutdowns, reboots and fencing instead of executing them (`baton run --no-power`). */
  noPower: boolean;
  /** The machine's boot ID; null if the system has none. */
  boot: string | null;
  startedMs: number;
  nowMs: number;
  /** The latest time at which this server may have confirmed the lease of a server that is no longer configured. */
  droppedMs: number;
  /** When this server created its latest heartbeat. No peer can have acknowledged anything later. */
  sentMs: number;
  /** The seed of the random delays between claims. */
  seed: number;
  /** True if the durable state has changed since the latest write began. */
  dirty: boolean;
  /** True if this step should send a heartbeat at once, instead of waiting for the interval. */
  urgent: boolean;
  /** The agent's findings that would keep this server from taking over a group. Absent before its first report. */
  obstacles?: readonly Obstacle[];
  /** Why the request of this step was refused. */
  refused: Why | undefined;
  commands: Command[];
  reasons: Reason[];
}

/** Returns the shared data of an engine that starts now. */
export function newLocalContext(
  start: Pick<LocalContextState, "me" | "incarnation" | "remembers" | "seed" | "nowMs"> & {
    noPower?: boolean;
    boot?: string;
  },
): LocalContextState {
  return {
    me: start.me,
    incarnation: start.incarnation,
    remembers: start.remembers,
    noPower: start.noPower ?? false,
    boot: start.boot ?? null,
    startedMs: start.nowMs,
    droppedMs: start.nowMs,
    nowMs: start.nowMs,
    sentMs: -Infinity,
    seed: start.seed >>> 0,
    dirty: false,
    urgent: false,
    refused: undefined,
    commands: [],
    reasons: [],
  };
}

/** Access to the shared context of one engine. */
export class LocalContext {
  /** The other servers. */
  readonly others: readonly string[];
  /** The known pins: the records of which groups are frozen (in maintenance mode) on which server. */
  readonly pins: Pins;
  /** The known data records: the lists of each mirrored group's current replicas. */
  readonly data: DataRecords;

  constructor(
    readonly spec: ClusterSpec,
    private readonly state: LocalContextState,
    /**
     * The state that is persisted, including changes that are not on the disk yet. Only `voter.ts` changes vote
     * records.
     */
    readonly durable: DurableState,
  ) {
    this.pins = new Pins(this);
    this.data = new DataRecords(this);
    this.others = spec.servers.filter((server) => server !== state.me);
  }

  get me(): string {
    return this.state.me;
  }

  get incarnation(): string {
    return this.state.incarnation;
  }

  get remembers(): boolean {
    return this.state.remembers;
  }

  get noPower(): boolean {
    return this.state.noPower;
  }

  /** The machine's boot ID; undefined if the system has none. */
  get boot(): string | undefined {
    return this.state.boot ?? undefined;
  }

  get obstacles(): readonly Obstacle[] | undefined {
    return this.state.obstacles;
  }

  get startedMs(): number {
    return this.state.startedMs;
  }

  get nowMs(): number {
    return this.state.nowMs;
  }

  get droppedMs(): number {
    return this.state.droppedMs;
  }

  set droppedMs(ms: number) {
    this.state.droppedMs = ms;
  }

  get sentMs(): number {
    return this.state.sentMs;
  }

  get dirty(): boolean {
    return this.state.dirty;
  }

  set urgent(urgent: boolean) {
    this.state.urgent = urgent;
  }

  get refused(): Why | undefined {
    return this.state.refused;
  }

  set refused(refused: Why | undefined) {
    this.state.refused = refused;
  }

  /** The number of votes that make a majority. A tie-breaker or a witness counts as one more voter. */
  get majority(): number {
    return Math.floor(this.totalVotes / 2) + 1;
  }

  get totalVotes(): number {
    return this.spec.servers.length + (this.spec.tieBreaker || this.spec.witness ? 1 : 0);
  }

  log(reason: Reason): void {
    this.state.reasons.push(reason);
  }

  issueCommand(command: Command): void {
    this.state.commands.push(command);
  }

  /** Notes that the write that begins now contains all changes so far. */
  clearDirty(): void {
    this.state.dirty = false;
  }

  /** Marks the durable state as changed. The change is persisted before any promise that depends on it is sent. */
  markDirty(): void {
    this.state.dirty = true;
  }

  /** Returns a number in [0, 1), the same for the same seed (mulberry32). */
  random(): number {
    this.state.seed = (this.state.seed + 0x6d2b79f5) >>> 0;
    let t = this.state.seed;
    t = Math.imul(t ^ (t >>> 15), t | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
  }
}
