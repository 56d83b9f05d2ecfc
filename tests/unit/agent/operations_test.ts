import assert from "node:assert/strict";
import { type AgentStatus, operateRpc, Operations } from "../../../core/agent/operations.ts";
import type { Ask } from "../../../core/agent/channel/rpc.ts";
import { pack, unpack } from "../../../core/agent/interconnect/packet.ts";
import type { HeartbeatGroup } from "../../../core/cluster/protocol/message.ts";
import { stateText } from "../../../core/cluster/state_text.ts";
import type { ForwardableRequest } from "../../../core/operations/operation.ts";
import { World } from "../../../core/simulation/world.ts";
import { sleep } from "../../kit/wait.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { heartbeatOf } from "./helpers.ts";

/** Returns the operation handlers of all servers of a cluster, connected to each other. */
function cluster() {
  const world = new World(clusterOf("three", 1), 1);
  world.startAll();
  world.run(12_000);
  const all = new Map<string, Operations>();
  const silent = new Set<string>();
  const received: ForwardableRequest[] = [];
  for (const machine of world.machines) {
    const here = (request: ForwardableRequest) => {
      received.push(request);
      return machine.deliver({ type: "operator", request })?.refused;
    };
    const ask: Ask = async (server, rpc, asked, signal) => {
      if (silent.has(server)) throw new Error("nobody listens there");
      const handler = all.get(server)!.handlers.find(({ name }) => name === rpc.name)!;
      // A JSON round trip, as over the network.
      const answer = await handler.answer(JSON.parse(JSON.stringify(asked)), { server: machine.name, signal });
      return rpc.answered.parse(answer);
    };
    const status = () => ({ server: machine.name, version: "1" }) as AgentStatus;
    all.set(
      machine.name,
      new Operations(machine.name, machine.engine!, here, ask, status, {
        nowMs: () => machine.engine!.state().local.nowMs,
      }, { recheck: () => Promise.resolve() }),
    );
  }
  return { world, silent, received, at: (server: string) => all.get(server)! };
}

const fail = { op: "fail-monitor", monitor: "service1", by: "alice" } as const;

Deno.test("operations: a forced failure finds the server on which the monitor runs", async () => {
  const { world, at } = cluster();
  const [activeServer] = world.online("failover1");
  const other = world.spec.servers.find((server) => server !== activeServer)!;
  assert.deepEqual(await at(other).execute({ ...fail, clear: false }), { on: activeServer });
  assert.equal(world.machine(activeServer!).engine!.view().monitors[0]!.forcedBy, "alice");
  assert.deepEqual(await at(other).execute({ ...fail, clear: true }), { on: activeServer });
  const refused = { kind: "monitor-not-forced", monitor: "service1", server: other } as const;
  assert.deepEqual(await at(other).execute({ ...fail, clear: true }), { on: other, refused });
  const here = await at(other).execute({ ...fail, clear: false }, other);
  assert.equal(here.refused?.kind, "monitor-not-running", "an operator who names a server means it");
});

Deno.test("operations: an operator names the server, which may refuse or not exist", async () => {
  const { world, at, silent } = cluster();
  const drain = { op: "drain", server: "server3", force: false, by: "alice" } as const;
  const asked = at("server1").execute(drain, "server2");
  // The heartbeat with the request comes later than the answer.
  await sleep(10);
  world.run(20);
  assert.deepEqual(await asked, { on: "server2" });
  assert.equal(world.machine("server1").engine!.queries.drained("server3"), true, "the asked server knows of it");
  const { on, refused } = await at("server1").execute({ ...drain, server: "server9" }, "server2");
  assert.deepEqual([on, refused?.kind], ["server2", "unknown-server"]);
  assert.equal((await at("server1").execute(drain, "server9")).refused?.kind, "unknown-server");
  silent.add("server2");
  await assert.rejects(at("server1").execute(drain, "server2"), /^Error: server2 .*: nobody listens there$/);
});

Deno.test("operations: another server gets the suspension of a group as a whole, and a refused request only once", async () => {
  const { world, at, received } = cluster();
  const suspend = { op: "suspend", monitor: "failover1", forMs: 60_000, by: "alice" } as const;
  const asked = at("server1").execute(suspend, "server2");
  await sleep(10);
  world.run(20);
  assert.deepEqual(await asked, { on: "server2" });
  const drain = { op: "drain", server: "server9", force: false, by: "alice" } as const;
  await at("server1").execute(drain, "server2");
  assert.deepEqual(received, [suspend, drain]);
});

