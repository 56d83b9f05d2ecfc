import assert from "node:assert/strict";
import { CheckLeftovers } from "../../../core/agent/monitors/monitor_runner.ts";
import { type Reason, warning } from "../../../core/cluster/reasons.ts";
import { createOs } from "../../../core/os/mod.ts";
import { MARK_VARIABLE } from "../../../core/os/marked_processes.ts";
import type { PluginContext } from "../../../core/plugin/contract.ts";
import { until } from "../../kit/wait.ts";

const never = new AbortController().signal;

function bench(everyMs = 0) {
  const found = { processes: [] as string[], looks: 0 };
  const os = {
    marked: () => {
      found.looks += 1;
      return Promise.resolve(found.processes);
    },
  };
  const noted: Reason[] = [];
  return {
    found,
    noted,
    leftovers: new CheckLeftovers("look1", ":m:", os, (reasons) => noted.push(...reasons), everyMs),
  };
}

Deno.test("check leftover processes: they are reported once, and again when their number has doubled", async () => {
  const { found, noted, leftovers } = bench();
  await leftovers.scan(never);
  assert.equal(noted.length, 0);
  found.processes = ["sleep (process 7)"];
  await leftovers.scan(never);
  await leftovers.scan(never);
  assert.equal(noted.length, 1);
  const facts = { kind: "check-leftovers", monitor: "look1" } as const;
  assert.deepEqual(noted, [warning({ ...facts, count: 1, processes: "sleep (process 7)" })]);
  found.processes = Array.from({ length: 8 }, (_, index) => `sleep (process ${index})`);
  await leftovers.scan(never);
  const processes = `${found.processes.slice(0, 5).join(", ")} and 3 more`;
  assert.deepEqual(noted[1], warning({ ...facts, count: 8, processes }));
});

Deno.test("check leftover processes: scans are rare, and a machine that can't list processes blocks nothing", async () => {
  const { found, leftovers } = bench(60_000);
  await leftovers.scan(never);
  await leftovers.scan(never);
  assert.equal(found.looks, 1);
  const noted: Reason[] = [];
  const hangs = { marked: () => new Promise<string[]>(() => {}) };
  const startedMs = performance.now();
  await new CheckLeftovers("look1", ":m:", hangs, (reasons) => noted.push(...reasons)).scan(AbortSignal.timeout(50));
  assert.ok(performance.now() - startedMs < 5_000);
  assert.deepEqual(noted, []);
});

Deno.test({
  name: "check leftover processes: a process that a real check has left is found by its mark",
  ignore: Deno.build.os !== "linux",
  async fn() {
    const os = await createOs();
    const mark = `:${crypto.randomUUID()}:`;
    const noted: Reason[] = [];
    const leftovers = new CheckLeftovers("look1", mark, os, (reasons) => noted.push(...reasons), 0);
    const seen: Record<string, string | undefined> = {};
    const context = leftovers.context(
      {
        exec: (_command: unknown, options: { env?: Record<string, string> }) => {
          Object.assign(seen, options.env);
          return Promise.resolve({ status: 0, stdout: "", stderr: "" });
        },
      } as unknown as PluginContext,
    );
    await context.exec(["true"]);
    assert.equal(seen[MARK_VARIABLE], mark);
    const child = new Deno.Command("sleep", { args: ["60"], env: { [MARK_VARIABLE]: mark } }).spawn();
    try {
      await until("it is reported", async () => {
        await leftovers.scan(never);
        return noted.length > 0;
      });
      assert.match(JSON.stringify(noted[0]), new RegExp(`sleep \\(process ${child.pid}\\)`));
    } finally {
      child.kill("SIGKILL");
      await child.status;
    }
  },
});
