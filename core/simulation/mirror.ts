/**
 * Simulates the mirror disk of one group on two servers, as DRBD replicates it. A service writes on the primary all the
 * time. The model tracks which writes were acknowledged, and checks at each promotion that none of them is missing.
 *
 * - A write is acknowledged when all connected replicas have it. If a replica is lost, the primary notices nothing at
 *   first, and its writes block. Then it holds them back (`held`) until the engine allows it to continue alone.
 * - Each replica has a generation, which changes whenever its server continues alone. When the replicas reconnect, the
 *   generations determine the direction of the resync.
 *
 * @module
 */
import type { Replica, ReplicaState } from "../cluster/replicas/replica.ts";
import type { Random } from "./random.ts";
import type { Server, WorldView } from "./world_view.ts";
import { Violation } from "./trace.ts";

const OUTDATED_MESSAGE = "it needs access to data that is up to date";

/** The mirrored data of one group. */
export class Mirror {
  /** True if the replication link is cut. It is separate from the heartbeat network. */
  cut = false;
  readonly #disks = new Map<string, MirroredDisk>();
  readonly #random: Random;
  #acknowledged: number[] = [];
  #writeCount = 0;
  /** The latest write that an operator may have agreed to lose. */
  #lastDiscardableWrite = 0;
  #generationCount = 1;
  #holdCount = 0;
  #volumeCount = 0;
  #connected = true;
  #primary: string | null = null;
  /** A self-fenced server that is still primary, and from which the new active server has disconnected. */
  #deposed: string | null = null;
  #promotion: Promotion | null = null;
  /** When the pending connect or disconnect takes effect; null if there is none. */
  #linkChangeMs: number | null = null;
  /** The end and the direction of the running resync; null if there is none. */
  #resync: { untilMs: number; from: string; to: string } | null = null;
  /** The server whose writes an operator has discarded. */
  #discardedServer: string | null = null;

  constructor(
    private readonly world: WorldView,
    private readonly group: string,
    /** The resource that is active where the data is used. */
    readonly resource: string,
    private readonly servers: readonly [string, string],
  ) {
    this.#random = world.streams(`mirror ${group}`);
    for (const server of servers) this.#disks.set(server, this.#newDisk("up-to-date", 1));
    this.#stepLater();
  }

