/**
 * IP addresses as `SOCKADDR_INET`. Pure.
 *
 * @module
 */
import { canonicalIp, ipBytes } from "../../base/ip_address.ts";
import { Struct } from "./win32/struct.ts";
import { SOCKADDR_INET } from "./win32/structures.ts";

const [AF_INET, AF_INET6] = [2, 23];

/** Returns the structure for an address. */
export function socketAddress(ip: string): Uint8Array<ArrayBuffer> {
  const isV6 = ip.includes(":");
  const address = new Struct(SOCKADDR_INET).set({ si_family: isV6 ? AF_INET6 : AF_INET });
  address.field(isV6 ? "Ipv6.sin6_addr" : "Ipv4.sin_addr").set(ipBytes(ip));
  return address.bytes;
}

/** Returns the address in the structure. */
export function ipIn(bytes: Uint8Array<ArrayBuffer>): string {
  const address = new Struct(SOCKADDR_INET, bytes);
  if (address.number("si_family") === AF_INET) return address.field("Ipv4.sin_addr").join(".");
  return canonicalIp(address.field("Ipv6.sin6_addr").toHex().match(/.{4}/g)!.join(":"))!;
}
