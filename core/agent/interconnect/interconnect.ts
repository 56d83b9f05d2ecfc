/**
 * The UDP transport for heartbeats. It sends every heartbeat to every other server over all network paths at once. The
 * first copy that arrives counts; the engine drops the others. RPCs between agents use the channel, which is TCP on the
 * same addresses.
 *
 * Besides heartbeats, it carries beacons (small packets that show that a server is alive, `beacons.ts`) and releases
 * (with which a dead man's switch reports that it has stopped a group after its agent died).
 *
 * @module
 */
import { setImmediate } from "node:timers";
import { bind } from "../../base/bind.ts";
import { afterIo, later, runNamed } from "../../base/callbacks.ts";
import { defined } from "../../base/defined.ts";
import { BindError } from "../../base/http_server.ts";
import { elapsed } from "../../base/deadline.ts";
import type { Heartbeat, HeartbeatConfig, SwitchRelease } from "../../cluster/protocol/message.ts";
import type { JournalEvent, TrafficRefusal } from "../../cluster/reasons/journal_events.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { ReleasePacket } from "../../os/send_release.ts";
import type { Endpoint } from "../../plugin/options.ts";
import { Channel } from "../channel/channel.ts";
import type { Ask, Handler } from "../channel/rpc.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import { isBeacon, packBeacon, unpackBeacon } from "./beacon_packet.ts";
import { Beacons, type Origin, type UnclearEvent } from "./beacons.ts";
import { StateReader, StateSender } from "./heartbeat_state.ts";
import { MAX_PACKET_BYTES, pack, unpack } from "./packet.ts";
import { type AcceptedPacket, isOfOtherVersion, PacketFilter, type RejectReason, UNNUMBERED } from "./packet_filter.ts";
import { RefusalLog } from "./refusals.ts";

/** The settings of an interconnect. */
export interface InterconnectSettings {
  cluster: string;
  me: string;
  keys: KeyRing;
  /** The addresses at which this server listens, the preferred path first. */
  own: readonly Endpoint[];
  /** The addresses at which the other servers listen. Addresses with the same index form one path. */
  peers: ReadonlyMap<string, readonly Endpoint[]>;
  /** `readMs`: the time that its packet took to read. */
  onHeartbeat(heartbeat: Heartbeat, readMs: number): void;
  /** Called for unusable packets that came from a server's address or in its name. */
  onUnclear(event: UnclearEvent): void;
  /** Gets the releases of dead man's switches. If absent, they are dropped. */
  onRelease?(release: SwitchRelease): void;
  /** Returns this server's configuration version, for the heartbeats. If absent, they omit it. */
  file?: () => HeartbeatConfig;
  /** Returns the EC2 instance that the heartbeats name. If absent, they name none. */
  instance?: () => string | undefined;
  /** The handlers for RPCs from other servers. If absent, no RPC is served. */
  handlers?: readonly Handler[];
  /**
   * The interval between two heartbeats, in milliseconds. A heartbeat that is not acknowledged is sent again within it;
   * if absent, it is not.
   */
  intervalMs?: number;
  /** Reports something that an operator should know. The same trouble is not reported again for a minute. */
  onTrouble(journalEvent: JournalEvent): void;
  /** Returns whether a drill isolates this server, which then sends and receives nothing. Default: never. */
  isolated?: () => boolean;
  /** Returns whether the agent is short of CPU time. Default: never. */
  isOverloaded?: () => boolean;
}

/** One path to one server. */
export interface PathState {
  /** The server at the other end of the heartbeat path. */
  server: string;
  /** The index of the heartbeat path, starting at 0. */
  path: number;
  /** The other server's address on this path. */
  address: string;
  /**
   * The time at which something authentic last came from there, on the clock of `performance.now()`; null if nothing
   * has.
   */
  heardMs: number | null;
  /** The time at which the path counts as down if nothing arrives on it before, on the same clock. */
  downMs: number;
}

/** A path is down after this many heartbeat intervals of silence, but not before `MIN_DOWN_MS`. */
const DOWN_HEARTBEATS = 10;
const MIN_DOWN_MS = 3_000;

/** Returns the silence after which a path counts as down, in milliseconds. */
export function pathDownMs(intervalMs: number): number {
  return Math.max(MIN_DOWN_MS, intervalMs * DOWN_HEARTBEATS);
}

