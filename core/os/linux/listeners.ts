/**
 * Finds out how a client can reach a program on this machine: through a listening socket, or through a rule that
 * rewrites the destination.
 *
 * @module
 */
import { Fault } from "../../base/fault.ts";
import { entryNames } from "../machine_files.ts";
import type { Os } from "../os.ts";

/** A listening TCP socket, or an unconnected UDP socket. */
export interface Listener {
  protocol: "tcp" | "udp";
  /** In the form of {@linkcode canonicalIp}. */
  ip: string;
  port: number;
}

/** The socket states LISTEN and CLOSE, as `/proc/net` prints them. */
const LISTENING = { tcp: "0A", udp: "07" } as const;
/** The flags of a listening Unix socket. */
const ACCEPTS_CONNECTIONS = "00010000";

/**
 * How many of a process's descriptors are read. A server opens its listeners early, and may have very many connections.
 */
const FILES_READ = 256;

/** Returns the names of the first files that a process has open; none if it has ended. */
export async function firstOpenFiles(pid: number | string): Promise<string[]> {
  const files: string[] = [];
  for (const fd of (await entryNames(`/proc/${pid}/fd`).catch(() => [])).slice(0, FILES_READ)) {
    files.push(await Deno.readLink(`/proc/${pid}/fd/${fd}`).catch(() => ""));
  }
  return files;
}

/** Returns whether a TCP port has listeners, and all of them belong to these processes. */
export async function ownsPort(pids: readonly number[], port: number, signal: AbortSignal): Promise<boolean> {
  const sockets = pids.length === 0 ? [] : await Array.fromAsync(listeningSockets(["tcp", "tcp6"], signal));
  const others = new Set(sockets.filter((one) => one.port === port).map(({ file }) => file));
  for (const pid of others.size === 0 ? [] : pids) {
    for (const file of await firstOpenFiles(pid)) others.delete(file);
    if (others.size === 0) return true;
  }
  return false;
}

/** Returns the listeners of all other processes in this network namespace. */
export async function readListeners(signal: AbortSignal): Promise<Listener[]> {
  const own = new Set<string>();
  for await (const { name } of Deno.readDir("/proc/self/fd")) {
    own.add(await Deno.readLink(`/proc/self/fd/${name}`).catch(() => ""));
  }
  const sockets = await Array.fromAsync(listeningSockets(["tcp", "tcp6", "udp", "udp6"], signal));
  return sockets.filter(({ file }) => !own.has(file)).map(({ protocol, ip, port }) => ({ protocol, ip, port }));
}

/** Yields the listeners in these tables of `/proc/net`. `file` is the socket's link target in `/proc/PID/fd`. */
export async function* listeningSockets(
  tables: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<Listener & { file: string }> {
  for (const table of tables) {
    const protocol = table.startsWith("tcp") ? "tcp" : "udp";
    for await (const line of linesOf(`/proc/net/${table}`, signal)) {
      const [, local = "", , state, , , , , , inode] = line.trim().split(/\s+/);
      const [hex = "", port] = local.split(":");
      if (port === undefined) continue;
      // The kernel lists TCP listeners first, and a busy server has very many connections after them.
      if (protocol === "tcp" && state !== LISTENING.tcp) break;
      if (state !== LISTENING[protocol]) continue;
      yield { protocol, ip: parseIp(hex), port: parseInt(port, 16), file: `socket:[${inode}]` };
    }
  }
}

/** Returns whether one of these open files is a UDP socket that waits for clients, or a listening Unix socket. */
export async function servesWithoutTcp(files: ReadonlySet<string>, signal: AbortSignal): Promise<boolean> {
  for await (const { file } of listeningSockets(["udp", "udp6"], signal)) if (files.has(file)) return true;
  for await (const line of linesOf("/proc/net/unix", signal)) {
    const [, , , flags, , , inode] = line.trim().split(/\s+/);
    if (flags === ACCEPTS_CONNECTIONS && files.has(`socket:[${inode}]`)) return true;
  }
  return false;
}

/** Yields the lines of a file, or none if it does not exist. */
async function* linesOf(path: string, signal: AbortSignal): AsyncGenerator<string> {
  using file = await Deno.open(path).catch((thrown) => {
    if (thrown instanceof Deno.errors.NotFound) return null;
    throw thrown;
  });
  const buffer = new Uint8Array(16_384);
  let rest = "";
  for (let length = await file?.read(buffer); length; length = await file?.read(buffer)) {
    signal.throwIfAborted();
    const lines = (rest + new TextDecoder().decode(buffer.subarray(0, length))).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
}

/** Parses an address that is printed as little-endian 32-bit words. */
function parseIp(hex: string): string {
  const bytes = hex.match(/.{8}/g)!.flatMap((word) => word.match(/../g)!.reverse());
  const isV4 = bytes.length === 4 || /^0{20}FFFF/.test(bytes.join(""));
  if (isV4) return bytes.slice(-4).map((byte) => parseInt(byte, 16)).join(".");
  return canonicalIp(bytes.join("").match(/.{4}/g)!.join(":"));
}

/** Returns the canonical spelling of an IP address, for comparisons. */
export function canonicalIp(ip: string): string {
  return URL.parse(`http://[${ip}]`)?.hostname.slice(1, -1) ?? ip;
}

/** Returns whether IPVS or a firewall rule may redirect traffic for one of `addresses`, or the rules can't be read. */
export async function mayRedirect(
  os: Pick<Os, "exec">,
  addresses: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  for await (const line of linesOf("/proc/net/ip_vs", signal)) if (/^(?:TCP|UDP|FWM) /.test(line)) return true;
  for (const command of [["nft", "--terse", "list", "ruleset"], ["iptables-save"], ["ip6tables-save"]] as const) {
    try {
      const { stdout, stderr, truncated } = await os.exec(command, { signal, env: { LC_ALL: "C" } });
      if (truncated || /not permitted|permission denied/i.test(stderr) || hasRedirect(stdout, addresses)) return true;
    } catch (thrown) {
      if (!(thrown instanceof Fault && thrown.symptom === "program-missing")) throw thrown;
    }
  }
  return false;
}

/** Returns whether an nftables or iptables dump has a redirection that is not limited to some other address. */
export function hasRedirect(rules: string, addresses: readonly string[]): boolean {
  return rules.split("\n").some((rule) => {
    const redirects =
      /(?:-j|xt target) "?(?:DNAT|REDIRECT|TPROXY|NETMAP)\b|\b(?:dnat|redirect|tproxy)(?: ip6?)?(?: prefix)? to /;
    const only = /(?:(?<!! )-d|daddr) ([\da-f.:]+)(?:\/(?:32|128))? /.exec(rule)?.[1];
    return redirects.test(rule) && (only === undefined || only === "." || addresses.includes(only));
  });
}
