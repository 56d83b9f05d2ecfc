/** When an agent's preflight finishes, and after how much silence it reports a path as dead. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Contexts } from "../../../core/agent/contexts.ts";
import type { View } from "../../../core/cluster/view.ts";
import { PreflightRunner, type PreflightRunnerParts } from "../../../core/features/preflight/runner.ts";
import { preflightAnswer } from "../../../core/features/preflight/rpc.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { loadConfig } from "../../../core/config/load.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { quiet } from "../../unit/agent/helpers.ts";
import { replaceClock } from "../../kit/clock.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep, until } from "../../kit/wait.ts";

const plugins = pluginLoader({ builtIns, dropInDirs: [] });

/** The runner of server1 in a cluster of two. */
function withRunner(
  timing: "fast" | "standard",
  parts: (config: ClusterConfig) => Partial<PreflightRunnerParts>,
  work: (runner: PreflightRunner) => Promise<void>,
): Promise<void> {
  return inDirectory(async (dir) => {
    const path = join(dir, "cluster.yaml");
    await Deno.writeTextFile(
      path,
      `cluster: c
key: baton.key
state: state
timing: ${timing}
servers:
  server1: { interconnect: 127.0.0.1:7001 }
  server2: { interconnect: 127.0.0.1:7002 }
quorum: { nat: { type: ping, addresses: [10.0.10.100] } }
groups:
  g:
    resources:
      db: { type: service, service: db }
`,
    );
    const config = await loadConfig(path, { plugins, server: "server1" });
    const os = new SimulatedOs(dir, () => {});
    const contexts = new Contexts("server1", os, { callTimeoutMs: 1_000 }, () => quiet, () => Infinity);
    const runner = new PreflightRunner({
      config,
      server: "server1",
      version: "1.0.0",
      os,
      contexts,
      ask: () => Promise.reject(new Error("nobody is there")),
      paths: () => [],
      unclear: () => new Map(),
      view: () => ({ groups: [] }) as unknown as View,
      isOnline: () => false,
      probeWitness: () => Promise.resolve([]),
      publish: () => {},
      record: () => {},
      ...parts(config),
    });
    try {
      await work(runner);
    } finally {
      await runner.close();
      contexts.close();
    }
  });
}

Deno.test("a path is dead after ten missed heartbeats, but never before three seconds", async () => {
  const silentFor = (silentMs: number) => ({ digest }: ClusterConfig) => ({
    ask: () => Promise.resolve(preflightAnswer({ version: "1.0.0", digest, paths: [], report: null })),
    paths: () => [{ server: "server2", path: 0, address: "127.0.0.1:7002", silentMs }],
  });
  const table: ["fast" | "standard", number, "ok" | "warning"][] = [
    ["fast", 2_900, "ok"],
    ["fast", 3_100, "warning"],
    ["standard", 9_900, "ok"],
    ["standard", 10_100, "warning"],
  ];
  for (const [timing, silentMs, status] of table) {
    await withRunner(timing, silentFor(silentMs), async (runner) => {
      const { own } = await runner.now(false);
      const path = own?.findings.find(({ subject }) => subject === "server2 -> server1");
      assert.equal(path?.status, status, `${timing}, ${silentMs} ms: ${path?.message}`);
    });
  }
});

Deno.test("closing waits for the preflight that is in flight", async () => {
  let [begun, over] = [false, false];
  const ask: PreflightRunnerParts["ask"] = (_server, _question, signal) => {
    begun = true;
    return new Promise((_, reject) =>
      signal.addEventListener("abort", async () => {
        await sleep(50);
        over = true;
        reject(signal.reason);
      })
    );
  };
  await withRunner("fast", () => ({ ask }), async (runner) => {
    const asked = runner.now(false);
    asked.catch(() => {});
    await until("it is in flight", () => begun);
    await runner.close();
    assert.ok(over);
  });
});

Deno.test("the findings of a scheduled preflight are journaled right after it, and not only with the next one", async () => {
  const found: string[] = [];
  let [asked, before] = [0, 0];
  const parts = (config: ClusterConfig): Partial<PreflightRunnerParts> => ({
    config: { ...config, preflight: { ...config.preflight, intervalMs: 50 } },
    ask: () => {
      asked++;
      return Promise.reject(new Error("nobody is there"));
    },
    record: (reasons) => {
      if (found.length === 0) before = asked;
      found.push(...reasons.map(({ kind }) => kind));
    },
  });
  await withRunner("fast", parts, async (runner) => {
    runner.start();
    await until("it is reported", () => found.length > 0);
  });
  assert.deepEqual(found, ["preflight-unready"]);
  // One RPC for the preflight, and one for the peers' own results.
  assert.equal(before, 2);
});

Deno.test("a scheduled preflight waits for memory, unless it is a standby's or repeats an error", async () => {
  let [availableBytes, isOnline, asked, runs] = [35e6, true, 0, 0];
  const parts = (config: ClusterConfig): Partial<PreflightRunnerParts> => ({
    config: { ...config, preflight: { ...config.preflight, intervalMs: 50 } },
    availableBytes: () => availableBytes,
    isOnline: () => isOnline,
    ask: () => (asked++, Promise.reject(new Error("nobody is there"))),
    publish: () => void runs++,
  });
  let skippedMs = 0;
  using _clock = replaceClock((realMs) => realMs + skippedMs);
  const endings: Record<string, (runner: PreflightRunner) => unknown> = {
    "memory is back": () => availableBytes = 200e6,
    "the group has left": () => isOnline = false,
    "ten minutes": () => skippedMs += 600_000,
    "an operator asks": (runner) => runner.now(false),
  };
  for (const [what, end] of Object.entries(endings)) {
    [availableBytes, isOnline, asked, runs] = [35e6, true, 0, 0];
    await withRunner("fast", parts, async (runner) => {
      runner.start();
      await until("the peer's report is refreshed meanwhile", () => asked >= 3);
      assert.equal(runs, 0, what);
      await end(runner);
      await until(`a preflight after ${what}`, () => runs > 0);
      assert.notDeepEqual(runner.obstacles(), []);
      [availableBytes, isOnline, runs] = [35e6, true, 0];
      await until("the error is tested again", () => runs > 1);
    });
  }
});

Deno.test("a preflight that waits for memory queries the peers no more often than usual", async () => {
  let [looks, asked] = [0, 0];
  const parts = (config: ClusterConfig): Partial<PreflightRunnerParts> => ({
    config: { ...config, preflight: { ...config.preflight, intervalMs: 50 } },
    availableBytes: () => (looks++, 35e6),
    isOnline: () => true,
    ask: () => (asked++, Promise.reject(new Error("nobody is there"))),
  });
  await withRunner("fast", parts, async (runner) => {
    // The runner's timers still fire, but no interval passes on its clock. Nor would the deadline of `until`.
    const nowMs = performance.now();
    using _clock = replaceClock(() => nowMs);
    runner.start();
    for (let polls = 0; looks < 4 && polls < 500; polls++) await sleep(20);
    assert.ok(looks >= 4);
    assert.equal(asked, 1);
  });
});
