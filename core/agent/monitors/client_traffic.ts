/**
 * Finds the connections of a service's clients, and decides whether real amounts of data are delivered on them.
 *
 * @module
 */
import { resolver } from "../../base/resolver.ts";
import { canonicalIp, firstOpenFiles, servesWithoutTcp } from "../../os/linux/listeners.ts";
import { type TcpSocket, tcpSockets } from "../../os/linux/tcp_sockets.ts";

/** The rates that count, in bytes per second. The first excludes keepalives, however many clients get them. */
const MIN_RATES = { connection: 256, total: 4 * 1024 } as const;
/**
 * The kernel goes on sending what a hung service has written, to a slow client for minutes. That alone counts only with
 * this many clients: they may have filled the service up, and a restart would cut them all off.
 */
const MIN_DRAINING_CLIENTS = 8;
/** The number of processes that are searched for listeners. A server opens them before it forks its workers. */
const SEARCHED_PROCESSES = 3;

/** The counters of sent data, by connection. */
export type Deliveries = ReadonlyMap<bigint, Pick<TcpSocket, "deliveredBytes" | "queuedBytes">>;

/** The facts that tell a service's clients from other connections. */
export interface ClientFilter {
  /** The port of its check, which counts even if its processes are unknown. */
  port: number | undefined;
  pids: readonly number[];
  /** The hosts of the other servers, whose connections carry replication and their checks. */
  peers: readonly string[];
  /** The user whose local connections are taken for Baton's own. */
  agentUid: number | null;
}

/** Reads the counters of the clients on all ports of a service: its check may use HTTP, and its clients HTTPS. */
export async function readDeliveries({ port, pids, peers, agentUid }: ClientFilter): Promise<Deliveries> {
  if (port === undefined && pids.length === 0) return new Map();
  const resolved = await Promise.all(peers.map((host) => resolver.lastGood(host).catch(() => undefined)));
  const peerIps = new Set(resolved.flatMap((one) => one?.addresses ?? []).map(canonicalIp));
  const files = await filesOf(pids), { sockets } = await tcpSockets();
  const ports = new Set([port, ...portsOf(files, sockets)]);
  const keyOf = ({ ip, port }: TcpSocket["local"]): string => `${ip} ${port}`;
  const own = new Set(
    sockets.filter(({ uid, remote }) => uid === agentUid && ports.has(remote.port)).map(({ local }) => keyOf(local)),
  );
  const clients = sockets.filter(({ isListening, local, remote }) =>
    !isListening && ports.has(local.port) && !peerIps.has(remote.ip) && !own.has(keyOf(remote))
  );
  return new Map(clients.map(({ id, deliveredBytes, queuedBytes }) => [id, { deliveredBytes, queuedBytes }]));
}

/** Returns whether these processes listen on the checked port, and certainly have no client on any of their ports. */
export async function hasNoClients(port: number, pids: readonly number[], signal: AbortSignal): Promise<boolean> {
  const files = await filesOf(pids), { sockets, isComplete } = await tcpSockets(), ports = portsOf(files, sockets);
  // A connection has an inode once it is accepted.
  const isClient = ({ isListening, inode, local }: TcpSocket): boolean =>
    !isListening && inode !== 0 && ports.includes(local.port);
  return isComplete && ports.includes(port) && !sockets.some(isClient) && !await servesWithoutTcp(files, signal);
}

async function filesOf(pids: readonly number[]): Promise<Set<string>> {
  const files = new Set<string>();
  for (const pid of pids.slice(0, SEARCHED_PROCESSES)) for (const file of await firstOpenFiles(pid)) files.add(file);
  return files;
}

function portsOf(files: ReadonlySet<string>, sockets: readonly TcpSocket[]): number[] {
  return sockets.filter(({ isListening, inode }) => isListening && files.has(`socket:[${inode}]`))
    .map(({ local }) => local.port);
}

/** Compares two readings. New connections don't count, because a deadlocked server may still complete TLS handshakes. */
export function isServing(before: Deliveries, now: Deliveries, elapsedMs: number): boolean {
  let [total, clients, hasWritten] = [0, 0, false];
  for (const [id, counters] of now) {
    const { deliveredBytes, queuedBytes } = before.get(id) ?? counters;
    const bytes = counters.deliveredBytes - deliveredBytes, rate = bytes * 1_000 / elapsedMs;
    if (rate < MIN_RATES.connection) continue;
    total += rate;
    clients += 1;
    hasWritten ||= bytes > queuedBytes - counters.queuedBytes;
  }
  return total >= MIN_RATES.total && (hasWritten || clients >= MIN_DRAINING_CLIENTS);
}
