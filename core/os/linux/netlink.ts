/**
 * Removes, restores and watches addresses through `rtnetlink(7)`, without starting `ip`. The runtime has no such socket,
 * so this calls the C library. The kernel handles a request inside `send`, so `recv` never has to wait.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { getSystemErrorName } from "node:util";
import { onAbort } from "../../base/callbacks.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { sharedEvents } from "../../base/shared_events.ts";
import type { DroppedAddress } from "../fencing.ts";

const SYMBOLS = {
  socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
  send: { parameters: ["i32", "buffer", "usize", "i32"], result: "isize" },
  recv: { parameters: ["i32", "buffer", "usize", "i32"], result: "isize" },
  bind: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  poll: { parameters: ["buffer", "usize", "i32"], result: "i32", nonblocking: true },
  eventfd: { parameters: ["u32", "i32"], result: "i32" },
  eventfd_write: { parameters: ["i32", "u64"], result: "i32" },
  close: { parameters: ["i32"], result: "i32" },
  if_indextoname: { parameters: ["u32", "buffer"], result: "pointer" },
  __errno_location: { parameters: [], result: "pointer" },
} as const;

/** The same on x64 and arm64, which are both little-endian. */
const [AF_INET, AF_INET6, AF_NETLINK, SOCK_RAW, SOCK_NONBLOCK, SOCK_CLOEXEC] = [2, 10, 16, 3, 0o4000, 0o2000000];
const [NLMSG_ERROR, NLMSG_DONE, RTM_NEWADDR, RTM_DELADDR, RTM_GETADDR] = [2, 3, 20, 21, 22];
const NLM_F = { request: 0x1, ack: 0x4, interrupted: 0x10, dump: 0x300, exclusive: 0x200, create: 0x400 } as const;
const [IFA_ADDRESS, IFA_LOCAL] = [1, 2];
const [RTMGRP_IPV4_IFADDR, RTMGRP_IPV6_IFADDR, POLLIN] = [0x10, 0x100, 1];
/** The sizes of `nlmsghdr`, `ifaddrmsg`, an interface name, and the largest datagram of a dump. */
const [HEADER_BYTES, IFADDRMSG_BYTES, NAME_BYTES, DATAGRAM_BYTES] = [16, 8, 16, 32_768];
/** A dump can miss entries if addresses change meanwhile. It is tried this often. */
const DUMP_ATTEMPTS = 10;

let library: Deno.DynamicLibrary<typeof SYMBOLS> | undefined;
const libc = () => (library ??= Deno.dlopen("libc.so.6", SYMBOLS)).symbols;

/** Removes a host address (/32, /128) from all interfaces. One with another prefix is the server's own, and stays. */
export function dropAddress(ip: string): DroppedAddress {
  // The kernel accepts its own description of an address as a request, with its flags, label and lifetimes.
  const entries = entriesOf(ip);
  const change = (verb: string, type: number, flags: number, harmless: readonly string[]) => {
    const errors = entries.flatMap((entry) => request(type, flags | NLM_F.ack, entry).error ?? []);
    const error = errors.find((name) => !harmless.includes(name));
    if (error !== undefined) throw fault(`the address ${ip} can't be ${verb}`, error);
  };
  change("removed", RTM_DELADDR, 0, ["EADDRNOTAVAIL", "ENODEV"]);
  return {
    nics: entries.flatMap((entry) => interfaceName(entry.readUInt32LE(4)) ?? []),
    restore: () => change("restored", RTM_NEWADDR, NLM_F.create | NLM_F.exclusive, ["EEXIST"]),
  };
}

/** Returns whether an interface has `ip` as a host address. */
export function hasHostAddress(ip: string): boolean {
  return entriesOf(ip).length > 0;
}

/** Yields the interface each time that `ip` is removed from one. */
export async function* addressRemovals(ip: string, signal: AbortSignal): AsyncGenerator<string> {
  const wanted = ip.includes(":") ? canonicalIpv6(ip) : ip;
  for await (const entry of removedEntries(signal)) {
    const nic = addressIn(entry) === wanted ? interfaceName(entry.readUInt32LE(4)) : undefined;
    if (nic !== undefined) yield nic;
  }
}

