/**
 * The explorer's model of a DRBD mirror on two servers, reduced to what can go wrong: a replica has every acknowledged
 * write, or it lacks some. `core/simulation/mirror.ts` is the same with individual writes and random times. Here the
 * service writes all the time, and the mirror notices every change at the next instant.
 */
import type { Replica, ReplicaState } from "../../../core/cluster/replicas/replica.ts";
import { Violation } from "../../../core/simulation/trace.ts";
import { GROUP } from "./clusters.ts";
import type { Server } from "./server.ts";

/** The replica on one server. It is replaced, never mutated. */
export interface SmallReplica {
  /** Counts the volumes of this server. */
  volume: number;
  /** Its state when its disk works. */
  state: Exclude<ReplicaState, "diskless" | "unknown">;
  failed: boolean;
  /** True if a resync has overwritten it since it last failed. */
  resynced: boolean;
  /** True if it has continued without the other replica since they were last equal. */
  alone: boolean;
  /**
   * Whether acknowledged writes (`confirmed`) are missing. `given-up`: an operator has accepted losing all missing
   * ones.
   */
  lacks: "nothing" | "given-up" | "confirmed";
  /** The ID of the current hold on its writes; null if writes are not held. */
  held: number | null;
}

/** The part of the world that the mirror needs. */
export interface MirrorWorld {
  readonly servers: readonly Server[];
  /** Reports the state of a server's replica to its agent. */
  poll(server: Server, replica: Replica): void;
  /** Called when a server has become primary. */
  promoted(server: Server): void;
}

/** The names of the volumes of a server. */
export function volumesOf(server: string): string {
  return `${server}-volume`;
}

/** The data of the group. */
export class SmallMirror {
  /** True if the replication link is cut. It is separate from the heartbeat network. */
  cut = false;
  connected = true;
  /** The primary, and the server that is about to become primary. */
  primary: string | null = null;
  promoting: string | null = null;
  /** The target of the running resync. */
  copying: string | null = null;
  /** The server whose writes an operator has discarded. */
  discarded: string | null = null;
  replicas: Readonly<Record<string, SmallReplica>>;
  #holds = 0;

  constructor(from: readonly string[] | SmallMirror) {
    if (from instanceof SmallMirror) {
      this.replicas = from.replicas;
      Object.assign(this, from);
      this.#holds = from.#holds;
      return;
    }
    const whole: SmallReplica = {
      volume: 1,
      state: "up-to-date",
      failed: false,
      resynced: false,
      alone: false,
      lacks: "nothing",
      held: null,
    };
    this.replicas = Object.fromEntries(from.map((server) => [server, whole]));
  }

  fork(): SmallMirror {
    return new SmallMirror(this);
  }

  /**
   * Whether the mirror is healthy. If one server has lost its state and the other one its volume, it is unknowable
   * whether that volume had more data, and the group has to wait for an operator
   * (forgotten_failure_beside_a_replaced_volume.txt).
   */
  isHealthy(servers: readonly Server[]): boolean {
    const isUnknown = servers.some(({ name, disk }) => {
      const other = this.#other(name);
      const recorded = disk?.forgot[GROUP] ? disk.data[GROUP]?.current[other] : undefined;
      return recorded !== undefined && recorded !== `${volumesOf(other)}-${this.#of(other).volume}`;
    });
    return !isUnknown && !this.cut && Object.values(this.replicas).every(({ failed }) => !failed);
  }

  /** Polls the replica of a server for its agent. */
  poll(world: MirrorWorld, server: Server, failedIdle = false): void {
    const { volume, held, resynced } = this.#of(server.name);
    const other = this.#other(server.name);
    const together = this.connected && this.#state(other) === "up-to-date" ? [other] : [];
    const isResynced = resynced && together.length > 0 && this.#state(server.name) === "up-to-date" &&
      this.primary !== other;
    world.poll(server, {
      volume: `${volumesOf(server.name)}-${volume}`,
      state: this.#state(server.name),
      together,
      ...(isResynced ? { resynced } : {}),
      ...(failedIdle ? { failedIdle } : {}),
      ...(held === null ? {} : { held }),
    });
  }

