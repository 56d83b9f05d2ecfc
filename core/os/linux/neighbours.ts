/**
 * Neighbour resolution on Linux: finds the machine that has an address, and announces that an address has moved here.
 * For IPv6, the kernel is made to send the query; `arp.ts` builds the other packets.
 *
 * @module
 */
import { createSocket } from "node:dgram";
import { delay } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { sharedRead } from "../../base/shared_read.ts";
import { confirmStart } from "../../base/stalls.ts";
import { checked, exec } from "../exec.ts";
import * as commands from "./commands.ts";
import { parseDetection, parseIpAddr, parseNeighbour } from "./ip_output.ts";
import type { Nic } from "../machine_state.ts";

const ENGLISH = { LC_ALL: "C" };
/** The interval between checks of duplicate address detection or of a neighbour entry. */
const POLL_INTERVAL_MS = 50;
/** Detection takes a second or two, far less than this many checks. */
const MAX_POLLS = 200;
/** The "discard" port, where nothing listens: the datagram only makes the kernel resolve the neighbour. */
const DISCARD_PORT = 9;
/** Enough for thousands of interfaces, as on a host of containers. */
const MAX_LISTING_BYTES = 4 * 1024 * 1024;

/** Returns the network interfaces. */
export const readNics: (signal: AbortSignal) => Promise<Nic[]> = sharedRead(async (signal) =>
  parseIpAddr(await checked(commands.showAddresses(), { env: ENGLISH, signal, brief: "query" }, MAX_LISTING_BYTES))
);

/**
 * Returns the hardware address of the machine that has `ip`, or null when none has answered after `timeoutMs`. It
 * also finds machines that do not answer pings.
 */
export async function whoHas(nic: string, ip: string, timeoutMs: number, signal: AbortSignal): Promise<string | null> {
  if (!ip.includes(":")) return await (await import("./arp.ts")).probe(nic, ip, timeoutMs, signal);
  // Fails when there is no entry to delete.
  await exec(commands.forgetNeighbour(nic, ip), { env: ENGLISH, signal });
  // Without a link-local address, the kernel resolves an IPv6 neighbour only when it has a packet to send.
  await sendFrom(nic, ip, signal);
  // iproute2 before 5.16 rejects this command, but the packet has already triggered the query.
  await exec(commands.resolveNeighbour(nic, ip), { env: ENGLISH, signal });
  const untilMs = performance.now() + timeoutMs;
  // Back off quickly: a response comes immediately if at all, and each poll spawns a program.
  for (let intervalMs = POLL_INTERVAL_MS;; intervalMs *= 4) {
    const last = performance.now() + intervalMs >= untilMs;
    await delay(Math.max(0, Math.min(intervalMs, Math.ceil(untilMs - performance.now()))), signal);
    const mac = parseNeighbour(await checked(commands.showNeighbour(nic, ip), { env: ENGLISH, signal }));
    if (mac !== null || last) return mac;
  }
}

/**
 * Announces that `ip` is on `nic` now, as a VRRP router does that becomes master (RFC 5798, section 6.4).
 */
export async function announce(nic: string, ip: string, signal: AbortSignal): Promise<boolean> {
  const arp = await import("./arp.ts");
  confirmStart(signal);
  return arp.announce(nic, ip);
}

/**
 * Waits until duplicate address detection has passed. When another machine has the address, removes it and throws a
 * fault.
 */
export async function awaitDetection(nic: string, ip: string, signal: AbortSignal): Promise<void> {
  const show = commands.showAddress(nic, ip);
  for (let attempt = 0; attempt < MAX_POLLS; attempt++) {
    const state = parseDetection(await checked(show, { env: ENGLISH, signal }));
    if (state === "passed") return;
    if (state === "failed") {
      await checked(commands.removeAddress(nic, ip), { env: ENGLISH, signal });
      throw new Fault(FAULT_CODES.addressTaken, `another machine on the network of ${nic} already uses ${ip}`, {
        symptom: "address-taken",
        remedy: `remove ${ip} from that machine, or choose another address`,
      });
    }
    await delay(POLL_INTERVAL_MS, signal);
  }
  throw new Fault(FAULT_CODES.internal, `duplicate address detection for ${ip} on ${nic} did not finish`, {
    symptom: "command-failed",
    uncertain: true,
  });
}

/** Lets the kernel announce an IPv6 address after its detection has passed, which is off by default. */
export async function notifyNeighbours(nic: string): Promise<void> {
  // `nic` is the name of an existing interface, so it can't change the path.
  await Deno.writeTextFile(`/proc/sys/net/ipv6/conf/${nic}/ndisc_notify`, "1");
}

/** Sends one byte to `ip` from the NIC's first address that is valid beyond the link. Does nothing when it has none. */
async function sendFrom(nic: string, ip: string, signal: AbortSignal): Promise<void> {
  const nics = await readNics(signal);
  const own = nics.find((one) => one.name === nic)?.addresses.find((one) =>
    /:/.test(one.ip) && !/^fe80:/i.test(one.ip)
  );
  // An unreachable network is not an error here: no machine there has the address.
  if (own !== undefined) await sendDatagram(own.ip, ip).catch(() => {});
}

/** Sends one byte from a local address, which makes the kernel resolve `to` with `from` as the source. */
function sendDatagram(from: string, to: string): Promise<void> {
  const socket = createSocket("udp6");
  return new Promise<void>((resolve, reject) => {
    socket.once("error", reject);
    socket.bind(
      0,
      from,
      () => socket.send(new Uint8Array(1), DISCARD_PORT, to, (error) => error ? reject(error) : resolve()),
    );
  }).finally(() => socket.close());
}
