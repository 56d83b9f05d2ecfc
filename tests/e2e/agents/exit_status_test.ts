/** The exit status of `baton run`, which is what a service manager sees. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { askToStop } from "../../../sandbox/demo/ask_to_stop.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { removeDirectory } from "../../../sandbox/demo/remove_directory.ts";
import { batonCommand } from "../../kit/baton.ts";

/** An agent that still runs after this time is killed. */
const KILL_AFTER_MS = 90_000;

/** Runs an agent with a monitor that always fails; resolves with its exit status and its standard error. */
async function exitOf(more: { finalAction?: string; broken?: boolean; stop?: boolean }): Promise<[number, string]> {
  const directory = await Deno.makeTempDir({ prefix: "baton-test-" });
  try {
    const path = join(directory, "cluster.yaml");
    const up = join(directory, "up");
    await Deno.writeTextFile(join(directory, "baton.key"), "ab".repeat(32), { mode: 0o600 });
    await Deno.writeTextFile(
      path,
      `cluster: c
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
${more.broken ? "nonsense: 1\n" : ""}`,
    );
    await using agent = batonCommand([
      "run",
      "-c",
      path,
      "--server",
      "server1",
      "--status",
      `127.0.0.1:${freePort()}`,
    ], {
      stdout: "null",
      stderr: "piped",
    }).spawn();
    const late = setTimeout(() => agent.kill("SIGKILL"), KILL_AFTER_MS);
    try {
      const output = new Response(agent.stderr).text();
      if (more.stop) {
        while (await Deno.stat(up).then(() => false, () => true)) {
          await new Promise((resolve) => setTimeout(resolve, 50));
        }
        askToStop(agent.pid);
      }
      const { code } = await agent.status;
      const left = await Deno.stat(up).then(() => true, () => false);
      assert.equal(left, false, "something of the group was left");
      return [code, await output];
    } finally {
      clearTimeout(late);
    }
  } finally {
    await removeDirectory(directory);
  }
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
