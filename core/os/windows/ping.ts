import { until } from "../../base/deadline.ts";
import { ipBytes } from "../../base/ip_address.ts";
import { pause } from "../../base/pause.ts";
import { iphlpapi } from "./win32/iphlpapi.ts";
import { INVALID_HANDLE } from "./win32/library.ts";
import { Struct } from "./win32/struct.ts";
import { ICMP_ECHO_REPLY, ICMPV6_ECHO_REPLY } from "./win32/structures.ts";
import { ERROR, windowsFault } from "./fault.ts";
import { socketAddress } from "./socket_address.ts";

/** Each request keeps a thread. Deno has four for each processor, and writes the votes with them too. */
const MOST_AT_ONCE = 2 * navigator.hardwareConcurrency;
/** The pause between two looks for a free one, in milliseconds. */
const LOOK_MS = 10;
let inFlight = 0;

/** Sends one echo request. Returns the round trip in milliseconds, or null without an answer within `timeoutMs`. */
export async function ping(ip: string, timeoutMs: number, signal: AbortSignal): Promise<number | null> {
  while (inFlight >= MOST_AT_ONCE) await pause(LOOK_MS, signal);
  inFlight++;
  return await until(echo(ip, Math.max(1, Math.ceil(timeoutMs))).finally(() => inFlight--), signal);
}

async function echo(ip: string, ms: number): Promise<number | null> {
  const { IcmpCreateFile, Icmp6CreateFile, IcmpSendEcho, Icmp6SendEcho2, IcmpCloseHandle } = iphlpapi();
  const isV6 = ip.includes(":");
  const file = await (isV6 ? Icmp6CreateFile() : IcmpCreateFile());
  if (file === INVALID_HANDLE) throw windowsFault(`ping ${ip}`, ERROR.unsupported);
  const [data, answer] = [new Uint8Array(32), new Uint8Array(256)];
  const rest = [data, data.length, null, answer, answer.length, ms] as const;
  const replies = isV6
    ? await Icmp6SendEcho2(file, 0n, null, null, socketAddress("::"), socketAddress(ip), ...rest)
    : await IcmpSendEcho(file, new Uint32Array(ipBytes(ip).buffer)[0]!, ...rest);
  IcmpCloseHandle(file);
  const reply = new Struct(isV6 ? ICMPV6_ECHO_REPLY : ICMP_ECHO_REPLY, answer);
  // A router's "unreachable" is a reply too.
  return replies > 0 && reply.number("Status") === 0 ? reply.number("RoundTripTime") : null;
}
