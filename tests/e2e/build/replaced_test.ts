import assert from "node:assert/strict";
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { until } from "../../kit/wait.ts";
import { buildExecutable, type Built } from "./executable.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { jsonOf } from "../../kit/agents.ts";

let built: Built;

Deno.test.beforeAll(async () => {
  built = await buildExecutable();
});

Deno.test.afterAll(async () => {
  await built?.remove();
});

const MONITOR = `export default {
  kind: "monitor",
  description: "Says that all is well.",
  options: {},
  defaults: { intervalMs: 200, timeoutMs: 5000, retries: 0 },
  async check() { return { status: "normal", message: "fine" }; },
};
`;

/** A busy machine needs some seconds. */
const SOON = { withinMs: 60_000 };

const FILE = `cluster: replaced
key: baton.key
state: state
servers:
  server1: { interconnect: 127.0.0.1:${freePort()} }
  server2: { interconnect: 127.0.0.1:${freePort()} }
groups:
  failover1:
    resources:
      app1: { type: script, start: ["true"], stop: ["true"] }
monitors:
  mine1: { type: mine }
`;

Deno.test("an agent whose executable file was replaced starts drop-in hosts from the version that is running", async () => {
  await using cluster = await Cluster.on(loopback);
  const executable = join(cluster.directory, "baton");
  await Deno.copyFile(built.path, executable);
  const machine = await cluster.add("server1", FILE, { executable, files: { "plugins/mine.js": MONITOR } });
  machine.start();
  /** Returns the PID of the drop-in's host if its latest check passed, or else undefined. */
  const host = async (): Promise<number | undefined> => {
    const status = await jsonOf(machine).catch(() => undefined);
    return status?.checks.mine1?.verdict.status === "normal" ? status.dropIns[0].pid ?? undefined : undefined;
  };
  const before = await until("the drop-in was asked", host, SOON);
  await Deno.copyFile("/bin/true", join(cluster.directory, "new"));
  await Deno.rename(join(cluster.directory, "new"), executable);
  Deno.kill(before, "SIGKILL");
  await until("another process of the drop-in", async () => ![undefined, before].includes(await host()), SOON);
  assert.equal(await machine.stop(), 0);
  const left = [...Deno.readDirSync(join(machine.directory, "state"))].filter(({ name }) =>
    name.startsWith("running-")
  );
  assert.deepEqual(left, []);
  assert.doesNotMatch(machine.log(), /Deprecation|DEP\d+/);
});
