/**
 * A socket for the ARP packets of one network interface (`packet(7)`). The runtime has none, so this calls the C
 * library. No call waits, and the kernel drops the packets of all senders but one.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { getSystemErrorName } from "node:util";
import { Fault, FAULT_CODES } from "../../base/fault.ts";

const SYMBOLS = {
  socket: { parameters: ["i32", "i32", "i32"], result: "i32" },
  if_nametoindex: { parameters: ["buffer"], result: "u32" },
  setsockopt: { parameters: ["i32", "i32", "i32", "buffer", "u32"], result: "i32" },
  bind: { parameters: ["i32", "buffer", "u32"], result: "i32" },
  getsockname: { parameters: ["i32", "buffer", "buffer"], result: "i32" },
  sendto: { parameters: ["i32", "buffer", "usize", "i32", "buffer", "u32"], result: "isize" },
  recv: { parameters: ["i32", "buffer", "usize", "i32"], result: "isize" },
  // Asynchronous, because the kernel waits for all processors before it releases such a socket.
  close: { parameters: ["i32"], result: "i32", nonblocking: true },
  __errno_location: { parameters: [], result: "pointer" },
} as const;

/** The same on x64 and arm64, which are both little-endian. */
const [AF_PACKET, SOCK_DGRAM, SOCK_NONBLOCK, SOCK_CLOEXEC] = [17, 2, 0o4000, 0o2000000];
const [SOL_SOCKET, SO_ATTACH_FILTER, ETH_P_ARP, ETH_P_IPV6] = [1, 26, 0x0806, 0x86dd];
/** The size of `sockaddr_ll`, and the offsets of its hardware address and of that address's length. */
const [ADDRESS_BYTES, MAC_AT, MAC_LENGTH_AT] = [20, 12, 11];

/** The size of an ARP packet for IPv4 on Ethernet, and the offset of the sender's IP address in it (RFC 826). */
export const [ARP_BYTES, SENDER_IP_AT] = [28, 14];

let library: Deno.DynamicLibrary<typeof SYMBOLS> | undefined;
const libc = () => (library ??= Deno.dlopen("libc.so.6", SYMBOLS)).symbols;

/** An open socket. */
export class PacketSocket implements Disposable {
  /** The hardware address of the interface. It is empty for a tunnel. */
  readonly mac: Buffer;
  readonly #fd: number;
  /** The kernel reads the filter through a pointer, so it has to live as long as the call does. */
  readonly #filter: Buffer;
  readonly #address = Buffer.alloc(ADDRESS_BYTES);

  /** Opens a socket that receives only what the IPv4 address `sender` sends. Throws a `Fault`. */
  constructor(private readonly nic: string, sender: Buffer) {
    const { socket, if_nametoindex, setsockopt, bind, getsockname } = libc();
    const index = if_nametoindex(Buffer.from(`${nic}\0`));
    if (index === 0) throw this.#fault();
    this.#fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (this.#fd < 0) throw this.#fault();
    this.#filter = filterFor(sender);
    const program = new BigUint64Array([
      BigInt(this.#filter.length / 8),
      Deno.UnsafePointer.value(Deno.UnsafePointer.of(this.#filter)),
    ]);
    const address = this.#address;
    address.writeUInt16LE(AF_PACKET, 0);
    address.writeUInt16BE(ETH_P_ARP, 2);
    address.writeUInt32LE(index, 4);
    if (
      setsockopt(this.#fd, SOL_SOCKET, SO_ATTACH_FILTER, new Uint8Array(program.buffer), program.byteLength) < 0 ||
      bind(this.#fd, address, ADDRESS_BYTES) < 0 ||
      getsockname(this.#fd, address, Buffer.from([ADDRESS_BYTES, 0, 0, 0])) < 0
    ) {
      const fault = this.#fault();
      this[Symbol.dispose]();
      throw fault;
    }
    this.mac = Buffer.from(address.subarray(MAC_AT, MAC_AT + address[MAC_LENGTH_AT]!));
    address.fill(0xff, MAC_AT);
  }

  /** Sends a packet to all machines of the segment. Throws a `Fault`. */
  broadcast(packet: Buffer): void {
    const sent = libc().sendto(this.#fd, packet, BigInt(packet.length), 0, this.#address, ADDRESS_BYTES);
    if (sent < 0) throw this.#fault();
  }

  /** Sends an IPv6 packet to all IPv6 nodes of the segment (RFC 2464, section 7). Throws a `Fault`. */
  toAllNodes(packet: Buffer): void {
    const address = Buffer.from(this.#address);
    address.writeUInt16BE(ETH_P_IPV6, 2);
    address.set([0x33, 0x33, 0, 0, 0, 1], MAC_AT);
    if (libc().sendto(this.#fd, packet, BigInt(packet.length), 0, address, ADDRESS_BYTES) < 0) throw this.#fault();
  }

  /** Returns the next packet; undefined if none waits. */
  receive(): Buffer | undefined {
    const packet = Buffer.alloc(ARP_BYTES);
    return libc().recv(this.#fd, packet, BigInt(ARP_BYTES), 0) > 0 ? packet : undefined;
  }

  [Symbol.dispose](): void {
    // It can't fail in a way that leaves the socket open, and a failover does not wait for it.
    libc().close(this.#fd).catch(() => {});
  }

  #fault(): Fault {
    const number = new Deno.UnsafePointerView(libc().__errno_location()!).getInt32();
    const name = number > 0 ? getSystemErrorName(-number) : "unknown error";
    const isDenied = name === "EPERM";
    return new Fault(FAULT_CODES.internal, `ARP can't be used on ${this.nic}: ${name}`, {
      symptom: isDenied ? "no-rights" : "command-failed",
      remedy: isDenied ? "run the agent as root, or give it CAP_NET_RAW" : `check that ${this.nic} is up: ip link`,
    });
  }
}

/** Returns the program in classic BPF: load the sender's address, compare it, accept the packet or drop it. */
function filterFor(sender: Buffer): Buffer {
  const steps = [[0x20, 0, SENDER_IP_AT], [0x15, 1, sender.readUInt32BE()], [0x06, 0, ARP_BYTES], [
    0x06,
    0,
    0,
  ]] as const;
  const program = Buffer.from(new ArrayBuffer(8 * steps.length));
  for (const [index, [code, skipIfFalse, value]] of steps.entries()) {
    program.writeUInt16LE(code, 8 * index);
    program.writeUInt8(skipIfFalse, 8 * index + 3);
    program.writeUInt32LE(value, 8 * index + 4);
  }
  return program;
}
