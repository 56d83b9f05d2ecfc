import assert from "node:assert/strict";
import { clause } from "../../../core/messages/why.ts";
import { createSocket } from "node:dgram";
import { join } from "node:path";
import { POWER_WINDOW_MS } from "../../../core/agent/power/power_actions.ts";
import { InterconnectError } from "../../../core/agent/interconnect/interconnect.ts";
import { StateFile } from "../../../core/agent/state/state_file.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { loadConfig } from "../../../core/config/load.ts";
import type { MachineFacts } from "../../../core/os/os.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { Machine, startOwnAgent, withAgents } from "./own_agents.ts";
import { elected } from "./two_agents.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { FakeWatchdog } from "./fake_watchdog.ts";
import { freePorts } from "../../unit/agent/helpers.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { until } from "../../kit/wait.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const KEY = new TextEncoder().encode("k".repeat(64));
const plugins = pluginLoader({ builtIns, dropInDirs: [] });

/** A machine that can have an EC2 instance ID, and records its power actions. */
class Instance extends Machine {
  readonly powered: string[] = [];

  constructor(dir: string, private readonly instance?: string) {
    super(dir, (action) => this.powered.push(action));
  }

  facts(): MachineFacts {
    return this.instance === undefined ? {} : { instance: this.instance };
  }
}

/** Writes one server's files and starts its agent. */
async function startAgent(dir: string, server: string, yaml: string, instance?: string) {
  const home = join(dir, server);
  await Deno.mkdir(home, { recursive: true });
  const path = join(home, "cluster.yaml");
  await Deno.writeTextFile(path, yaml);
  const os = new Instance(home, instance);
  const load = ({ text } = {}) => loadConfig(path, { plugins, server, text });
  const config = await load();
  const agent = await startOwnAgent({
    config,
    load,
    server,
    keys: new KeyRing([KEY]),
    os,
  });
  const group = () => agent.view().view.groups[0]!;
  return { server, agent, os, home, group };
}

/** A cluster whose group is a pair of scripts that log their calls. A marker file makes `stop` fail. */
function yamlOf(dir: string, ports: readonly number[], more = ""): string {
  const script = (verb: string) =>
    JSON.stringify([
      "sh",
      "-c",
      `echo "${verb} $BATON_SERVER $BATON_EVENT" >>"$0/log"; test ! -e "$0/no-$1"`,
      dir,
      verb,
    ]);
  return `
cluster: c
state: state
timing: { detection: 6s }
emergencyStop: stop-service
servers:
${ports.map((port, index) => `  server${index + 1}: { interconnect: "127.0.0.1:${port}" }`).join("\n")}
groups:
  failover1:
    resources:
      app:
        type: script
        start: ${script("start")}
        stop: ${script("stop")}
        deactivation: { retries: 0, finalAction: stop-service }
${more}`;
}

const linesOf = async (dir: string) => (await Deno.readTextFile(join(dir, "log"))).trim().split("\n");

