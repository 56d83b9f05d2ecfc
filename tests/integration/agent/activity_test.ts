/** The I/O of a resource's real processes. */
import assert from "node:assert/strict";
import { sampleService } from "../../../core/agent/monitors/activity.ts";
import { MARK_VARIABLE, marked, RESOURCE_VARIABLE } from "../../../core/os/marked_processes.ts";
import script from "../../../plugins/script/resource.ts";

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
