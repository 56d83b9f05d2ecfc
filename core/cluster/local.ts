/**
 * The data that all parts of the engine on one server share: its name, the time, its durable memory, and the output of
 * the current step.
 *
 * @module
 */
import { DataRecords } from "./copies/data_records.ts";
import type { Obstacle } from "./protocol/obstacle.ts";
import type { DurableState } from "./votes/durable.ts";
import type { Command } from "./events.ts";
import { Pins } from "./freeze/pins.ts";
import type { Reason } from "./reasons.ts";
import type { Why } from "./reasons/why.ts";
import type { ClusterSpec } from "./spec.ts";

/** The shared data that changes, or belongs to this one life. */
export interface LocalState {
  me: string;
  incarnation: string;
  /** False without a durable memory: at a first start, or after a lost disk. */
  remembers: boolean;
  /** True if Baton only reports what would end a machine, this one or another (`baton run --no-power`). */
  noPower: boolean;
  /** This boot of the machine; null if the system can't tell boots apart. */
  boot: string | null;
  startedMs: number;
  nowMs: number;
  /** When a server that the file does not have may last have been confirmed. */
  droppedMs: number;
  /** When this server made its latest heartbeat. Nobody can have acknowledged anything later. */
  sentMs: number;
  /** The seed of the random pauses between claims. */
  seed: number;
  /** True if the durable memory has changed since the latest write began. */
  dirty: boolean;
  /** True if the others should hear of this step at once, not with the next heartbeat. */
  urgent: boolean;
  /** The obstacles that the agent has found on this server. Left out: it has not reported yet. */
  obstacles?: readonly Obstacle[];
  /** Why the request of this step was refused. */
  refused: Why | undefined;
  commands: Command[];
  reasons: Reason[];
}

/** Returns the shared data of an engine that starts now. */
export function newLocal(
  start: Pick<LocalState, "me" | "incarnation" | "remembers" | "seed" | "nowMs"> & { noPower?: boolean; boot?: string },
): LocalState {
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

/** The shared data of one engine. */
export class Local {
  /** The other servers. */
  readonly others: readonly string[];
  /** The frozen groups that this server knows. */
  readonly pins: Pins;
  /** The data records that this server knows. */
  readonly data: DataRecords;

  constructor(
    readonly spec: ClusterSpec,
    private readonly state: LocalState,
    /** The memory by which this server decides. Only `voter.ts` changes vote records. */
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

  /** This boot of the machine; undefined if the system can't tell boots apart. */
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

  say(reason: Reason): void {
    this.state.reasons.push(reason);
  }

  order(command: Command): void {
    this.state.commands.push(command);
  }

  /** Notes that the write that begins now contains all changes so far. */
  saved(): void {
    this.state.dirty = false;
  }

  /** Notes that the durable memory has changed. It is written before it promises anything to anybody. */
  remember(): void {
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
