import assert from "node:assert/strict";
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { until } from "../../kit/wait.ts";
import { buildExecutable, type Built } from "./executable.ts";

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

async function clusterIn(directory: string): Promise<string> {
  await Deno.mkdir(join(directory, "machine", "nics"), { recursive: true });
  await Deno.mkdir(join(directory, "plugins"));
  await Deno.writeTextFile(join(directory, "plugins", "mine.js"), MONITOR);
  await Deno.writeTextFile(join(directory, "baton.key"), crypto.randomUUID(), { mode: 0o600 });
  const status = `127.0.0.1:${freePort()}`;
  await Deno.writeTextFile(
    join(directory, "cluster.yaml"),
    `cluster: replaced
key: baton.key
state: state
status: ${status}
servers:
  server1: { interconnect: 127.0.0.1:${freePort()} }
  server2: { interconnect: 127.0.0.1:${freePort()} }
groups:
  failover1:
    resources:
      app1: { type: script, start: ["true"], stop: ["true"] }
monitors:
  mine1: { type: mine }
`,
  );
  return `http://${status}/api/v1/status`;
}

Deno.test("an agent whose executable file was replaced starts drop-in hosts from the version that is running", async () => {
  const directory = await Deno.makeTempDir({ prefix: "baton-replaced-" });
  const path = join(directory, "baton");
  await Deno.copyFile(built.path, path);
  const url = await clusterIn(directory);
  const agent = new Deno.Command(path, {
    args: ["run", "--server", "server1"],
    cwd: directory,
    env: { PATH: "/usr/bin:/bin", HOME: "", NO_COLOR: "1", BATON_SANDBOX: join(directory, "machine") },
    clearEnv: true,
    stdin: "null",
    stdout: "null",
    stderr: "piped",
  }).spawn();
  const output = new Response(agent.stderr).text();
  /** Returns the PID of the drop-in's host if its latest check passed, or else undefined. */
  const host = async (): Promise<number | undefined> => {
    const status = await fetch(url).then((answer) => answer.json()).catch(() => undefined);
    return status?.checks.mine1?.verdict.status === "normal" ? status.dropIns[0].pid ?? undefined : undefined;
  };
  try {
    let before: number | undefined;
    await until("the drop-in was asked", async () => (before = await host()) !== undefined, SOON);
    await Deno.copyFile("/bin/true", join(directory, "new"));
    await Deno.rename(join(directory, "new"), path);
    Deno.kill(before!, "SIGKILL");
    await until("another process of the drop-in", async () => {
      const now = await host();
      return now !== undefined && now !== before;
    }, SOON);
    agent.kill("SIGTERM");
    assert.equal((await agent.status).code, 0);
    const left = [...Deno.readDirSync(join(directory, "state"))].filter(({ name }) => name.startsWith("running-"));
    assert.deepEqual(left, []);
    assert.doesNotMatch(await output, /Deprecation|DEP\d+/);
  } finally {
    try {
      agent.kill("SIGKILL");
    } catch {
      // It has already exited.
    }
    await agent.status;
    await output;
    await Deno.remove(directory, { recursive: true });
  }
});
