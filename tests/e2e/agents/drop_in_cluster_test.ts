import assert from "node:assert/strict";
import type { AgentView } from "../../../core/agent/agent.ts";
import { exists, jsonOf } from "../../kit/agents.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { until } from "../../kit/wait.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";

/** A service as a drop-in: an address and a file. */
const RESOURCE = `export default {
  kind: "resource", description: "Carries.", options: { ip: { type: "address", required: true, description: "which" } },
  async activate({ os, options, signal }) { await os.addAddress("eth0", options.ip, signal); },
  async deactivate({ os, options, signal }) { await os.removeAddress(options.ip, signal); },
  async guard({ os, options }) { return [os.removeAddressCommand("eth0", options.ip)]; },
};
`;
const SPINNER = `export default {
  kind: "monitor", description: "Spins.", options: {}, defaults: { intervalMs: 300, timeoutMs: 300 },
  async check() { for (;;); },
};
`;
const FINE = `export default {
  kind: "monitor", description: "Is fine.", options: {}, defaults: { intervalMs: 300, timeoutMs: 3_000 },
  async check() { return { status: "normal", message: "fine", measurements: { answer: 42 } }; },
};
`;

/** Runs one server whose group is a drop-in, beside one drop-in that spins and one that does not. */
async function withServer(work: (server: Machine) => Promise<void>): Promise<void> {
  await using cluster = await Cluster.on(loopback);
  const file = `cluster: drop-ins
key: baton.key
state: state
timing: fast
servers:
  server1: { interconnect: 127.0.0.1:${freePort()} }
groups:
  failover1: { resources: { carry1: { type: carry, ip: 10.0.0.8 } } }
monitors:
  spinner1: { type: spinner }
  fine1: { type: fine }
`;
  const files = { "plugins/carry.js": RESOURCE, "plugins/spinner.js": SPINNER, "plugins/fine.ts": FINE };
  const server = await cluster.add("server1", file, { files });
  server.start();
  await work(server);
}

/** Waits until the group is online and both monitors have a result. Returns the PIDs of the drop-in hosts. */
async function settled(server: Machine): Promise<number[]> {
  let view: AgentView | undefined;
  await until("the group is online, and both monitors were asked", async () => {
    view = await jsonOf(server).catch(() => undefined);
    return view?.view.groups[0]?.status === "online" && view.checks.fine1?.verdict.status === "normal" &&
      view.checks.spinner1?.verdict.status === "unknown";
  }, { withinMs: 20_000 });
  assert.deepEqual(view!.checks.fine1?.verdict.measurements, { answer: 42 });
  assert.match(view!.checks.spinner1!.verdict.message, /no response within 300 ms|was killed/);
  const pids = view!.dropIns!.map(({ pid }) => pid).filter((pid): pid is number => pid !== null);
  assert.ok(pids.length >= 2 && !pids.includes(server.pid!));
  return pids;
}

const gone = (pids: number[]) => !pids.some(exists);

Deno.test("a group that is a drop-in starts and stops gracefully, whatever another drop-in does", async () => {
  await withServer(async (server) => {
    const pids = await settled(server);
    assert.deepEqual(server.addresses(), ["10.0.0.8"]);
    await until("the journal tells of the spinner", async () => {
      const view = await jsonOf(server);
      return view.reasons.some(({ code, text }) => code === "plugin" && text.includes("spinner"));
    }, { withinMs: 60_000 });
    assert.equal(await server.stop(), 0);
    assert.deepEqual(server.addresses(), []);
    assert.ok(gone(pids), "a host has outlived its agent");
  });
});

Deno.test("after kill -9 of the agent the dead man's switch removes a drop-in's address, and no host is left", async () => {
  await withServer(async (server) => {
    const pids = await settled(server);
    await server.kill();
    await until("the address is off", () => server.addresses().length === 0, { withinMs: 60_000 });
    await until("the hosts are gone", () => gone(pids), { withinMs: 60_000 });
  });
});