Deno.test("two agents elect one active server, it leaves gracefully, the other takes over, and both exit cleanly", (t) =>
  withAgents(async (dir) => {
    using tieBreaker = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const accepting = (async () => {
      for await (const connection of tieBreaker) connection.close();
    })().catch(() => {});
    const yaml = yamlOf(
      dir,
      freePorts(2),
      `quorum: { nat: { type: tcp, host: 127.0.0.1, port: ${tieBreaker.addr.port} } }
monitors: { port: { type: tcp, host: 127.0.0.1, port: ${tieBreaker.addr.port}, interval: 1s, timeout: 900ms, retries: 9 } }`,
    );
    const [one, two] = await elected(await startAgent(dir, "server1", yaml), await startAgent(dir, "server2", yaml));
    assert.equal(two.group().status, "offline");
    await until("the other sees it", () => two.group().carrier === one.server);
    assert.deepEqual([one.os.armed, two.os.armed], [1, 0]);
    await until("nat is reached", () => one.agent.view().tieBreakers[0]?.reached === true);
    const view = one.agent.view();
    assert.equal(view.view.votes.quorum, true);
    assert.ok(view.paths[0]!.silentMs! < 6_000);
    const files = two.agent.view().file!.others.map(({ server, digest }) => [server, digest]);
    assert.deepEqual(files, [[one.server, view.configDigest]]);
    await until("the monitor has checked", () => one.agent.view().checks.port?.verdict.status === "normal");

    assert.match(
      clause(two.agent.request({ op: "move", group: "failover1", to: "server9", by: "test" })!),
      /There is no server server9; the servers of failover1 are server1, server2/,
    );

    assert.equal(one.agent.request({ op: "leave", by: "test" }), undefined);
    const ended = await one.agent.ended;
    assert.equal(ended.status, 0);
    await wording(t, ended.reason);
    assert.equal(one.os.armed, 0);
    assert.equal(one.agent.request({ op: "leave", by: "test" })?.kind, "agent-stopping");

    await until("the other is online", () => two.group().status === "online");
    // A graceful handover: the standby did not have to wait for the detection time.
    const trace = two.agent.view().reasons.map(({ code }) => code);
    assert.equal(trace.findLast((code) => code === "peer-left" || code === "peer-silent"), "peer-left");
    two.agent.request({ op: "leave", by: "test" });
    assert.equal((await two.agent.ended).status, 0);
    assert.equal(two.os.armed, 0);

    const lines = await linesOf(dir);
    assert.deepEqual(lines.slice(0, 2).sort(), ["stop server1 sweep", "stop server2 sweep"]);
    assert.deepEqual(lines.slice(2), [
      `start ${one.server} start`,
      `stop ${one.server} stop`,
      `start ${two.server} failover`,
      `stop ${two.server} stop`,
    ]);
    const journal = (await Deno.readTextFile(join(one.home, "state", "journal.jsonl"))).trim().split("\n");
    const codes = journal.map((line) => JSON.parse(line).code);
    for (const code of ["started", "swept", "claim", "won", "activated", "online", "leaving", "deactivated", "left"]) {
      assert.ok(codes.includes(code), code);
    }
    for (const { home } of [one, two]) {
      (await StateFile.open(join(home, "state"), { cluster: "c", server: "x" })).close();
    }
    tieBreaker.close();
    await accepting;
  }));

Deno.test("one dead tie-breaker of two is a warning, and is shown, while the other one keeps the vote", () =>
  withAgents(async (dir) => {
    using tieBreaker = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const port = freePort();
    const yaml = yamlOf(
      dir,
      freePorts(2),
      `quorum:
  nat: { type: tcp, host: 127.0.0.1, port: ${tieBreaker.addr.port} }
  endpoint: { type: http, url: "http://127.0.0.1:${port}/" }`,
    );
    const one = await startAgent(dir, "server1", yaml);
    try {
      await until(
        "both were asked",
        () => String(one.agent.view().tieBreakers.map(({ reached }) => reached)) === "true,false",
      );
      const { tieBreakers, view, reasons } = one.agent.view();
      assert.deepEqual(tieBreakers.map(({ name, reached }) => [name, reached]), [["nat", true], ["endpoint", false]]);
      await until("the engine knows", () => one.agent.view().view.tieBreaker?.reached === true);
      assert.equal(view.tieBreaker?.weak, true);
      const lost = reasons.filter(({ code, level }) => code === "tie-breaker-lost" && level === "warning");
      assert.equal(lost.filter(({ text }) => text.startsWith("The tie-breaker endpoint is unreachable:")).length, 1);
    } finally {
      one.agent.request({ op: "leave", by: "test" });
      await one.agent.ended;
    }
  }));

Deno.test("a restarted server keeps its state, and a group that an operator stopped stays stopped", () =>
  withAgents(async (dir) => {
    const yaml = yamlOf(dir, freePorts(1));
    const first = await startAgent(dir, "server1", yaml);
    await until("online", () => first.group().status === "online");
    const { epoch } = first.group();
    assert.equal(first.agent.request({ op: "stop", group: "failover1", by: "zoe" }), undefined);
    await until("down", () => first.group().status === "offline");
    first.agent.request({ op: "leave", by: "test" });
    assert.equal((await first.agent.ended).status, 0);

    const second = await startAgent(dir, "server1", yaml);
    await until("it says why", () => second.group().waiting?.text === "zoe stopped the group");
    assert.equal(second.group().epoch, epoch);
    assert.partialDeepStrictEqual(second.agent.view().reasons[0], { kind: "started", remembers: true });
    second.agent.request({ op: "start", group: "failover1", by: "zoe" });
    await until("online", () => second.group().status === "online");
    assert.ok(second.group().epoch > epoch);
    second.agent.request({ op: "leave", by: "test" });
    assert.equal((await second.agent.ended).status, 0);
  }));

