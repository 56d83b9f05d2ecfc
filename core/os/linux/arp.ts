/**
 * Probes for an IPv4 address and announces it, with the packets of RFC 5227, sections 2.1 and 2.3. It also announces an
 * IPv6 address, which the kernel does only after duplicate address detection.
 *
 * The kernel can't be made to send an announcement, and its neighbours ignore other packets for a second after they
 * have cached an address (`locktime` in `arp(7)`). `arping` is often missing, and takes a second for each packet.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { ipBytes } from "../../base/ip_address.ts";
import { delay } from "../../base/deadline.ts";
import { PacketSocket, SENDER_IP_AT } from "./packet_socket.ts";

const MAC_BYTES = 6;
/** Ethernet, IPv4, the lengths of their addresses, a request. */
const REQUEST = Buffer.from([0, 1, 8, 0, MAC_BYTES, 4, 0, 1]);
/** The number of probes. One may be lost. */
const PROBES = 2;

/** Returns the hardware address of the machine that has `ip`, or null when none has answered after `timeoutMs`. */
export async function probe(nic: string, ip: string, timeoutMs: number, signal: AbortSignal): Promise<string | null> {
  signal.throwIfAborted();
  using socket = new PacketSocket(nic, bytesOf(ip));
  if (socket.mac.length !== MAC_BYTES) return null;
  for (let sent = 0; sent < PROBES; sent++) {
    socket.broadcast(request(socket.mac, "0.0.0.0", ip));
    await delay(Math.ceil(timeoutMs / PROBES), signal);
    const mac = socket.receive()?.subarray(SENDER_IP_AT - MAC_BYTES, SENDER_IP_AT);
    if (mac && !mac.equals(socket.mac)) return mac.toString("hex").replace(/..\B/g, "$&:");
  }
  return null;
}

/** Sends one announcement. Returns false if the interface has no Ethernet address. */
export function announce(nic: string, ip: string): boolean {
  using socket = new PacketSocket(nic, bytesOf(ip));
  if (socket.mac.length !== MAC_BYTES) return false;
  if (ip.includes(":")) socket.toAllNodes(advertisement(socket.mac, bytesOf(ip)));
  else socket.broadcast(request(socket.mac, ip, ip));
  return true;
}

/** An unsolicited neighbour advertisement with the flag "override" (RFC 4861, sections 4.4 and 7.2.6). */
function advertisement(mac: Buffer, ip: Buffer): Buffer {
  const [ICMP, HOPS] = [58, 255];
  const message = Buffer.from([136, 0, 0, 0, 0x20, 0, 0, 0, ...ip, 2, 1, ...mac]);
  const addresses = Buffer.concat([ip, bytesOf("ff02::1")]);
  const summed = Buffer.concat([addresses, Buffer.from([0, message.length, 0, ICMP]), message]);
  let sum = 0;
  for (let at = 0; at < summed.length; at += 2) sum += summed.readUInt16BE(at);
  message.writeUInt16BE(0xffff - (sum - 1) % 0xffff - 1, 2);
  return Buffer.concat([Buffer.from([0x60, 0, 0, 0, 0, message.length, ICMP, HOPS]), addresses, message]);
}

function request(mac: Buffer, sender: string, target: string): Buffer {
  return Buffer.concat([REQUEST, mac, bytesOf(sender), Buffer.alloc(MAC_BYTES), bytesOf(target)]);
}

function bytesOf(ip: string): Buffer {
  return Buffer.from(ipBytes(ip));
}
