/** The exit status of `baton run`, which is what a service manager sees. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { until } from "../../kit/wait.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { exitStatusOf } from "../../kit/agents.ts";

const SOON = { withinMs: 90_000 };

/** Runs an agent with a monitor that always fails; resolves with its exit status and its standard error. */
async function exitOf(more: { finalAction?: string; broken?: boolean; stop?: boolean }): Promise<[number, string]> {
  await using cluster = await Cluster.on(loopback);
  const up = join(cluster.directory, "up");
  const file = `cluster: c
state: state
timing: fast
servers: { server1: { interconnect: "127.0.0.1:${freePort()}" } }
groups: { g: { resources: { app: { type: script, start: [touch, ${up}], stop: [rm, -f, ${up}] } } } }
monitors:
  never:
    type: tcp
    host: 127.0.0.1
    port: ${freePort()}
    interval: 300ms
    timeout: 200ms
    retries: 0
    startDelay: 0s
    recovery: { target: LocalServer, finalAction: ${more.finalAction ?? "none"} }
${more.broken ? "nonsense: 1\n" : ""}`;
  const machine = await cluster.add("server1", file, { isReal: true });
  machine.start();
  if (more.stop) await until("the group is up", () => existsSync(up), SOON);
  const status = await (more.stop ? machine.stop(SOON.withinMs) : exitStatusOf(machine, SOON));
  assert.equal(existsSync(up), false, "something of the group was left");
  return [status, machine.log()];
}

Deno.test("baton run exits with 0 when it is stopped, with 2 for an invalid configuration, and with 3 after a final action", async () => {
  const [stopped] = await exitOf({ stop: true });
  assert.equal(stopped, 0);
  const [wrong, problem] = await exitOf({ broken: true });
  assert.equal(wrong, 2, problem);
  assert.match(problem, /nonsense/);
  const [ended, output] = await exitOf({ finalAction: "stop-service" });
  assert.equal(ended, 3, output);
  assert.match(output, /final .*"stop-service"/);
});
