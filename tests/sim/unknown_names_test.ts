/** Each harness rejects a name that it does not know. Otherwise a rename turns a fault into a silent no-op. */
import assert from "node:assert/strict";
import { HEALTHY_WORK } from "../../core/simulation/conditions.ts";
import { failService } from "../../core/simulation/services.ts";
import { World } from "../../core/simulation/world.ts";
import { CheckedWorld } from "./checked_world.ts";
import { Search } from "./explore/search.ts";
import { VisitedStates } from "./explore/seen.ts";
import { planOf } from "./faults.ts";
import { history, play } from "./history.ts";
import { clusterOf } from "./kinds.ts";
import { hunt } from "./mutations/mutate.ts";
import { parsePlan } from "./plan.ts";
import { checkNames } from "./plan_names.ts";
import { Params } from "./runner.ts";
import { ScenarioRunner } from "./scenarios/scenario_runner.ts";

const planWith = (line) => parsePlan(`kind three\nquiet 1\n0 ${line}`);

Deno.test("unknown names: a plan's action, parameter, role or flag is thrown, and is no violation", () => {
  for (const line of ["typo", "kill typo=server1", "pause server=server1 for=1 typo", "kill server=@typo"]) {
    assert.throws(() => play(planWith(line)), /typo is unknown/, line);
  }
  assert.throws(() => play({ ...planWith("heal"), typo: true }), /typo is unknown/);
  assert.match(play(planWith("reach what=typo servers=none")).violation, /typo is unknown/);
});

Deno.test("unknown names: an action can't read a parameter that no plan may have", () => {
  assert.throws(() => new Params({ atMs: 0, what: "kill", params: {} }).has("typo"), /typo is unknown/);
});

Deno.test("unknown names: the generators of plans use none", () => {
  for (const filter of ["mirrored", "services", "combined", "pauses", "recovery", "overlap", "admin", "stops", "aws"]) {
    for (let seed = 1; seed <= 200; seed++) checkNames(planOf(seed, { [filter]: true }));
  }
});

Deno.test("unknown names: the options of a history, a cluster and a mutant", async () => {
  assert.throws(() => history(1, { typo: true }), /typo is unknown/);
  assert.throws(() => play(planWith("heal"), { typo: true }), /typo is unknown/);
  assert.throws(() => clusterOf("three", 1, { typo: true }), /typo is unknown/);
  assert.throws(() => clusterOf("three-and-typo", 1), /typo is unknown/);
  await assert.rejects(hunt({ name: "a fault", typo: true }, 1), /typo is unknown/);
});

Deno.test("unknown names: the conditions of the simulated world, whether replaced or changed", () => {
  const spec = clusterOf("two-and-witness", 1, { cloud: true });
  assert.throws(() => new World(spec, 1, { ...HEALTHY_WORK, typo: 1 }), /typo is unknown/);
  const world = new CheckedWorld(spec, 1), machine = world.machine("server1"), cloud = world.enableCloud();
  for (const part of [machine, world.network, world.witness, world.fence, cloud]) {
    assert.throws(() => part.conditions = { ...part.conditions, typo: 1 }, /typo is unknown/);
    assert.throws(() => part.conditions.typo = 1, /typo/);
  }
  for (const part of [world, machine]) assert.throws(() => part.typo = 1, /typo/);
  assert.throws(() => world.releases = { typo: 1 }, /typo is unknown/);
  assert.throws(() => cloud.setFault("server1", { kind: "typo" }), /typo is unknown/);
  assert.throws(() => cloud.setFault("server1", { kind: "down", typo: true }), /typo is unknown/);
  assert.throws(() => failService(world, machine, { typo: 1 }), /typo is unknown/);
});

Deno.test("unknown names: the commands, options and words of a scenario", () => {
  const commands = [
    ...["typo", "cluster typo", "cluster typo=1", "cluster keep=typo", "exclusion apart typo"],
    ...["group h typo", "group h stop-after=g stop-at=typo", "group h start-after=g:typo", "monitor n target=g typo"],
    ...["heal typo", "kill server1 typo", "crash server1 typo", "drain server1 typo", "cut server1 server2 typo"],
    ...["fail typo server1 app1", "fail activation server1 typo", "fail sweep server1 typo", "mistake server1 typo"],
    ...["lose server1 g typo", "stops server1 1s typo"],
    ...["failing all typo 1s too-slow", "failing all m 1s typo", "failing all m 1s too-slow typo"],
  ];
  for (const command of commands) {
    const runner = new ScenarioRunner();
    for (const line of ["cluster", "group g", "monitor m target=g"]) runner.perform(line);
    assert.throws(() => runner.perform(command), /typo is unknown|no command typo|usage: fail/, command);
  }
});

Deno.test("unknown names: the bounds of the explorer", () => {
  const bounds = { small: "three", only: ["kill", "crash server=server1"], budget: 1, haste: 1 };
  const search = (more) => new Search({ ...bounds, ...more }, VisitedStates.withCapacity(1_000));
  search({});
  for (const more of [{ typo: 1 }, { small: "typo" }, { only: ["kill server=typo"] }, { repairs: ["typo"] }]) {
    assert.throws(() => search(more), /typo/);
  }
});