  /** Promotes `server` to primary. Returns the reason if that is not possible. */
  promote(world: MirrorWorld, server: Server, discards: readonly string[]): string | undefined {
    this.demote(world);
    const { name } = server;
    if (this.#state(name) === "diskless") return "there is no copy here";
    if (discards.length > 0 && this.#isInSync()) {
      for (const [one, { lacks }] of Object.entries(this.replicas)) {
        if (lacks === "given-up") this.#set(one, { lacks: "nothing" });
      }
    } else if (discards.length > 0) {
      this.discarded = discards[0]!;
      const { lacks } = this.#of(name);
      this.#set(name, { state: "up-to-date", lacks: lacks === "given-up" ? "nothing" : lacks });
      this.#disconnect(world);
      this.#pollAll(world);
    }
    if (this.#state(name) !== "up-to-date") return "it needs access to data that is up to date";
    if (this.primary === name) {
      this.primary = null;
      this.#set(name, { held: null });
    }
    if (this.primary !== null) this.#disconnect(world);
    this.promoting = name;
    if (this.connected) this.#begin(world, name);
    else this.#hold(world, name);
    return undefined;
  }

  /** Demotes the primary if its group is down. */
  demote(world: MirrorWorld): void {
    for (const { name, active } of world.servers) {
      if (active || (this.primary !== name && this.promoting !== name)) continue;
      this.#set(name, { held: null });
      if (this.primary === name) this.primary = null;
      if (this.promoting === name) this.promoting = null;
      this.#pollAll(world);
    }
  }

  /** Resumes writes without the lost replica. */
  resume(world: MirrorWorld, server: Server, held: number): void {
    if (this.#of(server.name).held !== held) return;
    this.#set(server.name, { held: null, alone: true });
    if (this.promoting === server.name) this.#begin(world, server.name);
    this.#write(world);
    this.poll(world, server);
  }

  /** Marks a replica as outdated. */
  outdate(world: MirrorWorld, server: Server): void {
    if (this.#state(server.name) === "up-to-date" && !this.connected) this.#set(server.name, { state: "outdated" });
    this.poll(world, server);
  }

  /** Records that an operator accepts losing the writes that only one replica has now. */
  giveUp(): void {
    for (const [server, { lacks }] of Object.entries(this.replicas)) {
      if (lacks === "confirmed") this.#set(server, { lacks: "given-up" });
    }
  }

  /** Fails the disk of a server, or brings it back with its earlier data. */
  fail(world: MirrorWorld, server: string, failed: boolean): void {
    const failedIdle = failed && this.primary === null && this.#isInSync();
    this.#set(server, { failed, resynced: false });
    this.copying = null;
    // It finds out what it has missed when the replicas reconnect.
    if (!failed) this.#disconnect(world);
    for (const one of world.servers) this.poll(world, one, failedIdle && one.name === server);
  }

  /** Whether a server's disk could be replaced with a blank one without losing data. */
  isReplaceable(server: string): boolean {
    const { state, failed, lacks } = this.#of(this.#other(server));
    return this.primary !== server && this.promoting !== server && state === "up-to-date" && !failed &&
      lacks === "nothing";
  }

  /** Replaces the disk of a server with a blank one. */
  replace(world: MirrorWorld, server: string): void {
    this.#disconnect(world);
    const volume = this.#of(server).volume + 1;
    this.#set(server, {
      volume,
      state: "inconsistent",
      failed: false,
      resynced: false,
      alone: false,
      lacks: "confirmed",
    });
    this.#pollAll(world);
  }

  /** One interval has passed. */
  pass(world: MirrorWorld): void {
    this.demote(world);
    this.#write(world);
    const isInReach = this.#isInReach(world);
    const isWhole = Object.values(this.replicas).every(({ failed }) => !failed);
    if (this.connected && !(isInReach && isWhole)) this.#disconnect(world);
    else if (this.copying !== null) this.#copied(world, this.copying);
    else if (!this.connected && isInReach && isWhole) this.#reconnect(world);
  }

  #of(server: string): SmallReplica {
    return this.replicas[server]!;
  }

  #set(server: string, news: Partial<SmallReplica>): void {
    this.replicas = { ...this.replicas, [server]: { ...this.#of(server), ...news } };
  }

  #other(server: string): string {
    return Object.keys(this.replicas).find((one) => one !== server)!;
  }

  #state(server: string): ReplicaState {
    const { failed, state } = this.#of(server);
    return failed ? "diskless" : state;
  }

