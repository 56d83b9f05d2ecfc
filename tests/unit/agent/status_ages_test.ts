import assert from "node:assert/strict";
import type { AgentView } from "../../../core/agent/view.ts";
import { StatusAges } from "../../../core/agent/status_ages.ts";
import { describeView } from "../../../core/messages/view.ts";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";
import { timerTest } from "../fake_clock.ts";
import { sleep } from "../../kit/wait.ts";

Deno.test("status ages: problems, the verdict and the locations of groups show how long they have lasted", () => {
  let world: World | undefined;
  const stage = new ScenarioRunner((last) => world = last);
  const perform = (...commands: string[]) => commands.forEach((command) => stage.perform(command));
  perform("cluster servers=server1,server2 witness", "group failover1", "start all", "run 5s");
  const agent = {
    view: () => ({ view: describeView(world!.machine("server2").engine!.view()) }) as unknown as AgentView,
  };
  const lasting = new StatusAges(agent, () => world!.nowMs);
  const agesAt = (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      perform("run 1s");
      lasting.view();
    }
    return lasting.view().lasting!;
  };
  lasting.view();
  const first = agesAt(3);
  assert.deepEqual([first.verdict, first.groups], [{ forMs: 3_000, seen: false }, {
    failover1: { forMs: 3_000, seen: false },
  }]);
  assert.deepEqual(first.problems, {});

  perform("crash server1");
  const after = agesAt(10);
  const { forMs, seen } = after.groups["failover1"]!;
  assert.ok(seen && forMs >= 4_000 && forMs <= 7_500, `${forMs}`);
  const silentMs = after.problems["server-silent server server1 "]!;
  assert.ok(silentMs > forMs && silentMs <= 10_000, `${silentMs}`);
  assert.equal(after.verdict.forMs, forMs, "down was critical, and no reserve is a warning");
});

timerTest("status ages: a starved agent skips the periodic check for problems, and resumes it afterwards", async () => {
  let world;
  const stage = new ScenarioRunner((last) => world = last);
  for (const command of ["cluster servers=server1,server2 witness", "group failover1", "start all", "run 5s"]) {
    stage.perform(command);
  }
  let checks = 0;
  const view = () => {
    checks++;
    return { view: describeView(world.machine("server2").engine.view()) };
  };
  const agent = { view, isStarved: true };
  const lasting = new StatusAges(agent);
  lasting.start();
  await sleep(30_000);
  assert.equal(checks, 0);
  agent.isStarved = false;
  await sleep(5_000);
  lasting.close();
  assert.ok(checks > 0);
});