/** Returns the addresses at which the servers of a configuration listen. */
export function interconnectOf(
  { cluster, servers }: Pick<ClusterConfig, "cluster" | "servers">,
  me: string,
): Pick<InterconnectSettings, "cluster" | "me" | "own" | "peers"> {
  const at = new Map(servers.map(({ name, interconnect }) => [name, interconnect]));
  const own = at.get(me) ?? [];
  at.delete(me);
  return { cluster, me, own, peers: at };
}

/** The largest number of packets that wait for a socket. A socket takes them at once unless its network is stuck. */
const MAX_UNSENT = 256;

/** A problem with the interconnect that keeps the agent from starting. */
export class InterconnectError extends Error {
  override name = "InterconnectError";
}

/** The sockets of one server. */
export class Interconnect {
  readonly #sockets: Deno.DatagramConn[] = [];
  readonly #closed = new AbortController();
  readonly #reading: Promise<void>[] = [];
  readonly #lastReceivedMs = new Map<string, number>();
  readonly #openedMs = performance.now();
  readonly #filter: PacketFilter;
  readonly #beacons: Beacons;
  #retransmitter: Retransmitter | undefined;
  #stateSender: StateSender;
  /** For each server, the parser of its heartbeat state, and the packet whose state the parser has cached. */
  readonly #readers = new Map<string, { reader: StateReader; kept?: Pick<AcceptedPacket, "incarnation" | "number"> }>();
  /** Rate-limits the log messages about rejected traffic. */
  readonly #refusals = new RefusalLog((journalEvent) => this.settings.onTrouble(journalEvent));
  #retransmitTimer: ReturnType<typeof setTimeout> | undefined;
  #channel: Channel | undefined;
  #unsent = 0;
  /** The packets that have arrived in this turn of the event loop and are not read yet. */
  readonly #backlog: [Uint8Array, Origin][] = [];
  /** The latest heartbeat that went out. Nothing later can have been acknowledged. */
  #sent: Pick<Heartbeat, "incarnation" | "sentMs"> | null = null;
  /**
   * For each server, the send time of our latest heartbeat when the last packet of its current incarnation arrived.
   * Only a live server can acknowledge a later heartbeat; a replay can't.
   */
  readonly #sentBefore = new Map<string, number>();

