/**
 * Installs Baton on a guest (a lab's container or virtual machine) as docs/setup.md says: the program, a
 * `cluster.yaml`, the key, and the unchanged systemd unit.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import type { Container } from "./container.ts";
import type { Guest } from "./guest.ts";
import type { Guests } from "./guests.ts";
import { bringBaton } from "./tested.ts";

const UNIT = fileURLToPath(new URL("../../../examples/baton.service", import.meta.url));
/** The same for all guests of a run. */
const KEY = crypto.getRandomValues(new Uint8Array(32)).toHex();

/**
 * A `cluster.yaml` of these guests, one of which is enough for a cluster. Its leases last a minute: on a busy machine a
 * guest may stall for seconds, and only few tests are about that.
 */
export function clusterFile(guests: readonly Guest[], rest: string, detection = "1m"): string {
  const servers = guests.map(({ name, ip }) => `${name}: { interconnect: ${ip} }`).join(", ");
  return `cluster: lab\nkey: baton.key\nstate: /var/lib/baton\ntiming: { detection: ${detection} }\nservers: { ${servers} }\n${rest}`;
}

/** Installs Baton on a guest. Nothing runs yet. */
export async function install(guests: Guests, guest: Guest, yaml: string): Promise<void> {
  await bringBaton(guests, "baton-executable");
  await guest.run("ln -sf /host/baton-executable /usr/local/bin/baton");
  await guest.write("/etc/baton/baton.key", KEY, "600");
  await guest.write("/etc/baton/cluster.yaml", yaml);
  await guest.write("/etc/systemd/system/baton.service", await Deno.readTextFile(UNIT));
  // Some tests cut the guest's power without warning.
  await guest.sync();
}

/** Sends a signal to the agent, if one runs. */
export function signalAgent(guest: Container, signal: Deno.Signal): Promise<void> {
  return guest.signal("baton", " run -c /etc/baton/", signal);
}

/** A unit that does nothing but run, as the service of a group. */
export async function installService(guest: Guest, name: string): Promise<void> {
  await guest.write(`/etc/systemd/system/${name}.service`, "[Service]\nExecStart=/bin/sleep infinity\n");
}

/** Runs `what`, and adds the agent's journal to the error if it fails. */
export async function withJournal(guest: Guest, what: () => Promise<void>): Promise<void> {
  try {
    await what();
  } catch (error) {
    const { out } = await guest.try("journalctl --no-pager -o short-monotonic -n 50 -u baton");
    throw new Error(`${(error as Error).message}\n${out}`);
  }
}
