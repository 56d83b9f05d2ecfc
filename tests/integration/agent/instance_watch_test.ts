/** Watching the other servers' EC2 instances, through the real SDK against the sandbox. */
import assert from "node:assert/strict";
import { InstanceWatch } from "../../../core/agent/power/instance_watch.ts";
import type { Event } from "../../../core/cluster/events.ts";
import type { LastHeard } from "../../../core/cluster/queries.ts";
import { vipTopology } from "../../../sandbox/mod.ts";
import { until } from "../../kit/wait.ts";
import { createSandboxBench } from "../conformance/sandbox_bench.ts";

Deno.test("instances: an unknown ID hides no other, a failure drops stale states, and only terminated is passed on", async () => {
  const topology = vipTopology();
  await using bench = await createSandboxBench(topology);
  const [other, own] = topology.servers.map(({ instanceId }) => instanceId);
  const lastContact: Record<string, LastHeard> = {
    server1: { incarnation: "a", instance: other, silentMs: 8 },
    forgotten: { incarnation: "b", instance: "i-00000000000000bad", silentMs: null },
    nameless: { incarnation: "c", instance: undefined, silentMs: null },
  };
  const events: Event[] = [];
  const watch = new InstanceWatch([...Object.keys(lastContact), "unheard"], {
    contexts: { of: () => bench.context({}), imds: bench.context({}).imds },
    lastHeard: (server) => lastContact[server],
    isolated: () => false,
    handle: (event) => void events.push(event),
  }, { shortestMs: 10, longestMs: 3_600_000 });
  const instance = bench.sandbox.region.instances.find(({ id }) => id === other)!;
  const stop = new AbortController();
  const running = watch.run(stop.signal);
  try {
    for (const state of ["running", "stopping", "stopped", "shutting-down"] as const) {
      instance.state = state;
      await until(state, () => watch.view.servers[0]?.state === state);
    }
    assert.deepEqual([watch.own, watch.view.servers.map(({ server }) => server), events], [own, ["server1"], []]);
    instance.state = "terminated";
    await until("it is passed on", () => events.length > 0);
    assert.deepEqual(events[0], { type: "terminated", server: "server1", incarnation: "a", instance: other });
    bench.sandbox.faults.add({ kind: "error", code: "UnauthorizedOperation", status: 403 });
    await until("it fails", () => watch.view.failure !== null);
    assert.deepEqual(watch.view.servers, []);
    assert.match(watch.view.failure!.message, /DescribeInstanceStatus/);
  } finally {
    stop.abort();
    await running;
  }
});
