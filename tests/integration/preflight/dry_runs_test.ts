/** Which of an agent's preflights make dry runs, as EC2 sees them. */
import assert from "node:assert/strict";
import type { View } from "../../../core/cluster/view.ts";
import { PreflightRunner, type PreflightRunnerParts } from "../../../core/features/preflight/runner.ts";
import { until } from "../../kit/wait.ts";
import { onBench, type PreflightBench, SELF } from "./bench.ts";

function runnerOf({ config, os, contexts }: PreflightBench, more: Partial<PreflightRunnerParts> = {}) {
  const runner = new PreflightRunner({
    ...{ config, os, contexts, server: SELF, version: "1.0.0" },
    ask: () => Promise.reject(new Error("nobody is there")),
    paths: () => [],
    unclear: () => new Map(),
    view: () => ({ groups: [] }) as unknown as View,
    isOnline: () => false,
    probeWitness: () => Promise.resolve([]),
    publish: () => {},
    record: () => {},
    ...more,
  });
  return Object.assign(runner, { [Symbol.asyncDispose]: () => runner.close() });
}

const dryRuns = ({ sandbox }: PreflightBench) => sandbox.calls.list({ action: "ReplaceRoute" }).length;

Deno.test("scheduled preflights reuse their dry runs, and an operator's preflight makes them again", () =>
  onBench("vip", {}, async (bench) => {
    const preflight = { ...bench.config.preflight, intervalMs: 20 };
    const config = { ...bench.config, preflight };
    await using runner = runnerOf(bench, { config });
    runner.start();
    await until("the first preflight has ended", () => runner.state.own !== null, { withinMs: 30_000 });
    const once = dryRuns(bench);
    assert.ok(once > 0);
    // A new configuration is checked without the minimum time between two preflights.
    config.digest = "changed";
    await until("the second has ended", () => runner.state.own!.run > 1, { withinMs: 30_000 });
    assert.equal(dryRuns(bench), once);
    assert.ok(runner.state.own!.findings.some(({ message }) => message === "ec2:ReplaceRoute is allowed"));
    await runner.now(false);
    assert.equal(dryRuns(bench), 2 * once);
  }));

Deno.test("with scheduled dry runs turned off, a check of all servers waits for those of a peer", () =>
  onBench("vip", { file: [["state: state\n", "state: state\npreflight: { dryRunInterval: 0s }\n"]] }, async (bench) => {
    const config = { ...bench.config, preflight: { ...bench.config.preflight, intervalMs: 20 } };
    await Deno.mkdir(config.stateDir, { mode: 0o700 });
    await using peer = runnerOf(bench, { config });
    peer.start();
    await until("the first preflight has ended", () => peer.state.own !== null, { withinMs: 30_000 });
    assert.equal(dryRuns(bench), 0);
    assert.deepEqual(peer.obstacles(), []);
    await using asking = runnerOf(bench, {
      server: "server1",
      ask: (_server, request) => Promise.resolve(peer.answer(request)),
    });
    const { peers } = await asking.now(true);
    assert.ok(peers[SELF]!.findings.some(({ message }) => message === "ec2:ReplaceRoute is allowed"));
  }));

Deno.test("a dry run that gets no answer is not tried on the other route tables", () =>
  onBench("vip", {}, async (bench) => {
    bench.sandbox.faults.add({ kind: "error", code: "Unavailable", action: "ReplaceRoute" });
    await using runner = runnerOf(bench);
    await runner.now(false);
    const tried = bench.sandbox.calls.list({ action: "ReplaceRoute" }).map(({ params }) => params.RouteTableId);
    assert.equal(new Set(tried).size, 1);
    assert.ok(runner.state.own!.findings.some(({ symptom }) => symptom === "aws-failed"));
  }));
