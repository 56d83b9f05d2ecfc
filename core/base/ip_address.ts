/**
 * IP addresses and CIDR blocks as text, in the spelling that EC2 and the kernel print, so that they can be compared as
 * strings.
 *
 * @module
 */
import { isIP, isIPv4 } from "node:net";

/** Returns the canonical spelling of an IPv4 or IPv6 address (RFC 5952), or undefined when `text` is not an address. */
export function canonicalIp(text: string): string | undefined {
  // A zone (`fe80::1%eth0`) is valid on one machine only, so a cluster address can't have one.
  if (isIP(text) === 0 || text.includes("%")) return undefined;
  if (isIPv4(text)) return text;
  return new URL(`http://[${text}]/`).hostname.slice(1, -1);
}

/** Returns the CIDR block of a single address: /32 for IPv4, /128 for IPv6. */
export function hostBlock(ip: string): string {
  return isIPv4(ip) ? `${ip}/32` : `${ip}/128`;
}

/** Returns true when `cidr` contains `ip`. False for different address families and for text that is not a block. */
export function cidrContains(cidr: string, ip: string): boolean {
  const [network = "", prefixText = ""] = cidr.split("/");
  if (isIP(network) === 0 || isIP(network) !== isIP(ip) || !/^\d{1,3}$/.test(prefixText)) return false;
  const bits = isIPv4(ip) ? 32 : 128;
  const prefix = Number(prefixText);
  if (prefix > bits) return false;
  const shift = BigInt(bits - prefix);
  return toNumber(network) >> shift === toNumber(ip) >> shift;
}

/** Returns why other machines can't reach `ip` on any server, or undefined when they can. */
export function unusable(ip: string): string | undefined {
  const kind = UNUSABLE.find(([cidr]) => cidrContains(cidr, ip))?.[1];
  return kind === undefined ? undefined : `${ip} is ${kind}: choose an address that other machines can reach`;
}

const UNUSABLE: readonly (readonly [cidr: string, kind: string])[] = [
  ["0.0.0.0/8", "not a valid host address"],
  ["127.0.0.0/8", "a loopback address"],
  ["169.254.0.0/16", "a link-local address"],
  ["224.0.0.0/4", "a multicast address"],
  ["240.0.0.0/4", "a reserved address"],
  ["::/127", "a loopback address"],
  ["fe80::/10", "a link-local address"],
  ["ff00::/8", "a multicast address"],
];

/** Returns the 4 or 16 bytes of an address, in network byte order. */
export function ipBytes(ip: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.fromHex(toNumber(ip).toString(16).padStart(isIPv4(ip) ? 8 : 32, "0"));
}

function toNumber(ip: string): bigint {
  if (isIPv4(ip)) return ip.split(".").reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n);
  // The URL parser turns an embedded IPv4 tail into hexadecimal groups; only `::` is left to be filled in.
  const [head = "", tail] = (canonicalIp(ip) ?? "").split("::");
  const left = head === "" ? [] : head.split(":");
  const right = tail === undefined || tail === "" ? [] : tail.split(":");
  const zeros = Array.from({ length: 8 - left.length - right.length }, () => "0");
  return [...left, ...zeros, ...right].reduce((sum, group) => (sum << 16n) | BigInt(`0x${group}`), 0n);
}

/** Returns true when `host`, an address without brackets or a name, can only mean this machine. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || cidrContains("127.0.0.0/8", host);
}
