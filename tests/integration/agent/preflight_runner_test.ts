/** Two agents each run their own preflight, and exchange the results over the interconnect. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Agent } from "../../../core/agent/agent.ts";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { preflightAnswer, preflightRpc, queryPreflight } from "../../../core/features/preflight/rpc.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { loadConfig } from "../../../core/config/load.ts";
import { Machine, startOwnAgent, withAgents } from "./own_agents.ts";
import { endpointOf, TOKEN } from "../../unit/http/endpoint.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { freePorts } from "../../unit/agent/helpers.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { until } from "../../kit/wait.ts";

const KEY = "k".repeat(64);
const plugins = pluginLoader({ builtIns, dropInDirs: [] });

function yamlOf(ports: readonly number[], more = ""): string {
  return `cluster: preflights
key: baton.key
state: state
timing: fast
servers:
  server1: { interconnect: 127.0.0.1:${ports[0]} }
  server2: { interconnect: 127.0.0.1:${ports[1]} }
quorum: { nat: { type: ping, addresses: [10.0.10.100] } }
groups:
  failover1:
    startup: manual
    resources:
      db: { type: service, service: db }
${more}`;
}

async function startAgent(dir: string, server: string, yaml: string) {
  const home = join(dir, server);
  await Deno.mkdir(join(home, "services"), { recursive: true });
  await Deno.mkdir(join(home, "reach"), { recursive: true });
  await Deno.writeTextFile(join(home, "services", "db"), "stopped");
  await Deno.writeTextFile(join(home, "reach", "10.0.10.100"), "1");
  await Deno.writeTextFile(join(home, "baton.key"), KEY, { mode: 0o600 });
  const path = join(home, "cluster.yaml");
  await Deno.writeTextFile(path, yaml);
  const os = new Machine(home);
  const load = (file: string) => loadConfig(file, { plugins });
  const config = await loadConfig(path, { plugins, server });
  const agent = await startOwnAgent({
    config,
    server,
    version: "1.0.0",
    keys: new KeyRing([new TextEncoder().encode(KEY)]),
    os,
    load,
  });
  return { agent, home };
}

const stop = async (...agents: { agent: Agent }[]) => {
  for (const { agent } of agents) agent.abandon("the test is over");
  await Promise.all(agents.map(({ agent }) => agent.ended));
};

/**
 * Waits for a preflight to which server2 has responded. A preflight waits only briefly for a peer, so on a busy machine
 * it may rightly report that there was no response.
 */
function answeredPreflight(agent: Agent, all: boolean) {
  return until("server2 responds to a preflight", async () => {
    const found = await agent.api.preflight(all);
    const hasResponded = !found.own?.findings.some(({ code }) => code === FAULT_CODES.path);
    return hasResponded && (!all || found.peers.server2 !== undefined) && found;
  }, { everyMs: 200 });
}

