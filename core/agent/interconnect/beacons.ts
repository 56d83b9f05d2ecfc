/**
 * Detects servers that are alive although their heartbeats can't be used, so that the engine does not mistake them for
 * dead (`core/cluster/protocol/unusable_packets.ts`). There are three kinds of evidence:
 *
 * - unreadable packets from a server's address;
 * - packets in a server's name from another address;
 * - beacons, the small packets that servers send each other when their heartbeats are not acknowledged.
 *
 * The engine gets at most ten events per second for each server and cause.
 *
 * @module
 */
import type { Event } from "../../cluster/events.ts";
import type { Heartbeat, Moment } from "../../cluster/protocol/message.ts";
import type { UnusableCause } from "../../cluster/reasons/why.ts";
import { previewSender, RUNS_THE_PREVIEW } from "../../compat/preview_packet.ts";
import type { Endpoint } from "../../plugin/options.ts";
import type { KeyRing } from "../keys/key_ring.ts";
import { type BeaconPacket, momentOf, packBeacon, unpackBeacon } from "./beacon_packet.ts";

/** The event that informs the engine of unusable packets from a server. */
export type UnclearEvent = Extract<Event, { type: "unclear" }>;

/** The origin of a packet. */
export interface Origin extends Endpoint {
  /** The index of the local address at which it arrived. */
  path: number;
}

/** The settings and callbacks of {@linkcode Beacons}. */
export interface BeaconSettings {
  cluster: string;
  me: string;
  keys: Pick<KeyRing, "for" | "accepted">;
  peers: ReadonlyMap<string, readonly Endpoint[]>;
  /** Allows a new machine to use the RPC channel. */
  allowHost?(host: string): void;
  /** Sends a packet to a server over every path. */
  post(server: string, packet: Uint8Array): void;
  /** Sends a packet back to the origin of one that names `server` as its sender. */
  reply(server: string, origin: Origin, packet: Uint8Array): void;
  onUnclear(event: UnclearEvent): void;
}

/** After this many consecutive unacknowledged heartbeats, a beacon accompanies each further one. */
const MAX_UNACKNOWLEDGED = 3;
/** Heartbeats up to this size pass wherever beacons pass. */
const SMALL_BYTES = 500;
/** The minimum interval between two events for the same server and cause. */
const MIN_EVENT_INTERVAL_MS = 100;

/** Sends and receives the beacons of one server. */
export class Beacons {
  /** The number of heartbeats since the last acknowledgement. */
  readonly #unacknowledged = new Map<string, number>();
  /** The latest valid heartbeat of each server. */
  readonly #arrived = new Map<string, Moment>();
  /** The first beacon of each server since then. Its heartbeat may only be a little late. */
  readonly #first = new Map<string, Moment>();
  /** The latest authentic message of each server. */
  readonly #heard = new Map<string, Moment>();
  /**
   * The servers that have sent from exactly their configured address and port. From then on, no other source may use
   * their name.
   */
  readonly #seenAtExactAddress = new Set<string>();
  readonly #reportedMs = new Map<string, number>();
  /** The configured servers at each host address. */
  readonly #byHost = new Map<string, string[]>();

  constructor(private readonly settings: BeaconSettings) {
    this.refreshPeers();
  }

  /** Re-reads the addresses of the other servers. */
  refreshPeers(): void {
    this.#byHost.clear();
    for (const [server, endpoints] of this.settings.peers) {
      for (const host of new Set(endpoints.map((one) => one.host))) {
        this.#byHost.set(host, [...this.#byHost.get(host) ?? [], server]);
      }
    }
  }

