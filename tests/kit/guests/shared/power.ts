/** The final actions `reboot` and `shutdown` on two guests. */
import assert from "node:assert/strict";
import { clusterFile, install } from "../baton.ts";
import type { Guest } from "../guest.ts";
import type { Guests } from "../guests.ts";
import { addressOf, OUTSIDE } from "../network.ts";

/** Short, because a server without stored state waits that long before it votes. */
const DETECTION = "30s";

/** A monitor that fails once a file exists, and whose final action reboots or shuts down the machine. */
const REST = `quorum: { outside: { type: ping, addresses: [${addressOf(OUTSIDE)}] } }
groups:
  web: { resources: { app: { type: script, start: [touch, /run/app], stop: [rm, -f, /run/app] } } }
monitors:
  off: { type: script, command: [test, "!", -e, /run/off], ACTION: shutdown }
  again: { type: script, command: [test, "!", -e, /run/again], ACTION: reboot }
`.replaceAll(/ACTION: (\w+)/g, "interval: 1s, retries: 0, recovery: { target: LocalServer, finalAction: $1 }");

async function start(guest: Guest, how: string): Promise<void> {
  await guest.run(how);
  await guest.up("(exec 3<>/dev/tcp/127.0.0.1/7711) 2>/dev/null");
}

const journal = (guest: Guest) => guest.run("baton journal -c /etc/baton/cluster.yaml --since 1h --json");

/** Has the agents, which the command `how` starts, reboot the second guest and then shut down the first. */
export async function rebootAndShutDown(guests: Guests, how: string): Promise<void> {
  const [one, two] = [guests.guest(1), guests.guest(2)];
  for (const guest of [one, two]) await install(guests, guest, clusterFile([one, two], REST, DETECTION));
  await Promise.all([start(one, how), start(two, how)]);
  const [known = ""] = (await journal(two)).split("\n");
  // Without this, the latest records may be in memory only. The first ones wait there for seconds.
  await two.up(`grep -qs ${JSON.parse(known).incarnation} /var/lib/baton/history.*`);
  await two.sync();
  await two.run("touch /run/again");
  await two.reboots(120_000);
  await start(two, how);
  assert.ok((await journal(two)).includes(known), `the history of two has lost: ${known}`);
  await one.up("[ -e /run/app ]");
  await one.run("touch /run/off");
  await one.off(120_000);
  // The other server has the group, and could not be shut down now, because no server would be left.
  await two.up("[ -e /run/app ]");
}
