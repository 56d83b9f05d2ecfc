/**
 * Lists the TCP sockets of this network namespace with their counters, through sock_diag(7). The kernel walks its
 * tables inside `send` and `recv`, and may first load a module, so both run outside the main thread.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { canonicalIp } from "./listeners.ts";

const SYMBOLS = {
  socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
  send: { parameters: ["i32", "buffer", "usize", "i32"], result: "isize", nonblocking: true },
  recv: { parameters: ["i32", "buffer", "usize", "i32"], result: "isize", nonblocking: true },
  close: { parameters: ["i32"], result: "i32" },
} as const;

const [AF_INET, AF_INET6, AF_NETLINK, SOCK_RAW, SOCK_NONBLOCK, SOCK_CLOEXEC] = [2, 10, 16, 3, 0o4000, 0o2000000];
const [NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, DUMP_REQUEST, IPPROTO_TCP, INET_DIAG_INFO] = [4, 20, 0x301, 6, 2];
const NLMSG_DONE = 3;
const [ESTABLISHED, CLOSE_WAIT, LISTEN] = [1, 8, 10];
/** The sizes of `nlmsghdr`, `inet_diag_req_v2`, and the largest datagram of a dump. */
const [HEADER_BYTES, REQUEST_BYTES, DATAGRAM_BYTES] = [16, 56, 32_768];
/** Offsets in `inet_diag_msg`. */
const AT = {
  state: 1,
  sport: 4,
  dport: 6,
  src: 8,
  dst: 24,
  cookie: 44,
  wqueue: 60,
  uid: 64,
  inode: 68,
  attributes: 72,
} as const;
/** The offset of `tcpi_bytes_acked` in its attribute. */
const BYTES_ACKED_AT = 4 + 120;
/** The limits for each IP version. The listeners come first, and the others in a stable order, so a part is useful. */
const [MAX_SOCKETS, MAX_DUMP_MS] = [5_000, 200];

/** A listener, or a connection on which this machine can still send. */
export interface TcpSocket {
  /** Unique until the next boot. */
  id: bigint;
  isListening: boolean;
  local: { ip: string; port: number };
  remote: { ip: string; port: number };
  uid: number;
  inode: number;
  /** The data that the other end has acknowledged. */
  deliveredBytes: number;
  /** The data that the program has written, and that the kernel still holds. */
  queuedBytes: number;
}

/** The sockets of this machine, as far as the kernel has listed them within the limits. */
export interface SocketList {
  sockets: TcpSocket[];
  isComplete: boolean;
}

let listing: Promise<SocketList> | undefined;

/** Callers share a listing, so one that hangs occupies one thread. */
export function tcpSockets(): Promise<SocketList> {
  return listing ??= list().finally(() => listing = undefined);
}

async function list(): Promise<SocketList> {
  const libc = Deno.dlopen("libc.so.6", SYMBOLS);
  try {
    const [v4, v6] = [await dump(libc, AF_INET), await dump(libc, AF_INET6)];
    return { sockets: v4.sockets.concat(v6.sockets), isComplete: v4.isComplete && v6.isComplete };
  } finally {
    libc.close();
  }
}

async function dump(libc: Deno.DynamicLibrary<typeof SYMBOLS>, family: number): Promise<SocketList> {
  const { socket, send, recv, close } = libc.symbols;
  const [request, datagram] = [dumpRequest(family), Buffer.alloc(DATAGRAM_BYTES)];
  const fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
  const sockets: TcpSocket[] = [], partial = { sockets, isComplete: false };
  if (fd < 0) return partial;
  try {
    if (Number(await send(fd, request, BigInt(request.length), 0)) !== request.length) return partial;
    for (
      const untilMs = performance.now() + MAX_DUMP_MS;
      sockets.length < MAX_SOCKETS && performance.now() < untilMs;
    ) {
      const size = Number(await recv(fd, datagram, BigInt(DATAGRAM_BYTES), 0));
      if (size <= 0) break;
      for (let at = 0; at < size; at += aligned(datagram.readUInt32LE(at))) {
        const type = datagram.readUInt16LE(at + 4);
        if (type !== SOCK_DIAG_BY_FAMILY) return { sockets, isComplete: type === NLMSG_DONE };
        sockets.push(parseSocket(datagram.subarray(at + HEADER_BYTES, at + datagram.readUInt32LE(at))));
      }
    }
    return partial;
  } finally {
    close(fd);
  }
}

function dumpRequest(family: number): Buffer<ArrayBuffer> {
  const request = Buffer.alloc(HEADER_BYTES + REQUEST_BYTES);
  request.writeUInt32LE(request.length, 0);
  request.writeUInt16LE(SOCK_DIAG_BY_FAMILY, 4);
  request.writeUInt16LE(DUMP_REQUEST, 6);
  request.set([family, IPPROTO_TCP, 1 << (INET_DIAG_INFO - 1)], HEADER_BYTES);
  request.writeUInt32LE(1 << ESTABLISHED | 1 << CLOSE_WAIT | 1 << LISTEN, HEADER_BYTES + 4);
  return request;
}

function parseSocket(entry: Buffer): TcpSocket {
  const ipAt = (at: number): string => formatIp(entry.subarray(at, at + (entry[0] === AF_INET ? 4 : 16)));
  let deliveredBytes = 0;
  for (let at: number = AT.attributes; at < entry.length; at += aligned(entry.readUInt16LE(at))) {
    if (entry.readUInt16LE(at + 2) !== INET_DIAG_INFO || entry.readUInt16LE(at) < BYTES_ACKED_AT + 8) continue;
    deliveredBytes = Number(entry.readBigUInt64LE(at + BYTES_ACKED_AT));
  }
  return {
    id: entry.readBigUInt64LE(AT.cookie),
    isListening: entry[AT.state] === LISTEN,
    local: { ip: ipAt(AT.src), port: entry.readUInt16BE(AT.sport) },
    remote: { ip: ipAt(AT.dst), port: entry.readUInt16BE(AT.dport) },
    uid: entry.readUInt32LE(AT.uid),
    inode: entry.readUInt32LE(AT.inode),
    deliveredBytes,
    queuedBytes: entry.readUInt32LE(AT.wqueue),
  };
}

/** Formats an address, and an IPv4-mapped one as IPv4. */
function formatIp(bytes: Buffer): string {
  if (bytes.length === 4) return bytes.join(".");
  const hex = bytes.toString("hex");
  if (/^0{20}ffff/.test(hex)) return bytes.subarray(-4).join(".");
  return canonicalIp(hex.match(/.{4}/g)!.join(":"));
}

function aligned(bytes: number): number {
  return (bytes + 3) & ~3;
}