Deno.test("the journal names a torn state file", () =>
  withAgents(async (dir) => {
    const yaml = yamlOf(dir, freePorts(1));
    await Deno.mkdir(join(dir, "server1", "state"), { recursive: true });
    await Deno.writeTextFile(join(dir, "server1", "state", "state.json"), "{");
    const { agent } = await startAgent(dir, "server1", yaml);
    const [complaint, started] = agent.view().reasons;
    assert.match(complaint!.text, /state\.json is corrupt .*saved as .*state\.json\.torn\.$/);
    assert.partialDeepStrictEqual(started, { kind: "started", remembers: false });
    agent.request({ op: "leave", by: "test" });
    await agent.ended;
  }));

Deno.test("an agent on a machine cloned from another's image discards the saved votes, and names their origin", () =>
  withAgents(async (dir) => {
    const yaml = yamlOf(dir, freePorts(1));
    const journalOn = async (instance: string) => {
      const { agent, group } = await startAgent(dir, "server1", yaml, instance);
      const reasons = [...agent.view().reasons];
      await until("its state is written", () => group().status === "online");
      agent.request({ op: "leave", by: "test" });
      await agent.ended;
      return reasons;
    };
    await journalOn("i-0aaaaaaaa");
    assert.partialDeepStrictEqual((await journalOn("i-0aaaaaaaa"))[0], { kind: "started", remembers: true });
    const [origin, started] = await journalOn("i-0bbbbbbbb");
    assert.equal(origin!.kind, "state-elsewhere");
    assert.match(origin!.text, /i-0aaaaaaaa.*i-0bbbbbbbb/);
    assert.partialDeepStrictEqual(started, { kind: "started", remembers: false });
  }));

Deno.test("an agent that can't bind its interconnect does not start and holds nothing", () =>
  withAgents(async (dir) => {
    const ports = freePorts(1);
    const taken = createSocket("udp4");
    await new Promise<void>((resolve) => taken.bind(ports[0]!, "127.0.0.1", () => resolve()));
    const yaml = yamlOf(dir, ports);
    await assert.rejects(startAgent(dir, "server1", yaml), InterconnectError);
    await new Promise<void>((resolve) => taken.close(() => resolve()));
    const { agent } = await startAgent(dir, "server1", yaml);
    agent.request({ op: "leave", by: "test" });
    assert.equal((await agent.ended).status, 0);
  }));

Deno.test("a second agent with the same state directory is refused and does not disturb the first", () =>
  withAgents(async (dir) => {
    const yaml = yamlOf(dir, freePorts(1));
    const { agent, group } = await startAgent(dir, "server1", yaml);
    await until("online", () => group().status === "online");
    await assert.rejects(startAgent(dir, "server1", yaml), /another agent is running/);
    assert.equal(group().status, "online");
    agent.request({ op: "leave", by: "test" });
    assert.equal((await agent.ended).status, 0);
  }));

Deno.test("a final action that stops the agent has its own exit status, whether or not all resources have stopped", () =>
  withAgents(async (dir) => {
    const never =
      "monitors: { never: { type: tcp, host: 127.0.0.1, port: 1, interval: 200ms, timeout: 100ms, retries: 0, " +
      "startDelay: 0s, recovery: { target: LocalServer, finalAction: stop-service } } }";
    const first = await startAgent(dir, "server1", yamlOf(dir, freePorts(1), never));
    const ended = await first.agent.ended;
    assert.deepEqual([ended.status, ended.left, ended.again], [3, undefined, undefined]);
    assert.match(ended.reason, /monitor never is in error/);
    assert.equal(first.os.armed, 0);

    const { agent, os, group } = await startAgent(dir, "server1", yamlOf(dir, freePorts(1)));
    await until("online", () => group().status === "online");
    await Deno.writeTextFile(join(dir, "no-stop"), "");
    agent.request({ op: "stop", group: "failover1", by: "test" });
    const left = await agent.ended;
    assert.deepEqual([left.status, left.left], [3, true]);
    assert.match(left.reason, /the resource "app" failed to stop/);
    assert.equal(os.armed, 1);
    assert.deepEqual(os.powered, []);
  }));