  private constructor(private readonly settings: InterconnectSettings & { peers: Map<string, readonly Endpoint[]> }) {
    const { cluster, me, peers, keys, intervalMs, onUnclear } = settings;
    this.#filter = new PacketFilter(cluster, me, peers.keys(), keys);
    this.#retransmitter = intervalMs === undefined ? undefined : new Retransmitter(intervalMs);
    this.#stateSender = new StateSender(intervalMs ?? 0);
    for (const server of peers.keys()) this.#readers.set(server, { reader: new StateReader() });
    this.#beacons = new Beacons({
      cluster,
      me,
      peers,
      keys,
      onUnclear,
      allowHost: (host) => this.#channel?.allowHost(host),
      post: (server, body) => this.#sendToServer(server, this.#filter.wrap(server, body), "liveness packet"),
      reply: (server, { host, port, path }, body) => {
        const [socket, to] = [this.#sockets[path], { transport: "udp", hostname: host, port } as const];
        if (!socket || this.#unsent >= MAX_UNSENT) return;
        void this.#sendPacket(
          socket,
          this.#filter.wrap(server, body),
          to,
          `reply to a second machine that claims to be ${server}`,
        );
      },
    });
  }

  /** Binds all local addresses. Throws an {@linkcode InterconnectError} that names the one that can't be bound. */
  static async open(first: InterconnectSettings): Promise<Interconnect> {
    const settings = { ...first, peers: new Map(first.peers) };
    const interconnect = new Interconnect(settings);
    try {
      for (const { host, port } of settings.own) {
        try {
          const socket = await bind(() => Deno.listenDatagram({ transport: "udp", hostname: host, port }));
          interconnect.#sockets.push(socket);
        } catch (error) {
          throw new BindError({ host, port }, error);
        }
      }
      interconnect.#channel = await Channel.open({
        handlers: [],
        ...settings,
        refused: (trouble, from) => interconnect.#refusals.count(trouble, from),
      });
    } catch (error) {
      await interconnect.close();
      if (!(error instanceof BindError)) throw error;
      const { at: { host, port }, message } = error;
      throw new InterconnectError(
        `the interconnect address ${host}:${port} of ${settings.me} can't be bound (${message}); it must be an address ` +
          "of this server and the port must be free",
      );
    }
    interconnect.#start();
    return interconnect;
  }

  /** Replaces the set of peers. Those that remain keep their state. */
  setPeers(peers: InterconnectSettings["peers"]): void {
    const known = this.settings.peers;
    for (const server of known.keys()) if (!peers.has(server)) known.delete(server);
    for (const [server, endpoints] of peers) {
      known.set(server, endpoints);
      if (!this.#readers.has(server)) this.#readers.set(server, { reader: new StateReader() });
    }
    this.#filter.addPeers(peers.keys());
    this.#beacons.refreshPeers();
  }

  /** Applies a new heartbeat interval. */
  setHeartbeatInterval(intervalMs: number): void {
    if (intervalMs === this.settings.intervalMs) return;
    this.settings.intervalMs = intervalMs;
    this.#retransmitter = new Retransmitter(intervalMs);
    this.#stateSender = new StateSender(intervalMs);
  }

  /** Asks a server to accept connections from this one, whose address is not in that server's configuration. */
  requestJoin(server: string): void {
    const { cluster, me, keys } = this.settings;
    const body = packBeacon(keys.for(server), { kind: "knock", cluster, from: me, to: server });
    this.#sendToServer(server, this.#filter.wrap(server, body), "join request");
  }

  /** Sends a heartbeat to every other server over every path. */
  send(heartbeat: Heartbeat): void {
    const { file, instance, keys, cluster } = this.settings;
    this.#sent = heartbeat;
    const added = { keys: keys.ids, ...defined({ file: file?.(), instance: instance?.() }) };
    const state = this.#stateSender.next({ ...heartbeat, ...added });
    for (const server of this.settings.peers.keys()) {
      const payload = this.#stateSender.isKnownTo(server) ? { digest: state.digest } : state;
      const body = pack(keys.for(server), cluster, server, heartbeat, payload);
      if (body.length > MAX_PACKET_BYTES) {
        return this.#refusals.count({ kind: "heartbeat-too-large", maxBytes: MAX_PACKET_BYTES });
      }
      const packet = this.#filter.wrap(server, body);
      this.#retransmitter?.sent(server, packet, heartbeat.sentMs);
      this.#sendToServer(server, packet, "heartbeat");
      this.#beacons.sent(server, heartbeat, packet.length);
    }
    this.#scheduleRetransmit();
  }

  /**
   * Schedules retransmissions. In a healthy cluster the timer hardly ever fires, because the next heartbeat comes
   * first.
   */
  #scheduleRetransmit(): void {
    clearTimeout(this.#retransmitTimer);
    const inMs = this.#retransmitter?.nextInMs(performance.now()) ?? Infinity;
    if (inMs === Infinity || this.#closed.signal.aborted) return;
    this.#retransmitTimer = later("the repeating of heartbeats", inMs, () => {
      // Under overload, acknowledgements are late because of the load, and retransmissions would only add to it.
      if (this.settings.isOverloaded?.()) return;
      for (const { server, packet } of this.#retransmitter!.due(performance.now())) {
        this.#sendToServer(server, packet, "heartbeat");
      }
      this.#scheduleRetransmit();
    });
  }

  /** Returns the signed packets of a release for every other server and every path, for a dead man's switch to send. */
  seal(release: SwitchRelease | null): ReleasePacket[] {
    const { cluster, keys, own, peers } = this.settings;
    if (release === null) return [];
    return [...peers].flatMap(([to, endpoints]) => {
      const body = packBeacon(keys.for(to), { kind: "release", cluster, to, ...release });
      const bytes = this.#filter.wrap(to, body, UNNUMBERED).toString("base64");
      return endpoints.flatMap(({ host, port }, path) => {
        const from = own[this.#localIndexFor(host, path)]?.host;
        return from === undefined ? [] : [{ from, host, port, bytes }];
      });
    });
  }

  #sendToServer(server: string, packet: Uint8Array, what: string): void {
    for (const [path, { host, port }] of (this.settings.peers.get(server) ?? []).entries()) {
      const socket = this.#sockets[this.#localIndexFor(host, path)];
      if (!socket || this.#closed.signal.aborted) continue;
      if (this.#unsent >= MAX_UNSENT) {
        return this.#refusals.count({ kind: "packets-dropped", peer: server, waiting: MAX_UNSENT });
      }
      void this.#sendPacket(socket, packet, { transport: "udp", hostname: host, port }, `${what} to ${server}`);
    }
  }

  async #sendPacket(socket: Deno.DatagramConn, packet: Uint8Array, to: Deno.NetAddr, what: string): Promise<void> {
    if (this.settings.isolated?.()) return;
    this.#unsent += 1;
    try {
      await socket.send(packet, to);
    } catch (error) {
      if (this.#closed.signal.aborted) return;
      const address = `${to.hostname}:${to.port}`;
      this.#refusals.count({ kind: "packet-not-sent", what, address, message: (error as Error).message });
    } finally {
      this.#unsent -= 1;
    }
  }

  /**
   * Returns the index of the local address for a path: the same index, or else the last address of the same IP family;
   * -1 if there is none.
   */
  #localIndexFor(host: string, path: number): number {
    const fits = (own: Endpoint | undefined) => own?.host.includes(":") === host.includes(":");
    return fits(this.settings.own[path]) ? path : this.settings.own.findLastIndex(fits);
  }

  /** Returns the paths, for the status. */
  paths(): PathState[] {
    const { peers, intervalMs = 0 } = this.settings;
    return [...peers].flatMap(([server, endpoints]) =>
      endpoints.map(({ host, port }, path) => {
        const heardMs = this.#lastReceivedMs.get(`${server} ${path}`) ?? null;
        const downMs = (heardMs ?? this.#openedMs) + pathDownMs(intervalMs);
        return { server, path, address: `${host}:${port}`, heardMs, downMs };
      })
    );
  }

  /** Sends an RPC to another server; see {@linkcode Channel.ask}. */
  readonly ask: Ask = (...rpc) =>
    this.settings.isolated?.()
      ? Promise.reject(
        new Error(`a failover drill has cut the local server (${this.settings.me}) off from the cluster`),
      )
      : this.#channel?.ask(...rpc) ?? Promise.reject(new Error("the interconnect is not open"));

  /** Holds a connection to another server open; see {@linkcode Channel.hold}. */
  readonly hold: Channel["hold"] = (...rpc) => this.#channel?.hold(...rpc) ?? Promise.resolve("unreached");

  async close(): Promise<void> {
    this.#closed.abort();
    clearTimeout(this.#retransmitTimer);
    for (const socket of this.#sockets.splice(0)) socket.close();
    await Promise.all([...this.#reading.splice(0), this.#channel?.close()]);
  }

  #start(): void {
    for (const [path, socket] of this.#sockets.entries()) {
      const take = (packet: Uint8Array, { hostname: host, port }: Deno.NetAddr) =>
        this.#arrive(packet, { host, port, path });
      this.#reading.push(readAll(socket, take, this.#closed.signal));
    }
  }

  /**
   * An overloaded agent first empties its socket, and then reads the newest packets first, so that it can skip the
   * heartbeats that they replace. In order of arrival, it would fall seconds behind and lose its leases.
   */
  #arrive(packet: Uint8Array, origin: Origin): void {
    if (this.#backlog.length === 0 && !this.settings.isOverloaded?.()) return this.#receive(packet, origin);
    if (this.#backlog.push([packet.slice(), origin]) > 1) return;
    afterIo("the packets that waited", () => {
      for (const waiting of this.#backlog.splice(0).reverse()) {
        runNamed("a packet of the interconnect", () => this.#receive(...waiting));
      }
    });
  }

  #receive(packet: Uint8Array, origin: Origin): void {
    if (this.settings.isolated?.() || this.#closed.signal.aborted) return;
    const { host: address, path } = origin;
    const arrivedMs = performance.now();
    const accepted = this.#filter.check(packet, path, arrivedMs);
    if (typeof accepted === "string") {
      if (accepted === "key") this.#beacons.noteUnreadable("key", "", origin);
      else if (isOfOtherVersion(packet)) this.#beacons.otherVersion(packet, origin);
      const why = REFUSALS[accepted];
      return why === null ? undefined : this.#refuse({ kind: why }, address);
    }
    if (accepted.number === UNNUMBERED) return this.#receiveRelease(accepted);
    if (accepted.from !== undefined && accepted.isDuplicate) {
      this.#filter.admit(accepted);
      this.#lastReceivedMs.set(`${accepted.from} ${path}`, performance.now());
      return;
    }
    if (isBeacon(accepted.body)) {
      if (this.#beacons.receiveBeacon(accepted.body, accepted.key, origin)) this.#filter.admit(accepted);
      return;
    }
    const { reader, kept } = this.#readers.get(accepted.from ?? "") ?? {};
    if (kept?.incarnation === accepted.incarnation && kept.number > accepted.number && this.settings.isOverloaded?.()) {
      return;
    }
    const heartbeat = unpack(accepted.key, this.settings.cluster, this.settings.me, accepted.body, reader);
    // The packet has only the digest of an unknown state. Its sender soon misses the acknowledgement, and sends the
    // full state.
    if (heartbeat === undefined) return;
    if (typeof heartbeat === "string") {
      this.#beacons.noteUnreadable("content", heartbeat, origin);
      return this.#refuse({ kind: "unreadable", message: heartbeat }, address);
    }
    if (!this.settings.peers.has(heartbeat.from)) {
      return this.#refuse({ kind: "no-peer", peer: heartbeat.from }, address);
    }
    if (heartbeat.from !== accepted.from) {
      return this.#refuse({ kind: "other-sender", peer: heartbeat.from }, address);
    }
    if (this.#beacons.checkWrongAddress(heartbeat.from, heartbeat, origin)) {
      return this.#refuse({ kind: "second-sender", peer: heartbeat.from }, address);
    }
    // It acknowledges a heartbeat that was never sent. The engine rejects it, and only acknowledges its arrival. Here
    // it proves nothing about its sender.
    if (this.#acksUnsentHeartbeat(heartbeat)) return this.settings.onHeartbeat(heartbeat, 0);
    this.#beacons.noteHeartbeat(heartbeat, origin, this.#sent?.incarnation);
    this.#accept(heartbeat, accepted);
    this.settings.onHeartbeat(heartbeat, performance.now() - arrivedMs);
  }

  #receiveRelease({ key, body, from }: AcceptedPacket): void {
    const beacon = unpackBeacon(key, this.settings.cluster, this.settings.me, body);
    if (beacon?.kind !== "release" || beacon.from !== from) return;
    this.settings.onRelease?.({ from, incarnation: beacon.incarnation, group: beacon.group, epoch: beacon.epoch });
  }

  #acksUnsentHeartbeat({ acks }: Heartbeat): boolean {
    const ack = acks[this.settings.me];
    return ack !== undefined && ack.incarnation === this.#sent?.incarnation && ack.sentMs > this.#sent.sentMs;
  }

  #accept(heartbeat: Heartbeat, accepted: AcceptedPacket): void {
    const nowMs = performance.now();
    this.settings.keys.receive(heartbeat);
    const ack = heartbeat.acks[this.settings.me];
    const acknowledgedMs = ack?.incarnation === this.#sent?.incarnation ? ack?.sentMs ?? -Infinity : -Infinity;
    if (acknowledgedMs > (this.#sentBefore.get(heartbeat.from) ?? -Infinity)) this.#filter.prove(accepted);
    if (this.#filter.admit(accepted)) {
      this.#sentBefore.set(heartbeat.from, this.#sent?.sentMs ?? -Infinity);
      this.#retransmitter?.noteAck(heartbeat.from, acknowledgedMs, nowMs);
      this.#cacheState(heartbeat.from, accepted);
    }
    this.#stateSender.noteAck(heartbeat.from, ack?.taken ? acknowledgedMs : -Infinity);
    this.#lastReceivedMs.set(`${heartbeat.from} ${accepted.path}`, nowMs);
  }

  #cacheState(server: string, { incarnation, number }: AcceptedPacket): void {
    const of = this.#readers.get(server)!;
    if (of.kept?.incarnation === incarnation && of.kept.number > number) return;
    of.kept = { incarnation, number };
    of.reader.keep();
  }

  #refuse(why: TrafficRefusal, address: string): void {
    this.#refusals.count({ kind: "traffic-refused", what: "packet", why }, address);
  }
}

/**
 * The text to log for each reason why the filter rejects a packet; null for nothing, because duplicates are not a fault.
 */
const REFUSALS: Readonly<Record<RejectReason, "other-version" | "no-key" | null>> = {
  shape: "other-version",
  key: "no-key",
  repeated: null,
  crowded: null,
};

// During a flood the socket always has another packet, so a plain read loop would never yield. The loop below therefore
// yields after a bounded number of packets, to let other due work run (leases, the dead man's switch, fencing).
// Meanwhile the kernel drops what does not fit into the socket's buffer.

/**
 * The number of packets that are read before the loop yields. At about ten microseconds each, they take less than a
 * millisecond.
 */
const PACKETS_PER_YIELD = 64;
const MAX_DATAGRAM_BYTES = 65_536;
/** The delay after a receive error on a socket that is still open. */
const ERROR_DELAY_MS = 10;

/** Reads `socket` until it is closed. `take` gets each packet, whose bytes are valid only until it returns. */
export async function readAll(
  socket: Deno.DatagramConn,
  take: (packet: Uint8Array, from: Deno.NetAddr) => void,
  closed: AbortSignal,
): Promise<void> {
  const buffer = new Uint8Array(MAX_DATAGRAM_BYTES);
  for (let read = 1; !closed.aborted; read++) {
    let received: [Uint8Array, Deno.Addr];
    try {
      received = await socket.receive(buffer);
    } catch {
      // The socket reports an error when a peer that is down refuses a packet. That is expected.
      await elapsed(ERROR_DELAY_MS, closed);
      continue;
    }
    const [packet, from] = received;
    runNamed("a packet of the interconnect", () => take(packet, from as Deno.NetAddr));
    if (read % PACKETS_PER_YIELD === 0) await new Promise<void>((resolve) => void setImmediate(resolve));
  }
}

/** The maximum number of times that one heartbeat is sent, including the first. */
export const MAX_TRANSMISSIONS = 4;
/** A healthy peer acknowledges a heartbeat within an interval plus the round trip. In intervals. */
const LATE_ACK_INTERVALS = 1.5;
/** After this much silence a server gets no retransmissions, because it is down rather than flooded. In intervals. */
const GIVE_UP_INTERVALS = 20;

interface Sent {
  packet: Uint8Array;
  sentMs: number;
  transmissions: number;
}

/**
 * Decides when to resend the latest heartbeat, within its interval, to a server that is not acknowledging heartbeats.
 * Packet loss, or a flood that fills the peer's socket, then costs retransmissions instead of leases. The receiver's
 * filter drops an unneeded duplicate for the cost of looking up its sequence number.
 */
export class Retransmitter {
  readonly #sent = new Map<string, Sent>();
  readonly #lastAck = new Map<string, { acknowledgedMs: number; atMs: number }>();

  constructor(private readonly intervalMs: number) {}

  /** Notes a heartbeat to `server`, sent at `sentMs` (on the clock of the heartbeats). */
  sent(server: string, packet: Uint8Array, sentMs: number): void {
    this.#sent.set(server, { packet, sentMs, transmissions: 1 });
  }

  /**
   * Notes that a heartbeat from `server` arrived at `nowMs`, and acknowledges ours that was sent at `acknowledgedMs`.
   */
  noteAck(server: string, acknowledgedMs: number, nowMs: number): void {
    this.#lastAck.set(server, { acknowledgedMs, atMs: nowMs });
  }

  /** Returns how long after `nowMs` the next retransmission may be due, in milliseconds; Infinity if none may. */
  nextInMs(nowMs: number): number {
    let inMs = Infinity;
    for (const [server, sent] of this.#sent) inMs = Math.min(inMs, this.#dueMs(server, sent, nowMs) - nowMs);
    return Math.max(inMs, this.intervalMs / MAX_TRANSMISSIONS);
  }

  /** Returns the packets to send once more at `nowMs`. */
  due(nowMs: number): { server: string; packet: Uint8Array }[] {
    const due: { server: string; packet: Uint8Array }[] = [];
    for (const [server, sent] of this.#sent) {
      if (nowMs <= this.#dueMs(server, sent, nowMs)) continue;
      sent.transmissions += 1;
      due.push({ server, packet: sent.packet });
    }
    return due;
  }

  /** Returns the time after which `server` gets a retransmission, unless its heartbeat arrives first. */
  #dueMs(server: string, sent: Sent, nowMs: number): number {
    const heard = this.#lastAck.get(server);
    if (!heard || nowMs - heard.atMs > GIVE_UP_INTERVALS * this.intervalMs || sent.transmissions >= MAX_TRANSMISSIONS) {
      return Infinity;
    }
    return sent.sentMs - heard.acknowledgedMs > LATE_ACK_INTERVALS * this.intervalMs
      ? -Infinity
      : heard.atMs + LATE_ACK_INTERVALS * this.intervalMs;
  }
}