Deno.test("operations: a dry run reports the outcome of a request, and changes nothing", async () => {
  const { world, at } = cluster();
  const [activeServer] = world.online("failover1");
  const other = world.spec.servers.find((server) => server !== activeServer)!;
  const { engine } = world.machine(other);
  const before = stateText(engine!.state());
  const move = { op: "move", group: "failover1", to: other, by: "alice" } as const;
  const { refused, took } = await at(other).dryRun(move);
  assert.equal(refused, undefined);
  assert.ok(took!.startMs! > 0, "the carrier says how long it took");
  assert.equal(took!.stopMs, null);
  assert.equal((await at(other).dryRun({ ...move, to: "server9" })).refused?.kind, "not-its-target");
  const drain = { op: "drain", server: other, force: false, by: "alice" } as const;
  assert.deepEqual(await at(other).dryRun(drain), {});
  assert.equal((await at(other).dryRun({ ...drain, server: "server9" })).refused?.kind, "unknown-server");
  assert.equal(stateText(engine!.state()), before);
});

Deno.test("operations: a request to leave is not accepted from another server, nor is an impossible number", () => {
  const taken = (asked: unknown) => operateRpc.asked.safeParse(asked).success;
  assert.ok(taken({ op: "suspend", monitor: "m", forMs: 1_000, by: "alice" }));
  assert.ok(!taken({ op: "leave", by: "alice" }));
  for (const forMs of [-1, 2 ** 60, null, "1"]) {
    assert.ok(!taken({ op: "suspend", monitor: "m", forMs, by: "alice" }), `${forMs}`);
  }
});

Deno.test("operations: an operator's long text is truncated, so that no server rejects the heartbeat", () => {
  const long = "because ".repeat(1_000);
  const asked = { op: "freeze", group: "g", note: { reason: long }, by: long } as const;
  const { note: { reason }, by } = operateRpc.asked.parse(asked) as typeof asked;
  assert.match(reason, /^because .*\.\.\.$/);
  assert.equal(reason, by);
  const heartbeat = (text: string) => {
    const intent = { version: 1, run: true, frozen: { reason: text }, by: text };
    const request = { version: 1, on: true, by: text, reason: text };
    const voteRecord = { epoch: 1, holder: null, won: false, released: true };
    const groupState = {
      voteRecord,
      idle: true,
      open: true,
      status: "offline",
      ready: true,
      errors: 0,
      intent,
      served: 0,
    };
    return heartbeatOf("server1", 1, {
      groups: { g: groupState as HeartbeatGroup },
      standing: { drain: { server1: request }, suspend: { m: request } },
    });
  };
  const key = new Uint8Array(32);
  const sent = (text: string) => unpack(key, "c", "server2", pack(key, "c", "server2", heartbeat(text)));
  assert.deepEqual(sent(long), heartbeat(reason));
  assert.deepEqual(sent(reason), heartbeat(reason));
});

Deno.test("operations: the status of every server is collected, and an unreachable one is named", async () => {
  const { at, silent } = cluster();
  silent.add("server3");
  const { server, statuses, missing } = await at("server2").statuses.read();
  assert.deepEqual([server, Object.keys(statuses).sort()], ["server2", ["server1", "server2"]]);
  assert.equal(statuses["server1"]!.server, "server1");
  assert.deepEqual(missing, [{ server: "server3", why: "nobody listens there" }]);
});

Deno.test("operations: a target that can't be probed need not be heard again if heartbeats are rare", async () => {
  const engine = {
    timingInUse: { intervalMs: 5_000 },
    queries: { needsCloud: () => true },
    view: () => ({ servers: [], groups: [{ name: "main", carrier: "a", servers: [{ name: "b", ready: true }] }] }),
    state: () => ({ peers: new Map([["b", { takenMs: 9_000, heartbeat: { incarnation: 1 } }]]) }),
  };
  const [blocked, clock] = [() => Promise.reject(new Error("the port is blocked")), { nowMs: () => 10_000 }];
  const { handlers } = new Operations("a", engine, () => undefined, blocked, () => ({}), clock, {});
  const operate = handlers.find(({ name }) => name === operateRpc.name)!;
  const move = { op: "move", group: "main", to: "b", force: false, by: "alice" };
  assert.equal(await operate.answer(move, { server: "b", signal: new AbortController().signal }), null);
});
