/**
 * Tests the limits of a block: when a newly configured resource fails to start and then to stop, Baton blocks the group
 * instead of powering off the server. The scenarios `new_resource_*` show the usual course.
 */
import assert from "node:assert/strict";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";

function cluster(options: string, third = "witness") {
  let world!: World;
  const stage = new ScenarioRunner((seen) => world = seen);
  const play = (...commands: string[]) => commands.forEach((command) => stage.perform(command));
  play(`cluster ${third}`, `group g resources=db,app retries=0 startup=manual ${options}`, "mistake server1 app");
  play("start all", "run 5s");
  return { play, one: world.machine("server1"), two: world.machine("server2") };
}

Deno.test("blocks: an old resource next to a new one keeps its final action", () => {
  const { play, one } = cluster("");
  play("fail activation server1 db 1", "fail deactivation server1 db 9", "start g", "run 2s");
  assert.ok(!one.powered);
});

Deno.test("blocks: an explicitly configured timeout action applies to a new resource too", () => {
  for (const options of ["", "deactivation-stall=shutdown"]) {
    const { play, one } = cluster(options);
    one.injectedFailures.misconfigured.clear();
    play("fail stall server1 app 9", "start g", "run 2s");
    assert.equal(one.powered, options === "");
  }
});

Deno.test("blocks: a standby that can't stop a resource stays powered on only if the resource is new", () => {
  for (const resources of [["app"], ["app", "db"]]) {
    const { play, one, two } = cluster("", "tie-breaker");
    one.conditions = { ...one.conditions, startupCleanupMs: 600_000 };
    play("kill server1", "start server1", "run 1s");
    one.deliver({ type: "swept", group: "g", failure: { code: 1, message: "typo" }, seen: true, resources });
    play("run 1s", "start g at=server2", "run 20s");
    const isNew = resources.length === 1;
    assert.deepEqual([one.powered, two.active("g")], [isNew, !isNew]);
  }
});

Deno.test("blocks: only the blocked server accepts an operator's unblock, and only once the block is confirmed", () => {
  const { play, one, two } = cluster("");
  const unblock = (at: typeof one) =>
    at.deliver({ type: "operator", request: { op: "unblock", group: "g", by: "alice" } })?.refused?.kind;
  assert.equal(unblock(one), "not-blocked");
  play("disk server1 200ms", "start g");
  for (let polls = 0; polls < 500 && one.engine!.queries.status("g") !== "offline-failure"; polls++) play("run 10ms");
  assert.equal(unblock(one), "block-unconfirmed");
  play("run 3s");
  assert.equal(unblock(two), "is-blocked");
  assert.equal(unblock(one), undefined);
});

Deno.test("blocks: one that no other server has recorded does not replace the lease", () => {
  const { play, one, two } = cluster("");
  play("slow server1 200ms", "start g", "run 300ms", "cut server1 server2", "witness server1 off", "run 20s");
  assert.deepEqual([one.active("g"), two.active("g")], [false, true]);
});
