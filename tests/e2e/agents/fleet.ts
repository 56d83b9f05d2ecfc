/**
 * A cluster whose servers the tests add, remove and replace: agents with a witness in the sandbox, an HTTP service, and
 * its client.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { type Sandbox, startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback, type LoopbackCluster } from "../../kit/loopback.ts";
import { request } from "./counted_requests.ts";
import { allReady, ensureActiveOn, fileDigest } from "../../kit/agents.ts";
import { sleep, until } from "../../kit/wait.ts";
import { rejectUnknown } from "../../kit/unknown_options.ts";

const SERVICE = fileURLToPath(new URL("./http_service.ts", import.meta.url));
const SERVE = 'cd "$BATON_SANDBOX"; "$0" run -A -q "$1" port </dev/null >/dev/null 2>&1 & echo $! >pid';
const START = ["sh", "-c", SERVE, Deno.execPath(), SERVICE];
const STOP = ["sh", "-c", 'cd "$BATON_SANDBOX"; test -e pid || exit 0; kill "$(cat pid)"; rm -f pid port'];
const NAMES = ["server1", "server2", "server3"];
const BUCKET = "fleet-votes";

/** Server -> its `interconnect`. */
export type Servers = Record<string, string>;

export function freeAddress(host = "127.0.0.1"): string {
  return `${host}:${freePort()}`;
}

export function fileOf(
  servers: Servers,
  { timing = "{ detection: 6s }", group = "", more = "", ...unknown } = {},
): string {
  rejectUnknown(unknown);
  return `cluster: fleet
state: state
timing: ${timing}
servers:
${Object.entries(servers).map(([name, address]) => `  ${name}: { interconnect: "${address}" }`).join("\n")}
quorum: { witness: { type: s3, bucket: ${BUCKET} } }
groups:
  web:
    ${group}
    resources:
      app: { type: script, start: ${JSON.stringify(START)}, stop: ${JSON.stringify(STOP)} }
${more}`;
}

export class Fleet {
  constructor(private readonly kit: LoopbackCluster, readonly sandbox: Sandbox) {}

  /** Makes a new machine for a server. Its agent does not run yet. */
  async add(name: string, text: string, { ip = "", env = {}, ...more } = {}): Promise<Machine> {
    const mac = `02:00:00:00:00:0${this.kit.hosts.length}`;
    const machine = await this.kit.add(name, text, { ...more, mac, env: { ...this.sandbox.env(name), ...env } });
    if (ip) await Deno.writeTextFile(join(machine.directory, "machine", "nics", "eth0", "addresses", ip), "");
    return machine;
  }

  /** Starts a cluster. Resolves when its first server answers clients and the others are ready. */
  async start(servers: Servers, text = fileOf(servers), key = this.kit.key): Promise<Machine[]> {
    const machines: Machine[] = [];
    for (const [name, address] of Object.entries(servers)) {
      machines.push(await this.add(name, text, { key, ip: address.split(":")[0] }));
    }
    for (const machine of machines) machine.start();
    await ensureActiveOn(machines[0]!, machines.slice(1));
    await until("all are ready", async () => (await Promise.all(machines.map(allReady))).every(Boolean));
    await until("the service answers", () => answers(machines[0]!));
    return machines;
  }

  /**
   * Sends requests to the service on `activeServer` until the returned function is called, which asserts that none was
   * lost.
   */
  watch(activeServer: Machine): () => Promise<void> {
    const counts = { sent: 0, lost: 0 };
    let isRunning = true;
    const asking = (async () => {
      for (; isRunning; counts.sent += 1) {
        if (!await answers(activeServer)) counts.lost += 1;
        await sleep(20);
      }
    })();
    const end = () => (isRunning = false, asking);
    this.kit.cleanup.defer(end);
    return async () => {
      await end();
      assert.ok(counts.sent > 0);
      assert.equal(counts.lost, 0, `of ${counts.sent} requests`);
    };
  }
}

export async function answers({ directory }: Machine): Promise<boolean> {
  return await Deno.readTextFile(join(directory, "machine", "port")).then(request).then(() => true, () => false);
}

/** Runs a command against the agent of a machine, and asserts its exit status. */
export async function command(machine: Machine, words: string[], wanted = 0): Promise<string> {
  const { status, text } = await machine.ask(...words);
  assert.equal(status, wanted, text);
  return text;
}

export async function apply(machine: Machine, text: string, options: string[] = [], wanted = 0): Promise<string> {
  const path = join(machine.directory, "wanted.yaml");
  await Deno.writeTextFile(path, text);
  return await command(machine, ["apply", path, ...options], wanted);
}

export async function allRun(machines: readonly Machine[], text: string): Promise<void> {
  const digest = fileDigest(text);
  await until(
    "all run the file",
    async () => (await Promise.all(machines.map((one) => one.status()))).every((seen) => seen?.file.running === digest),
  );
}

/** Kills the active server's agent, and waits until `successor` responds in its place. Fails if both respond. */
export async function failsOver(activeServer: Machine, successor: Machine): Promise<void> {
  await activeServer.kill();
  await until(`${successor.name} answers`, () => answers(successor));
  assert.equal(await answers(activeServer), false);
}

export async function withFleet(work: (fleet: Fleet) => Promise<void>): Promise<void> {
  const kit = await Cluster.on(loopback);
  const fleet = new Fleet(kit, await startSandbox(vipTopology({ servers: NAMES }), { buckets: [BUCKET] }));
  kit.cleanup.defer(() => fleet.sandbox.close());
  await kit.run(() => work(fleet));
}
