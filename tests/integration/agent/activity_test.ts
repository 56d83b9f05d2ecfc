/** Samples the I/O and CPU activity of a resource's real processes. */
import assert from "node:assert/strict";
import { sampleService } from "../../../core/agent/monitors/activity.ts";
import { MARK_VARIABLE, marked, RESOURCE_VARIABLE } from "../../../core/os/marked_processes.ts";
import script from "../../../plugins/script/resource.ts";
import { eventually } from "../../unit/agent/helpers.ts";

Deno.test("activity: a sample has the I/O of a resource, also of children that have ended", async () => {
  const mark = crypto.randomUUID();
  const resources = [{ name: "db", group: "g", plugin: script, options: new Map([["a", {}]]) }];
  const groups = [{ name: "g", servers: ["a"], mirrored: true, resources }];
  const parts = { os: { marked }, server: "a", groups, markOf: () => mark };
  const sample = () =>
    sampleService({ checks: { group: "g", resource: "db" } } as never, parts as never, new AbortController().signal);
  const child = new Deno.Command("sh", {
    args: ["-c", "head -c 9000000 /dev/zero >/dev/null; exec >&-; read line"],
    env: { [MARK_VARIABLE]: mark, [RESOURCE_VARIABLE]: "db" },
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  try {
    await new Response(child.stdout).text();
    child.kill("SIGSTOP");
    const { io, isAbsent, isBlocked } = await sample();
    assert.ok(io.get(child.pid)!.readBytes >= 9_000_000);
    assert.deepEqual([isAbsent, isBlocked], [false, false], "a stopped process waits for no disk");
  } finally {
    child.kill("SIGKILL");
    await child.stdin.close();
    await child.status;
  }
  assert.equal((await sample()).isAbsent, true);
});

Deno.test("activity: processes that saturate the machine are starved, and stopped ones are not", async () => {
  const mark = crypto.randomUUID();
  const resources = [{ name: "db", group: "g", plugin: script, options: new Map([["a", {}]]) }];
  const parts = { os: { marked }, server: "a", groups: [{ name: "g", servers: ["a"], resources }], markOf: () => mark };
  const monitor = { checks: { group: "g", resource: "db" } };
  const isStarved = async () => (await sampleService(monitor, parts, new AbortController().signal)).isStarved;
  const env = { [MARK_VARIABLE]: mark, [RESOURCE_VARIABLE]: "db" };
  const spin = () => new Deno.Command("nice", { args: ["-n", "19", "sh", "-c", "while :; do :; done"], env }).spawn();
  const children = Array.from({ length: 2 * navigator.hardwareConcurrency + 2 }, spin);
  try {
    await eventually("starved processes", isStarved);
    for (const child of children) child.kill("SIGSTOP");
    await eventually("stopped processes", async () => !await isStarved());
  } finally {
    for (const child of children) child.kill("SIGKILL");
    await Promise.all(children.map(({ status }) => status));
  }
});
