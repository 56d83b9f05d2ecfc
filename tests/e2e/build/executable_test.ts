import assert from "node:assert/strict";
import { buildExecutable, type Built, runBare } from "./executable.ts";
import { describeMemory } from "./memory.ts";
import { startAlone } from "./alone.ts";
import { inDirectory } from "../../kit/directory.ts";

/** The limit of resident memory without AWS resources, in megabytes: no SDK is loaded. The runtime alone has 55. */
const MAX_PLAIN_MB = 105;
/** The limit from the start of the process to its first heartbeat. It allows for a busy machine. */
const MAX_FIRST_HEARTBEAT_MS = 3_000;

let built: Built;

Deno.test.beforeAll(async () => {
  built = await buildExecutable();
  console.log(`${built.printed}size: ${((await Deno.stat(built.path)).size / 1e6).toFixed(1)} MB`);
});

Deno.test.afterAll(async () => {
  await built?.remove();
});

Deno.test("the executable exits quietly when the reader of its output closes the pipe early", async () => {
  const child = new Deno.Command(built.path, { args: ["explain", "--json"], stdout: "piped", stderr: "piped" }).spawn();
  await child.stdout.cancel();
  const [{ code }, output] = await Promise.all([child.status, new Response(child.stderr).text()]);
  assert.deepEqual([code, output], [0, ""]);
});

Deno.test("the executable gives the same output and exit statuses as the source", () =>
  inDirectory(async (directory) => {
    const version = await runBare(built.path, ["version"], directory);
    assert.equal(version.status, 0);
    assert.match(version.out, /^baton \d+\.\d+\.\d+ \(.*, deno \d+\.\d+\.\d+.*\)\n$/);
    assert.equal((await runBare(built.path, [], directory)).status, 2);
    const typo = await runBare(built.path, ["staus"], directory);
    assert.equal(typo.status, 2);
    assert.match(typo.err, /did you mean status\?/);
    const missing = await runBare(built.path, ["check"], directory);
    assert.equal(missing.status, 2);
    assert.match(missing.err, /no configuration found at cluster\.yaml/);
    const silent = await runBare(built.path, ["status", "--url", "http://127.0.0.1:9"], directory);
    assert.equal(silent.status, 1);
    const key = await runBare(built.path, ["key"], directory);
    assert.match(key.out, /^[0-9a-f]{64}\n$/);
    const schema = await runBare(built.path, ["schema"], directory);
    assert.ok(JSON.parse(schema.out).properties.cluster);
    for (const name of ["run", "status", "check"]) {
      assert.match((await runBare(built.path, ["help", name], directory)).out, new RegExp(`^baton ${name}`));
    }
  }));

Deno.test("an agent without AWS resources soon sends a heartbeat, and does not load the SDK", async () => {
  const firstHeartbeatsMs: number[] = [];
  for (let run = 0; run < 5; run++) {
    const { firstHeartbeatMs, memory, second } = await startAlone(built.path);
    firstHeartbeatsMs.push(firstHeartbeatMs);
    assert.equal(second.status, 1);
    assert.match(second.err, /another agent is running with the state directory/);
    if (run === 4) console.log(`without AWS resources: ${describeMemory(memory)}`);
    assert.ok(memory.rssMb < MAX_PLAIN_MB, describeMemory(memory));
  }
  firstHeartbeatsMs.sort((a, b) => a - b);
  console.log(`start to first heartbeat: ${firstHeartbeatsMs.map(Math.round).join(", ")} ms`);
  assert.ok(firstHeartbeatsMs[2]! < MAX_FIRST_HEARTBEAT_MS);
});
