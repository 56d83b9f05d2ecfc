/**
 * Resets TCP connections with `ss --kill`. It runs in its own process, so thousands of them don't delay a heartbeat.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { SSH_PORT } from "../connections.ts";
import { checked } from "../exec.ts";
import { dropAddress, hasHostAddress } from "./netlink.ts";

/** The states in which the peer may still wait for something. */
const OPEN = ["established", "close-wait", "fin-wait-1", "last-ack", "closing"].flatMap((state) => ["state", state]);

/**
 * Resets the connections of a host address, and removes it. The address stops receiving first: otherwise a client that
 * reconnects at once would hang on its new connection.
 */
export async function closeAddress(ip: string, signal: AbortSignal): Promise<void> {
  if (!hasHostAddress(ip)) return;
  try {
    // IPv6 can send from an address that is gone. IPv4 needs the address, but not its local route.
    if (ip.includes(":")) dropAddress(ip);
    else await checked(["ip", "route", "flush", "table", "local", `${ip}/32`], { signal, brief: "change" });
    await reset(ip, [], signal);
  } finally {
    // Remove the address in any case: without that route it is unusable, but would look healthy to a later start.
    dropAddress(ip);
  }
}

/** Resets the inbound connections of an IPv4 address that stays, except those from the CIDR blocks in `spared`. */
export async function resetClients(ip: string, spared: readonly string[], signal: AbortSignal): Promise<void> {
  const listeners = await checked(["ss", "-Htln"], { signal });
  const ports = new Set(listeners.match(/:\d+(?=\s)/g));
  if (ports.size === 0) return;
  const inbound = `( ${[...ports].map((port) => `sport = ${port}`).join(" or ")} )`;
  await reset(ip, [inbound, ...spared.map((block) => `not dst ${block}`)], signal);
}

async function reset(ip: string, conditions: readonly string[], signal: AbortSignal): Promise<void> {
  const filter = [`src ${ip.includes(":") ? `[${ip}]` : ip}`, `sport != :${SSH_PORT}`, ...conditions].join(" and ");
  const lists = async (flags: string): Promise<boolean> =>
    (await checked(["ss", flags, ...OPEN, filter], { signal, brief: "change" })).trim() !== "";
  // Where the kernel can't kill sockets, ss succeeds and lists none.
  if (!await lists("-Htn") || await lists("-HtnK") || !await lists("-Htn")) return;
  throw new Fault(FAULT_CODES.internal, "ss --kill needs CAP_NET_ADMIN and a kernel with CONFIG_INET_DIAG_DESTROY", {
    symptom: "system-unsupported",
  });
}