  /** Whether the replicas are connected and equal. A discard then does not disconnect them. */
  #isInSync(): boolean {
    return this.connected &&
      Object.keys(this.replicas).every((server) => this.#state(server) === "up-to-date" && !this.#of(server).alone);
  }

  #isInReach({ servers }: MirrorWorld): boolean {
    return !this.cut && servers.every(({ powered }) => powered);
  }

  #pollAll(world: MirrorWorld): void {
    for (const server of world.servers) this.poll(world, server);
  }

  #disconnect(world: MirrorWorld): void {
    if (!this.connected) return;
    this.connected = false;
    this.copying = null;
    if (this.primary !== null) this.#hold(world, this.primary);
    this.#pollAll(world);
  }

  #hold(world: MirrorWorld, name: string): void {
    this.#set(name, { held: ++this.#holds });
    this.poll(world, world.servers.find((server) => server.name === name)!);
  }

  #begin(world: MirrorWorld, name: string): void {
    this.promoting = null;
    this.primary = name;
    if (this.#of(name).lacks !== "nothing") throw new Violation(`${name} carries ${GROUP} without confirmed writes`);
    world.promoted(world.servers.find((server) => server.name === name)!);
  }

  /** The service writes, and gets an acknowledgement where that is possible. */
  #write(world: MirrorWorld): void {
    const { primary } = this;
    if (primary === null || this.#of(primary).held !== null) return;
    const other = this.#other(primary);
    if (!this.connected) {
      if (!this.#of(primary).failed) this.#set(other, { lacks: "confirmed" });
      return;
    }
    const failed = [primary, other].filter((server) => this.#of(server).failed);
    if (failed.length !== 1 || !this.#isInReach(world)) return;
    // The connection outlives the failure of a disk by a moment.
    const whole = this.#other(failed[0]!);
    if (this.#state(whole) !== "up-to-date") return;
    this.#set(whole, { alone: true });
    const record = world.servers.find(({ name }) => name === whole)?.disk?.data[GROUP];
    if (record && record.current[failed[0]!] === undefined) this.#set(failed[0]!, { lacks: "confirmed" });
  }

  /** Reconnects the replicas, and determines which is older. */
  #reconnect(world: MirrorWorld): void {
    const [a, b] = Object.keys(this.replicas) as [string, string];
    const source = this.#source(a, b);
    const to = this.#other(source);
    const isEqual = [a, b].every((server) => {
      const { alone, state, lacks } = this.#of(server);
      return !alone && state !== "inconsistent" && lacks === "nothing";
    });
    // Nothing is copied over data that is in use.
    if (this.primary === to && !isEqual) return;
    this.connected = true;
    if (this.#of(source).state === "outdated") this.#set(source, { state: "up-to-date" });
    if (isEqual) this.#set(to, { state: "up-to-date" });
    else {
      this.#set(to, { state: "inconsistent" });
      this.copying = to;
    }
    for (const server of [a, b]) {
      if (this.#of(server).held === null) continue;
      this.#set(server, { held: null });
      if (this.promoting === server) this.#begin(world, server);
    }
    this.#pollAll(world);
  }

  /** Returns the server with the newer replica. */
  #source(a: string, b: string): string {
    if (this.discarded !== null) return this.#other(this.discarded);
    const [one, other] = [this.#of(a), this.#of(b)];
    if (one.state === "inconsistent" || other.state === "inconsistent") return one.state === "inconsistent" ? b : a;
    if (one.alone !== other.alone) return one.alone ? a : b;
    // Writes of one side that were never acknowledged are discarded.
    if (one.lacks === "nothing" || other.lacks === "nothing") {
      const whole = [a, b].filter((server) => this.#of(server).lacks === "nothing");
      return whole.find((server) => server === this.primary) ?? whole[0]!;
    }
    throw new Violation(`${GROUP} has two histories of its data`);
  }

  #copied(world: MirrorWorld, to: string): void {
    const from = this.#other(to);
    this.#set(from, { alone: false });
    this.#set(to, { state: "up-to-date", resynced: true, alone: false, lacks: this.#of(from).lacks });
    this.copying = null;
    if (this.discarded === to) this.discarded = null;
    this.#pollAll(world);
  }
}