/** One thread waits for the socket, and for an `eventfd(2)` that ends the wait. */
const removedEntries = sharedEvents<Buffer>(async function* (signal) {
  const { socket, bind, poll, recv, eventfd, eventfd_write, close } = libc();
  const [fd, wake] = [socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), eventfd(0, SOCK_CLOEXEC)];
  const off = onAbort("the end of the address watch", signal, () => void eventfd_write(wake, 1n));
  const address = new Uint32Array([AF_NETLINK, 0, RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR]);
  const waits = new Int32Array([fd, POLLIN, wake, POLLIN]);
  try {
    if (fd < 0 || wake < 0 || bind(fd, address, address.byteLength) < 0) return;
    while (!signal.aborted) {
      await poll(waits, 2n, -1);
      const datagram = Buffer.alloc(DATAGRAM_BYTES);
      const size = Number(recv(fd, datagram, BigInt(DATAGRAM_BYTES), 0));
      // The kernel sends each notification in a datagram of its own.
      if (size > 0 && datagram.readUInt16LE(4) === RTM_DELADDR) yield datagram.subarray(HEADER_BYTES, size);
    }
  } finally {
    off();
    close(fd);
    close(wake);
  }
});

function entriesOf(ip: string): Buffer[] {
  const [family, prefix] = ip.includes(":") ? [AF_INET6, 128] : [AF_INET, 32];
  const wanted = family === AF_INET ? ip : canonicalIpv6(ip);
  for (let attempt = 1;; attempt++) {
    const { entries, error } = request(RTM_GETADDR, NLM_F.dump, Buffer.alloc(IFADDRMSG_BYTES).fill(family, 0, 1));
    if (error === undefined) return entries.filter((entry) => entry[1] === prefix && addressIn(entry) === wanted);
    if (error !== "EINTR" || attempt === DUMP_ATTEMPTS) throw fault("the addresses can't be listed", error);
  }
}

function addressIn(entry: Buffer): string | undefined {
  const attributes = new Map<number, Buffer>();
  for (let at = IFADDRMSG_BYTES; at < entry.length; at += aligned(entry.readUInt16LE(at))) {
    attributes.set(entry.readUInt16LE(at + 2), entry.subarray(at + 4, at + entry.readUInt16LE(at)));
  }
  // If both are present, IFA_ADDRESS is the peer.
  const bytes = attributes.get(IFA_LOCAL) ?? attributes.get(IFA_ADDRESS);
  return bytes?.length === 16 ? canonicalIpv6(bytes.toString("hex").match(/.{4}/g)!.join(":")) : bytes?.join(".");
}

function canonicalIpv6(ip: string): string {
  return new URL(`http://[${ip}]`).hostname;
}

function interfaceName(index: number): string | undefined {
  const name = Buffer.alloc(NAME_BYTES);
  return libc().if_indextoname(index, name) === null ? undefined : name.toString("utf8", 0, name.indexOf(0));
}

/** Sends one request. Returns the payloads of the response, and the name of the error if it has failed. */
function request(type: number, flags: number, payload: Buffer): { entries: Buffer[]; error?: string } {
  const { socket, send, recv, close, __errno_location } = libc();
  const errno = new Deno.UnsafePointerView(__errno_location()!);
  const failed = (code = -errno.getInt32()) => ({ entries: [], error: code < 0 ? getSystemErrorName(code) : "EIO" });
  const message = Buffer.concat([Buffer.alloc(HEADER_BYTES), payload]);
  message.writeUInt32LE(message.length, 0);
  message.writeUInt16LE(type, 4);
  message.writeUInt16LE(flags | NLM_F.request, 6);
  const fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return failed();
  try {
    if (send(fd, message, BigInt(message.length), 0) < 0) return failed();
    for (const entries: Buffer[] = [];;) {
      const datagram = Buffer.alloc(DATAGRAM_BYTES);
      const size = Number(recv(fd, datagram, BigInt(DATAGRAM_BYTES), 0));
      if (size <= 0) return failed();
      for (let at = 0; at < size; at += aligned(datagram.readUInt32LE(at))) {
        if (datagram.readUInt16LE(at + 6) & NLM_F.interrupted) return { entries: [], error: "EINTR" };
        const body = datagram.subarray(at + HEADER_BYTES, at + datagram.readUInt32LE(at));
        if ([NLMSG_ERROR, NLMSG_DONE].includes(datagram.readUInt16LE(at + 4))) {
          return body.readInt32LE() < 0 ? failed(body.readInt32LE()) : { entries };
        }
        entries.push(body);
      }
    }
  } finally {
    close(fd);
  }
}

function aligned(bytes: number): number {
  return (bytes + 3) & ~3;
}

function fault(what: string, error: string): Fault {
  const isDenied = error === "EPERM";
  return new Fault(FAULT_CODES.internal, `${what}: ${error}`, {
    symptom: isDenied ? "no-rights" : "command-failed",
    remedy: isDenied ? "run the agent as root, or give it CAP_NET_ADMIN" : "check the interfaces: ip addr",
  });
}
