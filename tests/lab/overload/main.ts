/**
 * Many groups with a short timing on an overloaded machine: do the servers shut each other down?
 *
 *     deno task suite tests/lab/overload [--groups 20] [--load 25] [--seconds 60] [--timing fast]
 *
 * Two servers and a tie-breaker, real agents on the sandbox, beside as many busy loops as `--load` says. Samples ten
 * times a second which groups really run where. A machine that is turned off stays off; one that is rebooted is back
 * after 5 s. Exit status 1 when a group was up on both, or when in the end no server runs.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { sleep } from "../../kit/wait.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { journalOf } from "../../kit/agents.ts";

const TIE_BREAKER = "10.0.10.100";
const POLL_INTERVAL_MS = 100;
const REBOOT_MS = 5_000;
/** The groups get this time to come up before the load begins. In milliseconds. */
const QUIET_MS = 15_000;

const USAGE = `deno task suite tests/lab/overload [--groups N] [--load N] [--seconds N]
                                   [--timing TIMING]

Runs many groups with a short timing on a machine that has too much to do. Shows
which groups are up where, and whether servers shut each other down.

  --groups N       how many groups; default 20
  --load N         how many processes compute meanwhile; default 25
  --seconds N      how long; default 60
  --timing TIMING  as in cluster.yaml; default fast

Exit status: 0 success; 1 a group was up twice, or no server runs in the end;
2 usage error.`;

const args = taskOptions(USAGE, {
  groups: { type: "string" },
  load: { type: "string" },
  seconds: { type: "string" },
  timing: { type: "string" },
});
const groups = Number(args.groups ?? 20);
const load = Number(args.load ?? 25);
const seconds = Number(args.seconds ?? 60);
const names = Array.from({ length: groups }, (_, index) => `g${index + 1}`);

await using cluster = await Cluster.on(loopback);
const topology = vipTopology({ servers: ["server1", "server2"] });
const sandbox = await startSandbox(topology);
cluster.cleanup.defer(() => sandbox.close());
const ports = topology.servers.map(() => freePort());
const busy: Deno.ChildProcess[] = [];

/** The file that is there while a group is up on a server. */
const flag = (server: string, group: string) => join(cluster.directory, server, "up", group);
const isUp = (server: string, group: string) => existsSync(flag(server, group));

function fileOf(server: string): string {
  const script = (name: string, verb: string) => `["sh", "-c", "${verb} $0", "${flag(server, name)}"]`;
  return `cluster: overload
state: state
timing: ${args.timing ?? "fast"}
servers:
  server1: { interconnect: 127.0.0.1:${ports[0]} }
  server2: { interconnect: 127.0.0.1:${ports[1]} }
quorum: { nat: { type: ping, addresses: [${TIE_BREAKER}] } }
groups:
${
    names.map((name) =>
      `  ${name}: { resources: { app-${name}: { type: script, start: ${script(name, "touch")}, stop: ${
        script(name, "rm -f")
      } } } }`
    ).join("\n")
  }
`;
}

for (const { name, mac } of topology.servers) {
  const machine = await cluster.add(name, fileOf(name), { mac, reachable: [TIE_BREAKER], env: sandbox.env(name) });
  await Deno.mkdir(join(machine.directory, "up"));
}
const machines = cluster.hosts;

const seen = { looks: 0, carried: 0, overlaps: 0, nowhere: 0, longestNowhereMs: 0 };
const powered: { server: string; action: string; atS: number }[] = [];
const off = new Set<string>();
const startedMs = performance.now();
let nowhereSinceMs: number | null = null;

/**
 * Simulates a machine's power action: clears the state that it loses with its power, and restarts it after a reboot.
 */
function simulatePower(machine: Machine): void {
  const path = join(machine.directory, "machine", "power");
  let action: string;
  try {
    ({ action } = JSON.parse(Deno.readTextFileSync(path)));
    Deno.removeSync(path);
  } catch {
    return;
  }
  powered.push({
    server: machine.name,
    action,
    atS: Math.round((performance.now() - startedMs - QUIET_MS) / 100) / 10,
  });
  off.add(machine.name);
  for (const name of names) if (isUp(machine.name, name)) Deno.removeSync(flag(machine.name, name));
  if (action !== "reboot") return;
  setTimeout(() => {
    off.delete(machine.name);
    machine.start();
  }, REBOOT_MS);
}

function sample(counts: boolean): void {
  for (const machine of machines) simulatePower(machine);
  if (!counts) return;
  let up = 0;
  for (const name of names) {
    const on = machines.filter((machine) => isUp(machine.name, name)).length;
    if (on > 0) up += 1;
    if (on > 1) seen.overlaps += 1;
  }
  seen.looks += 1;
  seen.carried += up;
  if (up > 0) nowhereSinceMs = null;
  else {
    seen.nowhere += 1;
    nowhereSinceMs ??= performance.now();
    seen.longestNowhereMs = Math.max(seen.longestNowhereMs, Math.round(performance.now() - nowhereSinceMs));
  }
}

function journal(machine: Machine): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { code } of journalOf(machine)) {
    if (["lease-lost", "emergency-stop-failed", "final-action", "won", "dual-active"].includes(code)) {
      counts[code] = (counts[code] ?? 0) + 1;
    }
  }
  return counts;
}

try {
  for (const machine of machines) machine.start();
  while (performance.now() - startedMs < QUIET_MS) {
    sample(false);
    await sleep(POLL_INTERVAL_MS);
  }
  for (let index = 0; index < load; index++) {
    busy.push(new Deno.Command("sh", { args: ["-c", "while :; do :; done"] }).spawn());
  }
  const untilMs = performance.now() + seconds * 1_000;
  while (performance.now() < untilMs) {
    sample(true);
    await sleep(POLL_INTERVAL_MS);
  }
  const report = {
    groups,
    load,
    seconds,
    loadAverage: Deno.loadavg()[0]!.toFixed(1),
    looks: seen.looks,
    carriedShare: Number((seen.carried / (seen.looks * groups)).toFixed(3)),
    looksWithNothingUp: seen.nowhere,
    longestNothingUpMs: seen.longestNowhereMs,
    overlaps: seen.overlaps,
    powered,
    offInTheEnd: [...off],
    journals: Object.fromEntries(
      machines.map((machine) => [machine.name, journal(machine)]),
    ),
  };
  console.log(JSON.stringify(report, null, 2));
  if (seen.overlaps > 0 || off.size === machines.length) Deno.exitCode = 1;
} finally {
  for (const child of busy) child.kill("SIGKILL");
  await Promise.all(busy.map((child) => child.status));
  await Promise.all(machines.map((machine) => off.has(machine.name) ? machine.kill() : machine.stop()));
}