Deno.test("a configuration that a running agent can't load makes it exit gracefully, to be restarted", () =>
  withAgents(async (dir) => {
    const yaml = yamlOf(dir, freePorts(1));
    const { agent, os, group } = await startAgent(dir, "server1", yaml);
    await until("online", () => group().status === "online");
    // No group is running, so none has to be moved first.
    agent.request({ op: "stop", group: "failover1", by: "test" });
    await until("offline", () => group().status === "offline");
    const text = yaml.replace("emergencyStop: stop-service", "emergencyStop: shutdown");
    const { reach } = await agent.api.apply({ text, without: [], mayMove: true, by: "test" });
    assert.equal(reach, "agent");
    const { status, again } = await agent.ended;
    assert.deepEqual([status, again, os.armed], [0, true, 0]);
  }));

Deno.test("once a power action is an hour old, the running agent may take another, and reports that", () =>
  withAgents(async (dir) => {
    const state = join(dir, "server1", "state");
    await Deno.mkdir(state, { recursive: true, mode: 0o700 });
    // Long enough for a busy machine to start an agent before the hour is over.
    const time = new Date(Date.now() - POWER_WINDOW_MS + 4_000).toISOString();
    await Deno.writeTextFile(join(state, "power.json"), JSON.stringify([{ time, action: "reboot" }]), { mode: 0o600 });
    const { agent } = await startAgent(dir, "server1", yamlOf(dir, freePorts(1), "maxPowerActions: 1"));
    const allowed = () => agent.view().reasons.filter(({ kind }) => kind === "power-allowed");
    await until("it is reported", () => allowed().length === 1);
    agent.request({ op: "leave", by: "test" });
    assert.equal((await agent.ended).status, 0);
  }));

Deno.test("an abandoned agent ends at once and leaves the switch of a running group armed", () =>
  withAgents(async (dir) => {
    const { agent, os, group } = await startAgent(dir, "server1", yamlOf(dir, freePorts(1)));
    await until("online", () => group().status === "online");
    agent.abandon("SIGTERM came again");
    assert.deepEqual(await agent.ended, { status: 1, reason: "SIGTERM came again" });
    assert.equal(os.armed, 1);
    assert.ok(!(await linesOf(dir)).includes("stop server1 stop"));
  }));

Deno.test("an agent that can't persist its state exits with status 1 and reports why", (t) =>
  withAgents(async (dir) => {
    const { agent, os, home, group } = await startAgent(dir, "server1", yamlOf(dir, freePorts(1)));
    await until("online", () => group().status === "online");
    // In one step, because the agent may still be adding a file.
    await Deno.rename(join(home, "state"), join(home, "gone"));
    agent.request({ op: "stop", group: "failover1", by: "test" });
    const ended = await agent.ended;
    assert.equal(ended.status, 1);
    await wording(t, ended.reason.split(":")[0]!);
    assert.ok(agent.view().reasons.some(({ kind }) => kind === "state-lost"));
    // Stopping a group does not wait for the disk. If the agent exited before the stop was done, the switch takes over.
    assert.ok((await linesOf(dir)).includes("stop server1 stop") || os.armed === 1);
  }));

Deno.test("the watchdog is fed while a group is up, left to reset when the agent is abandoned, and stopped on a graceful exit", () =>
  withAgents(async (dir) => {
    const yaml = yamlOf(dir, freePorts(1)).replace("{ detection: 6s }", "fast\nwatchdog: { timeout: 1s }");
    const home = join(dir, "server1");
    await assert.rejects(
      startAgent(dir, "server1", yaml),
      /^WatchdogError: .*\/dev\/watchdog/,
    );
    const fake = await FakeWatchdog.make(home, {});
    const first = await startAgent(dir, "server1", yaml);
    await until("it is fed", async () => (await fake.written()).length >= 4);
    first.agent.request({ op: "leave", by: "test" });
    assert.equal((await first.agent.ended).status, 0);
    assert.match(await fake.written(), /^\n+V$/);

    await Deno.writeTextFile(join(home, "dev", "watchdog"), "");
    const second = await startAgent(dir, "server1", yaml);
    await until("it is fed", async () => (await fake.written()).length >= 4);
    second.agent.abandon("test");
    assert.equal((await second.agent.ended).status, 1);
    assert.match(await fake.written(), /^\n+$/);
  }));
