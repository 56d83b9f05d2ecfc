/** Agents that restart under a running group, with real dead man's switches. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Agent } from "../../../core/agent/agent.ts";
import { SwitchPidFiles } from "../../../core/agent/groups/switch_pid_files.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { loadConfig } from "../../../core/config/load.ts";
import { hasRestartJob } from "../../../core/os/linux/own_restart.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { until } from "../../kit/wait.ts";
import { freePorts } from "../../unit/agent/helpers.ts";
import { startOwnAgent, withAgents } from "./own_agents.ts";

const plugins = pluginLoader({ builtIns, dropInDirs: [] });
const ON_LINUX = { ignore: Deno.build.os !== "linux" };
const WAIT_MS = 60_000;

const online = (agent: Agent) =>
  until("online", () => agent.view().view.groups[0].status === "online", { withinMs: WAIT_MS });

async function clusterIn(dir: string) {
  const script = (verb: string) => JSON.stringify(["sh", "-c", `echo "${verb} $BATON_SERVER" >>"$0/log"`, dir]);
  const [a, b] = freePorts(2);
  const yaml = `cluster: c
state: state
timing: { detection: 6s }
emergencyStop: stop-service
servers: { a: "127.0.0.1:${a}", b: "127.0.0.1:${b}" }
groups: { main: { resources: { app: { type: script, start: ${script("start")}, stop: ${script("stop")} } } } }
`;
  const pathOf = (server: string) => join(dir, server, "cluster.yaml");
  const start = async (server: string) =>
    await startOwnAgent({
      config: await loadConfig(pathOf(server), { plugins, server }),
      server,
      keys: new KeyRing([new Uint8Array(64).fill(1)]),
      os: new SimulatedOs(join(dir, server), () => {}),
    });
  for (const server of ["a", "b"]) {
    await Deno.mkdir(join(dir, server));
    await Deno.writeTextFile(pathOf(server), yaml);
  }
  const [active, standby] = [await start("a"), await start("b")];
  await online(active);
  await until("the standby is ready", () => active.view().view.groups[0].servers[1].ready, { withinMs: WAIT_MS });
  await Deno.writeTextFile(join(dir, "log"), "");
  return {
    ...{ active, standby, start },
    switchPid: () => Number(Deno.readTextFileSync(new SwitchPidFiles(join(dir, "a", "state")).filesOf("main").pidFile)),
    edit: () => Deno.writeTextFile(pathOf("a"), "# edited\n", { append: true }),
    log: () => Deno.readTextFileSync(join(dir, "log")).split("\n").filter(Boolean),
  };
}

async function restart(agent: Agent) {
  await agent.restart("test");
  assert.equal((await agent.ended).status, 0);
}

async function stop(...agents: Agent[]) {
  for (const agent of agents) agent.request({ op: "leave", by: "test" });
  await Promise.all(agents.map(({ ended }) => ended));
}

function isSwitch(pid: number) {
  try {
    return Deno.readTextFileSync(`/proc/${pid}/cmdline`).includes("deadmans-switch");
  } catch {
    return false;
  }
}

Deno.test(
  "restart: no script runs, and each agent replaces its predecessor's switch",
  ON_LINUX,
  () =>
    withAgents(async (dir) => {
      const cluster = await clusterIn(dir);
      let { active } = cluster;
      for (let round = 0; round < 2; round++) {
        const before = cluster.switchPid();
        await restart(active);
        assert.ok(isSwitch(before), "the group is guarded between the agents");
        active = await cluster.start("a");
        await online(active);
        await until("the old switch has ended", () => !isSwitch(before), { withinMs: WAIT_MS });
        await until("the new one is noted", () => isSwitch(cluster.switchPid()), { withinMs: WAIT_MS });
        await until("the standby is reachable", () => active.view().view.votes.quorum, { withinMs: WAIT_MS });
      }
      assert.deepEqual(cluster.log(), []);
      await stop(active);
      await online(cluster.standby);
      assert.deepEqual(cluster.log(), ["stop a", "start b"]);
      await stop(cluster.standby);
    }),
);

Deno.test(
  "restart: without a next agent, the switch stops the group before the standby starts it",
  ON_LINUX,
  () =>
    withAgents(async (dir) => {
      const { active, standby, log } = await clusterIn(dir);
      await restart(active);
      assert.deepEqual(log(), []);
      await online(standby);
      assert.deepEqual(log(), ["stop a", "start b"]);
      await stop(standby);
    }),
);

Deno.test(
  "restart: after an edit of the configuration, the group is stopped as it was started",
  ON_LINUX,
  () =>
    withAgents(async (dir) => {
      const { active, standby, log, edit } = await clusterIn(dir);
      await edit();
      await restart(active);
      assert.equal(log()[0], "stop a");
      assert.ok(
        active.view().reasons.some((reason) => reason.kind === "restart-stops" && reason.cause === "configuration"),
      );
      await online(standby);
      await stop(standby);
    }),
);

Deno.test("restart: only a restart job of the agent's own unit counts, and none during a shutdown", () => {
  assert.ok(hasRestartJob(" 98 cron.service stop waiting\n412 baton.service restart running\n", "baton.service"));
  assert.ok(!hasRestartJob("412 baton.service stop running\n413 cron.service restart running\n", "baton.service"));
  assert.ok(!hasRestartJob("412 baton.service restart running\n413 shutdown.target start waiting\n", "baton.service"));
  assert.ok(!hasRestartJob("", "baton.service"));
});