  /**
   * Notes that a heartbeat of `bytes` bytes was sent to a server. Adds a beacon if the server is not acknowledging
   * heartbeats.
   */
  sent(server: string, { incarnation, sentMs }: Heartbeat, bytes: number): void {
    const unacknowledged = (this.#unacknowledged.get(server) ?? 0) + 1;
    this.#unacknowledged.set(server, unacknowledged);
    if (unacknowledged <= MAX_UNACKNOWLEDGED || bytes <= SMALL_BYTES) return;
    const echo = this.#heard.get(server) ?? null;
    this.settings.post(server, this.#pack(server, { kind: "here", moment: { incarnation, sentMs }, echo, bytes }));
  }

  /** Notes a valid heartbeat. `own` is this server's incarnation. */
  noteHeartbeat({ from, incarnation, sentMs, acks }: Heartbeat, origin: Endpoint, own: string | undefined): void {
    this.#heard.set(from, { incarnation, sentMs });
    this.#arrived.set(from, { incarnation, sentMs });
    this.#first.delete(from);
    if (this.#isExact(from, origin)) this.#seenAtExactAddress.add(from);
    const ack = acks[this.settings.me];
    if (ack?.taken && ack.incarnation === own) this.#unacknowledged.set(from, 0);
  }

  /** Handles a packet that claims to be a beacon. Returns true if it is a valid one from a server of this cluster. */
  receiveBeacon(bytes: Uint8Array, key: Uint8Array, origin: Origin): boolean {
    const { cluster, me, peers } = this.settings;
    const beacon = unpackBeacon(key, cluster, me, bytes);
    if (!beacon || beacon.kind === "release" || !peers.has(beacon.from)) return false;
    this.#handleBeacon(beacon, origin);
    return true;
  }

  #handleBeacon(beacon: Exclude<BeaconPacket, { kind: "release" }>, origin: Origin): void {
    const { me } = this.settings;
    if (beacon.kind === "knock") return this.settings.allowHost?.(origin.host);
    if (beacon.kind === "name") {
      const message =
        `${beacon.from} rejects packets from ${me}, because they come from ${beacon.at} and its cluster.yaml ` +
        `lists another address for ${me}: either two machines use the name ${me}, or the two configurations differ`;
      this.#reportUnclear(beacon.from, "name", message, { echo: momentOf(beacon.echo) });
      return;
    }
    if (this.checkWrongAddress(beacon.from, beacon.moment, origin)) return;
    this.#heard.set(beacon.from, momentOf(beacon.moment));
    if (this.#heartbeatsArrive(beacon.from, beacon.moment)) return;
    const message = `small packets from the server arrive, but its heartbeats of ${beacon.bytes} bytes don't: the ` +
      `network path from ${origin.host} drops large packets (check the MTU)`;
    this.#reportUnclear(beacon.from, "size", message, {
      moment: momentOf(beacon.moment),
      ...(beacon.echo ? { echo: momentOf(beacon.echo) } : {}),
    });
  }

  /**
   * Returns true if a beacon should be ignored because the sender's heartbeats do arrive, and it only does not know
   * that yet, as at startup. Any packet may be lost, so a beacon counts only if the heartbeat that went with the
   * previous beacon has still not arrived.
   */
  #heartbeatsArrive(from: string, { incarnation, sentMs }: Moment): boolean {
    const [arrived, first] = [this.#arrived.get(from), this.#first.get(from)];
    if (arrived?.incarnation === incarnation && arrived.sentMs >= sentMs) return true;
    if (first?.incarnation === incarnation) return sentMs <= first.sentMs;
    this.#first.set(from, { incarnation, sentMs });
    return true;
  }

  /**
   * Notes a packet that could not be read; `why` gives the reason. If it came from the address of a configured server,
   * that server counts as alive.
   */
  noteUnreadable(cause: UnusableCause, why: string, { host, port }: Endpoint): void {
    // Unknown sources are dropped first, because they may send any number of packets.
    const servers = this.#byHost.get(host);
    if (!servers) return;
    for (const server of this.#possibleSenders(servers, { host, port })) {
      const message = cause === "key"
        ? `packets from ${host} are signed with a different key, or are for another cluster`
        : `packets from ${host} can't be read: ${why}`;
      this.#reportUnclear(server, cause, message);
    }
  }

  /** Notes a packet with the magic bytes of another version of Baton. */
  otherVersion(packet: Uint8Array, origin: Endpoint): void {
    const { cluster, me, keys, peers } = this.settings;
    // Once every server has sent a valid heartbeat, such a packet is not worth the cost of a hash.
    const from = this.#arrived.size < peers.size ? previewSender(packet, keys.accepted, cluster, me) : undefined;
    if (from === undefined || !peers.has(from)) {
      return this.noteUnreadable("content", "the sender runs another version of Baton", origin);
    }
    this.#reportUnclear(from, "content", RUNS_THE_PREVIEW, { blind: true });
  }

  /**
   * Returns true if an authentic message in the name of `from` comes from another address than that server's: a second
   * machine uses its name. That machine gets a reply that says so, because no other traffic is sent to it.
   */
  checkWrongAddress(from: string, moment: Moment, origin: Origin): boolean {
    const known = this.settings.peers.get(from) ?? [];
    if (this.#isExact(from, origin)) return false;
    // If only the port differs, a relay between the two may have translated it.
    if (known.some(({ host }) => host === origin.host) && !this.#seenAtExactAddress.has(from)) return false;
    const at = formatEndpoint(origin);
    const message = `packets in the name of ${from} come from ${at} and are ignored, because cluster.yaml lists ` +
      `${from} at ${this.#formatEndpoints(known)}; a second machine may be using that name`;
    if (this.#reportUnclear(from, "name", message)) {
      this.settings.reply(from, origin, this.#pack(from, { kind: "name", echo: momentOf(moment), at }));
    }
    return true;
  }

  #pack(to: string, beacon: DistributiveOmit<BeaconPacket, "cluster" | "from" | "to">): Uint8Array {
    const { keys, cluster, me } = this.settings;
    return packBeacon(keys.for(to), { cluster, from: me, to, ...beacon });
  }

  #isExact(server: string, { host, port }: Endpoint): boolean {
    return (this.settings.peers.get(server) ?? []).some((one) => one.host === host && one.port === port);
  }

  /**
   * Returns the servers that may have sent a packet: the one with exactly that address and port, or else all on that
   * host.
   */
  #possibleSenders(servers: readonly string[], origin: Endpoint): readonly string[] {
    const exact = servers.find((server) => this.#isExact(server, origin));
    return exact === undefined ? servers : [exact];
  }

  #reportUnclear(
    server: string,
    cause: UnusableCause,
    message: string,
    more: Pick<UnclearEvent, "moment" | "echo" | "blind"> = {},
  ): boolean {
    // `blind` events (from an old agent that can't detect this one) make this server give up its groups. They have
    // their own rate limit, so that unauthenticated packets can't crowd them out.
    const key = `${more.blind ? "blind" : cause} ${server}`;
    const nowMs = performance.now();
    if (nowMs - (this.#reportedMs.get(key) ?? -Infinity) < MIN_EVENT_INTERVAL_MS) return false;
    this.#reportedMs.set(key, nowMs);
    this.settings.onUnclear({ type: "unclear", server, cause, message, ...more });
    return true;
  }

  #formatEndpoints(endpoints: readonly Endpoint[]): string {
    return endpoints.map(formatEndpoint).join(" and ");
  }
}

type DistributiveOmit<T, K extends PropertyKey> = T extends unknown ? Omit<T, K> : never;

function formatEndpoint({ host, port }: Endpoint): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