  /**
   * Reports the state of its replica to the engine of `machine`. A newer poll supersedes one that is still in flight.
   */
  poll(machine: Server): void {
    const disk = this.#disk(machine.name);
    if (!disk || !machine.engine) return;
    const pollId = ++disk.polls;
    const { runId } = machine;
    const replica = this.#replicaView(machine.name, disk);
    // A real failure ends the connection before the poll, which therefore can't see whether the peer is primary now.
    if (replica.state === "diskless" && disk.wasIdle) replica.failedIdle = true;
    const isUnused = this.#primary === null && this.#deposed === null;
    disk.wasIdle = isUnused && replica.state === "up-to-date" && replica.together.length > 0;
    machine.after(this.#random.between(...POLL_LATENCY_MS), () => {
      if (runId !== machine.runId || pollId !== disk.polls) return;
      const before = disk.lastReported;
      disk.lastReported = { runId, state: replica.state };
      if (!machine.deliver({ type: "copy", group: this.group, copy: replica }) || replica.state !== "diskless") return;
      if (before?.runId === runId && before.state === "up-to-date") disk.noticed = runId;
    });
  }

  /** Promotes `machine` to primary. Calls `done` when that has finished, or returns why it can't begin. */
  promote(machine: Server, discards: readonly string[], done: PromotionCallback): string | undefined {
    this.#demote();
    const disk = this.#disk(machine.name);
    if (!disk || disk.state === "diskless") return "there is no copy here";
    if (discards.length > 0) {
      // The writes that this replica lacked at the operator's decision are lost, even if the promotion fails.
      const has = new Set(disk.writes);
      this.#acknowledged = this.#acknowledged.filter((write) => has.has(write) || write > this.#lastDiscardableWrite);
      // Replicas in sync stay connected. Otherwise the other one is overwritten when they reconnect.
      if (!this.#connected || !this.#equal(...this.servers) || disk.state !== "up-to-date") {
        this.#discardedServer = discards[0]!;
        disk.state = "up-to-date";
        this.#disconnect();
      }
      this.#pollAll();
    }
    if (disk.state !== "up-to-date") return OUTDATED_MESSAGE;
    // A promotion cancels a pending request to discard this replica (`cutOff` in plugins/mirror-disk/promote.ts).
    if (this.#discardedServer === machine.name && !this.#connected) this.#discardedServer = null;
    // A resource that is activated again was down in between.
    if (this.#primary === machine.name) {
      this.#primary = null;
      disk.held = null;
      disk.waiting = [];
    }
    const [other] = this.servers.filter((server) => server !== machine.name) as [string];
    if (this.#primary === other) this.#disconnect();
    if ([this.#primary, this.#promotion?.server].includes(other) && !this.#machine(other)?.canAct(this.group)) {
      this.#deposed = other;
      this.#primary = null;
    }
    this.#promotion = { server: machine.name, done };
    if (this.#connected) this.#completePromotion();
    else this.#hold(machine.name);
    return undefined;
  }

  /** Resumes writes without the lost replica. `held` identifies the hold that this ends. */
  resume(machine: Server, held: number): void {
    const disk = this.#disk(machine.name);
    if (!disk || disk.held !== held) return;
    disk.held = null;
    this.#newGeneration(disk);
    this.#acknowledge(disk);
    if (this.#promotion?.server === machine.name) this.#completePromotion();
    this.poll(machine);
  }

  /** Marks the replica of `machine` as outdated. */
  outdate(machine: Server): void {
    const disk = this.#disk(machine.name);
    if (disk?.state === "up-to-date" && !this.#connected) disk.state = "outdated";
    this.poll(machine);
  }

  /** Records that an operator accepts losing the writes that only one replica has now. */
  giveUp(): void {
    this.#lastDiscardableWrite = this.#writeCount;
  }

  /** Ends all faults. */
  heal(): void {
    this.cut = false;
    for (const server of this.servers) this.fail(server, false);
  }

  /** Fails the disk of a server, or brings it back with its earlier data. */
  fail(server: string, failed: boolean): void {
    const disk = this.#disk(server);
    if (!disk || (disk.state === "diskless") === failed) return;
    if (failed) disk.wasInconsistent = disk.state === "inconsistent";
    disk.state = failed ? "diskless" : disk.wasInconsistent ? "inconsistent" : "up-to-date";
    Object.assign(disk, { noticed: null, remembered: false, resynced: false, hasFailed: failed || disk.hasFailed });
    if (this.#resync?.from === server || this.#resync?.to === server) this.#resync = null;
    // It finds out what it has missed when the replicas reconnect.
    if (!failed) this.#disconnect();
    if (failed) {
      this.world.after(this.#random.between(...DROP_MS), () => {
        if (disk.state === "diskless") this.#disconnect();
      });
    }
    this.#pollAll();
  }

  /** Replaces the disk of a server with a blank one, unless it is in use or is the only usable disk. */
  replace(server: string): void {
    const disk = this.#disk(server);
    if (!disk || [this.#primary, this.#deposed, this.#promotion?.server].includes(server)) return;
    if (this.servers.every((other) => other === server || this.#isBad(other))) return;
    const other = this.servers.find((one) => one !== server)!;
    const durable = this.#machine(other)?.disk;
    if (durable?.lacking[this.group] && durable.data[this.group]?.current[server] === undefined) {
      this.#disk(other)!.writesOnLostVolume.push(
        ...new Set(disk.writes).difference(new Set(this.#disk(other)!.writes)),
      );
    }
    this.#disconnect();
    Object.assign(disk, this.#newDisk("inconsistent", 0));
    this.#pollAll();
  }

  /**
   * Returns whether a replica is missing or blank, or lacks writes after a disk failure that its server has forgotten.
   */
  #isBad(server: string): boolean {
    const { state, generation, hasFailed } = this.#disk(server)!;
    const hasForgottenFailure = this.#machine(server)?.disk?.lacking[this.group] === undefined;
    return state === "diskless" || generation === 0 ||
      (hasFailed && hasForgottenFailure && this.#missingWrites(server) > 0);
  }

  /** True if the service waits for the engine before it can write. */
  get waits(): boolean {
    return this.#primary !== null && this.#disk(this.#primary)!.held !== null;
  }

  /** Returns the servers in the order in which an operator would choose their replicas, best first. */
  best(): readonly string[] {
    const penalty = (server: string) =>
      this.#missingWrites(server) + (this.#disk(server)!.state === "inconsistent" ? 1 : 0);
    return this.servers.toSorted((a, b) => penalty(a) - penalty(b));
  }

  /** Returns how many acknowledged writes the replica of `server` lacks. */
  #missingWrites(server: string): number {
    const has = new Set(this.#disk(server)!.writes);
    return this.#acknowledged.filter((write) => !has.has(write)).length;
  }

  #newDisk(state: ReplicaState, generation: number): MirroredDisk {
    return newDisk(`volume ${++this.#volumeCount}`, state, generation);
  }

  #disk(server: string): MirroredDisk | undefined {
    return this.#disks.get(server);
  }

  #machine(server: string): Server | undefined {
    return this.world.machines.find(({ name }) => name === server);
  }

  #replicaView(server: string, { volume, state, held, resynced }: MirroredDisk): Replica {
    const together = this.#connected
      ? this.servers.filter((other) => other !== server && this.#disk(other)?.state === "up-to-date")
      : [];
    const isResynced = resynced && state === "up-to-date" && together.some((other) => other !== this.#primary);
    return { volume, state, together, ...(isResynced ? { resynced } : {}), ...(held === null ? {} : { held }) };
  }

  #pollAll(): void {
    for (const server of this.servers) {
      const machine = this.#machine(server);
      if (machine) this.poll(machine);
    }
  }

  /** Returns whether the two replicas can reach each other now. */
  #isLinkUp(): boolean {
    return !this.cut && this.#deposed === null && this.servers.every((server) => {
      const machine = this.#machine(server);
      return machine?.powered && !machine.asleep;
    });
  }

  #stepLater(): void {
    this.world.after(STEP_MS, () => {
      this.#step();
      this.#stepLater();
    });
  }

  #step(): void {
    this.#demote();
    // Excuse the writes whose loss no server could detect any more (`writesOnLostVolume`).
    for (const [server, { writesOnLostVolume }] of this.#disks) {
      const durable = writesOnLostVolume.length > 0 ? this.#machine(server)?.disk : undefined;
      if (!durable?.forgot[this.group] || durable.lacking[this.group]) continue;
      this.#acknowledged = [...new Set(this.#acknowledged).difference(new Set(writesOnLostVolume.splice(0)))];
    }
    this.#watchLink();
    if (this.#resync && this.world.nowMs >= this.#resync.untilMs) this.#finishResync(this.#resync);
    if (this.#primary !== null) this.#write(this.#primary);
  }

  /** Demotes each server whose resource has stopped, in whatever way. Its pending writes are never acknowledged. */
  #demote(): void {
    for (const server of [this.#primary, this.#deposed, this.#promotion?.server]) {
      if (server === undefined || server === null || this.#machine(server)?.isResourceUp(this.group, this.resource)) {
        continue;
      }
      const disk = this.#disk(server)!;
      disk.held = null;
      disk.waiting = [];
      if (this.#primary === server) this.#primary = null;
      if (this.#deposed === server) this.#deposed = null;
      if (this.#promotion?.server === server) this.#promotion = null;
      this.#pollAll();
    }
  }

  #watchLink(): void {
    const { nowMs } = this.world;
    const haveBothDisks = this.servers.every((server) => this.#disk(server)?.state !== "diskless");
    // A connection outlives the failure of a disk by a moment.
    if ((this.#isLinkUp() && (this.#connected || haveBothDisks)) === this.#connected) this.#linkChangeMs = null;
    else if (this.#linkChangeMs === null) {
      this.#linkChangeMs = nowMs + this.#random.between(...(this.#connected ? NOTICE_MS : RECONNECT_MS));
    } else if (nowMs >= this.#linkChangeMs) {
      this.#linkChangeMs = null;
      if (this.#connected) this.#disconnect();
      else this.#reconnect();
    }
  }

  #disconnect(): void {
    if (!this.#connected) return;
    this.#connected = false;
    this.#resync = null;
    if (this.#primary !== null) this.#hold(this.#primary);
    this.#pollAll();
  }

  /** Acknowledges no write on `server` until the engine allows it to continue. */
  #hold(server: string): void {
    const disk = this.#disk(server)!;
    disk.held = ++this.#holdCount;
    const machine = this.#machine(server);
    if (machine) this.poll(machine);
  }

  /** Reconnects the replicas, and starts a resync if they differ. */
  #reconnect(): void {
    const [a, b] = this.servers;
    // Both may have writes of their own. If none of one side's were acknowledged, an operator discards that side.
    const source = this.#source(a, b) ?? this.servers.find((server) => this.#missingWrites(server) === 0);
    if (source === undefined) throw new Violation(`${this.group} has two histories of its data`);
    const to = source === a ? b : a;
    // Nothing is copied over data that is in use.
    if (this.#primary === to && !this.#equal(a, b)) return;
    this.#connected = true;
    // Connecting clears the outdated mark of a replica, unless it is the target of a resync.
    if (this.#disk(source)!.state === "outdated") this.#disk(source)!.state = "up-to-date";
    if (!this.#equal(a, b)) {
      this.#disk(to)!.state = "inconsistent";
      this.#resync = { untilMs: this.world.nowMs + this.#random.between(...RESYNC_MS), from: source, to };
    } else if (this.servers.some((server) => this.#disk(server)!.state === "up-to-date")) {
      // There is nothing left to discard.
      this.#discardedServer = null;
      for (const server of this.servers) this.#disk(server)!.state = "up-to-date";
    }
    for (const server of this.servers) {
      const disk = this.#disk(server)!;
      if (disk.held === null) continue;
      disk.held = null;
      this.#acknowledge(disk);
      if (this.#promotion?.server === server) this.#completePromotion();
    }
    this.#pollAll();
  }

  #equal(a: string, b: string): boolean {
    return haveSameData(this.#disk(a)!, this.#disk(b)!);
  }

  /** Returns the source of the resync; null if each replica has writes of its own. */
  #source(a: string, b: string): string | null {
    if (this.#discardedServer !== null) return this.#discardedServer === a ? b : a;
    const later = newerOf(this.#disk(a)!, this.#disk(b)!, this.#disk(this.#primary ?? ""));
    return later && (later === this.#disk(a) ? a : b);
  }

  #finishResync({ from, to }: { from: string; to: string }): void {
    const { writes, generation, former } = this.#disk(from)!;
    Object.assign(this.#disk(to)!, { writes: [...writes], generation, former: [...former], state: "up-to-date" });
    this.#disk(to)!.resynced = true;
    this.#resync = null;
    if (this.#discardedServer === to) this.#discardedServer = null;
    this.#pollAll();
  }

  #write(server: string): void {
    const machine = this.#machine(server);
    const disk = this.#disk(server)!;
    if (!machine?.powered || machine.asleep || disk.held !== null || !machine.canAct(this.group)) return;
    const other = this.servers.find((one) => one !== server)!;
    // A write that no disk can store fails.
    const isStoredByPeer = this.#connected && this.#isLinkUp() && this.#disk(other)!.state === "up-to-date";
    if (disk.state === "diskless" && !isStoredByPeer) return;
    // The lost connection was not noticed yet: one write waits, and the service with it.
    if (this.#connected && !this.#isLinkUp() && disk.waiting.length > 0) return;
    const write = ++this.#writeCount;
    if (disk.state !== "diskless") disk.writes.push(write);
    disk.waiting.push(write);
    if (this.#connected && !this.#isLinkUp()) return;
    const withDisk = this.servers.filter((one) => this.#disk(one)!.state !== "diskless");
    if (this.#connected) {
      for (const other of withDisk) if (other !== server) this.#disk(other)!.writes.push(...disk.waiting);
    }
    // After a disk failure, a write counts as acknowledged only once the disk's server has persisted the failure.
    const failed = this.servers.find((one) => !withDisk.includes(one));
    if (failed !== undefined && this.#connected) {
      this.#newGeneration(this.#disk(withDisk[0]!)!, this.#disk(failed)!.generation);
    }
    if (failed === undefined || !this.#connected || this.#isRemembered(failed)) this.#acknowledge(disk);
    else disk.waiting = [];
  }

  /** Returns whether the agent on `server` has noticed the failure of its mirror disk, and has persisted that. */
  #isRemembered(server: string): boolean {
    const disk = this.#disk(server)!;
    const machine = this.#machine(server);
    disk.remembered ||= disk.noticed !== null && disk.noticed === machine?.runId && !machine.isWriting;
    return disk.remembered;
  }

  /**
   * Begins a new generation, because the other replica lacks writes. Does nothing unless the disk's present generation
   * is `expected`.
   */
  #newGeneration(disk: MirroredDisk, expected = disk.generation): void {
    if (disk.generation !== expected) return;
    disk.former.push(disk.generation);
    disk.generation = ++this.#generationCount;
  }

  #acknowledge(disk: MirroredDisk): void {
    for (const write of disk.waiting) this.#acknowledged.push(write);
    disk.waiting = [];
  }

  /** Completes a promotion that is no longer blocked. Its replica may have failed or been replaced meanwhile. */
  #completePromotion(): void {
    const promotion = this.#promotion;
    if (!promotion) return;
    const { server, done } = promotion;
    this.#promotion = null;
    if (this.#disk(server)!.state !== "up-to-date") return done(OUTDATED_MESSAGE);
    // A split brain loses the writes of one side. If it is tolerated, the world has recorded it already.
    if (this.world.tolerated?.length && this.#primary !== null && this.#primary !== server) {
      const has = new Set(this.#disk(server)!.writes);
      this.#acknowledged = this.#acknowledged.filter((write) => has.has(write));
    }
    this.#primary = server;
    this.#disk(server)!.wasIdle = false;
    const missing = this.#missingWrites(server);
    if (missing > 0) throw new Violation(`${server} carries ${this.group} without ${missing} confirmed writes`);
    done();
  }
}

// The disk under one replica, and the comparison of two such disks.

/** The replica on one server. It survives a crash of the server. */
interface MirroredDisk {
  volume: string;
  state: ReplicaState;
  /** All writes, in their order. */
  writes: number[];
  generation: number;
  former: number[];
  /** The ID of the current hold on its writes; null if writes are not held. */
  held: number | null;
  /** Writes that exist only here and are not acknowledged yet. */
  waiting: number[];
  polls: number;
  /** The state that was last reported to the engine, and the agent run that received it. */
  lastReported: { runId: number; state: ReplicaState } | null;
  /** The agent run that has noticed the failure of this disk; null if none has. */
  noticed: number | null;
  /** True once the server has persisted that this disk failed. */
  remembered: boolean;
  /** True if a resync has overwritten it since it last failed. */
  resynced: boolean;
  /** True if the latest poll saw both replicas in sync and unused, and its server has not been primary since. */
  wasIdle: boolean;
  /** True if it has failed at any time. */
  hasFailed: boolean;
  /**
   * True if it was the target of a resync when it last failed. DRBD records that on the disk before the resync begins.
   */
  wasInconsistent: boolean;
  /**
   * Writes that this disk missed while it had failed, and that were stored only on the other server's volume, which has
   * since been replaced. No data record (the voters' list of current replicas) listed that volume. So only this
   * server's note of its disk failure shows that writes are missing. If it loses that note too, nothing could reveal
   * the loss, and the writes no longer count as acknowledged.
   */
  writesOnLostVolume: number[];
}

/** Returns a disk without data, on a new volume. */
function newDisk(volume: string, state: ReplicaState, generation: number): MirroredDisk {
  return {
    volume,
    state,
    writes: [],
    generation,
    former: [],
    held: null,
    waiting: [],
    polls: 0,
    lastReported: null,
    noticed: null,
    remembered: false,
    resynced: false,
    wasIdle: false,
    hasFailed: false,
    wasInconsistent: false,
    writesOnLostVolume: [],
  };
}

/** Returns whether nothing has to be copied between two disks. */
function haveSameData(one: MirroredDisk, other: MirroredDisk): boolean {
  return one.generation === other.generation && one.writes.length === other.writes.length &&
    one.writes.at(-1) === other.writes.at(-1) &&
    one.state !== "inconsistent" && other.state !== "inconsistent";
}

/** Returns the disk that DRBD considers newer; null if each has writes of its own. */
function newerOf(one: MirroredDisk, other: MirroredDisk, inUse: MirroredDisk | undefined): MirroredDisk | null {
  if (other.former.includes(one.generation) || one.generation === 0) return other;
  if (one.former.includes(other.generation) || other.generation === 0) return one;
  if (one.generation !== other.generation) return null;
  if (one.state === "inconsistent" || other.state === "inconsistent") return one.state === "inconsistent" ? other : one;
  return inUse ?? (one.writes.length >= other.writes.length ? one : other);
}

/** A server that is becoming primary, and waits for the engine. */
interface Promotion {
  server: string;
  done: PromotionCallback;
}

/** Receives the result of a promotion: `problem` is absent on success. */
type PromotionCallback = (problem?: string) => void;

// The times of the simulated mirror, in milliseconds. A pair is the range of a random value.

/** The interval between checks of the link, and between writes of the service. */
const STEP_MS = 50;
/** The time until a lost connection is noticed, the time until the replicas reconnect, and the duration of a resync. */
const NOTICE_MS: readonly [number, number] = [100, 3_000];
const RECONNECT_MS: readonly [number, number] = [50, 1_500];
const RESYNC_MS: readonly [number, number] = [50, 4_000];
/** The time from the failure of a disk to the end of the connection. */
const DROP_MS: readonly [number, number] = [0, 900];
/** The time from the agent's poll of the mirror until the engine gets the result. */
const POLL_LATENCY_MS: readonly [number, number] = [1, 60];