Deno.test("an operator's preflight of all servers through one agent shows what would fail on the other", () =>
  withAgents(async (dir) => {
    // A preflight warns about a machine that is too slow for the timing, as a busy one is for `fast`.
    const yaml = yamlOf(freePorts(2)).replace("timing: fast", "timing: { detection: 60s }");
    const one = await startAgent(dir, "server1", yaml);
    const two = await startAgent(dir, "server2", yaml);
    try {
      const isConnected = (agent: Agent) => agent.view().paths.every(({ silentMs }) => silentMs !== null);
      await until("both hear each other", () => isConnected(one.agent) && isConnected(two.agent));
      await Deno.remove(join(two.home, "services", "db"));

      const found = await answeredPreflight(one.agent, true);
      assert.equal(found.own?.server, "server1");
      assert.deepEqual(found.own.findings.filter(({ status, code }) => status !== "ok" && code !== 43), []);
      const clock = found.own.findings.find(({ message }) => message.startsWith("the clock of server2"));
      assert.equal(clock?.status, "ok");
      assert.ok(
        found.own.findings.some(({ subject, message }) => subject === "server2 -> server1" && / is up$/.test(message)),
      );
      assert.ok(
        found.own.findings.some(({ subject, message }) => subject === "server1 -> server2" && / is up$/.test(message)),
      );
      assert.ok(found.peers.server2?.findings.some(({ subject, code }) => subject === "db" && code === 5));
      assert.deepEqual(found.readiness.map(({ server, ready }) => [server, ready]), [["server1", true], [
        "server2",
        false,
      ]]);

      // It appears in the status, and once in the journal.
      assert.match(
        one.agent.view().preflight!.readiness[1]!.message,
        /server2 .*failover1: db \(5 : .*service db\b/,
      );
      const lines = () => one.agent.view().reasons.filter(({ code }) => code.startsWith("preflight-"));
      assert.deepEqual(lines().map(({ code, group }) => [code, group]), [["preflight-unready", "failover1"]]);
      await one.agent.api.preflight(true);
      assert.equal(lines().length, 1);
      // It is only informational: no server becomes ineligible.
      assert.ok(one.agent.view().view.groups[0]!.servers.every(({ ready }) => ready));
    } finally {
      await stop(one, two);
    }
  }));

Deno.test("differing configurations are reported, and a server that is not running does not count as healthy", () =>
  withAgents(async (dir) => {
    const ports = freePorts(2);
    const one = await startAgent(dir, "server1", yamlOf(ports));
    const two = await startAgent(dir, "server2", `${yamlOf(ports)}# another\n`);
    try {
      await until(
        "the one hears the other",
        () => one.agent.view().view.servers.find(({ name }) => name === "server2")?.silentMs !== null,
      );
      const { own } = await answeredPreflight(one.agent, false);
      assert.ok(
        own?.findings.some(({ subject, code, status }) => subject === "server2" && code === 45 && status === "warning"),
      );
    } finally {
      await stop(two);
    }
    try {
      assert.ok((await one.agent.api.preflight(true)).own !== null);
      const gone = () => one.agent.view().preflight!.readiness.find(({ server }) => server === "server2")!;
      await until("that it is gone is noticed", () => gone().ready === false);
      assert.match(gone().message, /^server2 can't take over failover1 now: it has (?:left|been unreachable)/);
    } finally {
      await stop(one);
    }
  }));

Deno.test("the status endpoint runs a preflight for the operator only", async () => {
  const asked: boolean[] = [];
  const state = { own: null, peers: {}, readiness: [] };
  const preflight = (all: boolean) => {
    asked.push(all);
    return Promise.resolve(state);
  };
  const post = (headers: HeadersInit) =>
    endpointOf({ preflight })(
      new Request("http://localhost/api/v1/operations/preflight", { method: "POST", headers, body: '{"all":true}' }),
    );
  const refused = await post({});
  assert.deepEqual([refused.status, refused.headers.get("WWW-Authenticate")], [401, "Bearer"]);
  await refused.body?.cancel();
  assert.deepEqual(asked, []);
  const answer = await post({ Authorization: `Bearer ${TOKEN}` });
  assert.deepEqual(await answer.json(), state);
  assert.deepEqual(asked, [true]);
});

Deno.test("a peer's malformed response is rejected, and overlong text is truncated", async () => {
  const long = "x".repeat(5_000);
  const finding = { status: "error" as const, code: 5, subject: "a", message: long, remedy: long, group: null };
  const report = {
    server: "b",
    version: "1",
    digest: "d",
    run: 1,
    at: "",
    elapsedMs: 1,
    findings: Array(500).fill(finding),
  };
  const answer = preflightAnswer({ version: "1", digest: "d", paths: [], report });
  const reply = await queryPreflight(() => Promise.resolve(answer));
  assert.ok(typeof reply !== "string");
  assert.equal(reply.report?.findings.length, 300);
  assert.equal(reply.report?.findings[0]?.message.length, 600);
  assert.ok(Math.abs(reply.offsetMs) < 1_000);
  for (const malformed of [null, {}, { wallMs: "now" }, { wallMs: 1, state: { version: 1 } }]) {
    assert.equal(preflightRpc.answered.safeParse(malformed).success, false);
  }
  assert.equal(await queryPreflight(() => Promise.reject(new Error("no"))), "no");
});

Deno.test("a move to a server that fails its preflight is refused, and accepted right after the fix", () =>
  withAgents(async (dir) => {
    const yaml = yamlOf(freePorts(2)).replace("timing: fast", "timing: { detection: 6s }");
    const [one, two] = [await startAgent(dir, "server1", yaml), await startAgent(dir, "server2", yaml)];
    const move = { op: "move", group: "failover1", to: "server2", by: "alice" } as const;
    const unit = join(two.home, "services", "db");
    await until("both are ready", () => one.agent.view().view.groups[0]!.servers.every(({ ready }) => ready));
    await Deno.remove(unit);
    await two.agent.api.preflight(false);
    await until("server1 has fetched the report", () => one.agent.view().preflight!.peers.server2 !== undefined);
    for (const { agent: { operations } } of [one, two]) {
      assert.equal((await operations.dryRun(move)).refused?.kind, "target-unfit");
      assert.equal((await operations.execute(move, "server2")).refused?.kind, "target-unfit");
      assert.equal((await operations.dryRun({ ...move, force: true })).refused, undefined);
    }
    await Deno.writeTextFile(unit, "stopped");
    assert.deepEqual(await one.agent.operations.execute(move), { on: "server1" });
    assert.deepEqual(two.agent.view().view.servers[1]!.obstacles, []);
  }));
