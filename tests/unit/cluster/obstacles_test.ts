import assert from "node:assert/strict";
import { serverStateSchema } from "../../../core/agent/schemas.ts";
import { MAX_OBSTACLES, type Obstacle, obstaclesForHeartbeat } from "../../../core/cluster/protocol/obstacle.ts";
import { planDrill } from "../../../core/features/drill/refusals.ts";
import { problemsOf } from "../../../core/problems/problems.ts";
import { moveTargets } from "../../../core/problems/standbys.ts";
import { describeProblem } from "../../../core/messages/problems/describe.ts";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";
import { heartbeatOf } from "../agent/helpers.ts";

const BROKEN: Obstacle = { kind: "preflight", group: "g", name: "db", blocks: true, code: 5, message: "missing" };

/**
 * Returns a cluster in which server1 is active and server2 reports `obstacle`, a known reason why it might fail to take
 * over.
 */
function cluster(obstacle: Obstacle, votes = "servers=server1,server2 witness", group = "") {
  let world!: World;
  const stage = new ScenarioRunner((made) => world = made);
  for (const command of [`cluster ${votes}`, `group g ${group}`.trim(), "start all", "run 10s"]) stage.perform(command);
  const report = (server: string, ...obstacles: Obstacle[]): void => {
    world.machine(server).deliver({ type: "obstacles", obstacles });
    world.run(500);
  };
  report("server2", obstacle);
  const seen = (server = "server1") => ({ view: world.machine(server).engine!.view() });
  const move = (force = false) =>
    world.machine("server1").deliver({
      type: "operator",
      request: { op: "move", group: "g", to: "server2", force, by: "alice" },
    })?.refused?.kind;
  const active = (...commands: string[]): string => {
    for (const command of [...commands, "run 30s"]) stage.perform(command);
    return world.online("g").join();
  };
  return { report, seen, move, active };
}

Deno.test("obstacles: every server warns, and a move needs force", () => {
  const { seen, move, active } = cluster(BROKEN);
  for (const server of ["server1", "server2"]) {
    const { why, todo } = describeProblem(problemsOf(seen(server))[0]!);
    assert.match(
      `${why} ${todo}`,
      /server2 would fail .* g\b.*"db" .*\(5 : missing\)\. .*baton check --here on server2.*"db"/,
    );
  }
  assert.ok("kind" in planDrill(seen(), "g", "move"));
  assert.deepEqual(moveTargets(seen(), seen().view.groups[0]!), [{ server: "server2", unfit: true }]);
  assert.deepEqual([move(), active(), move(true), active(), move()], [
    "target-unfit",
    "server1",
    undefined,
    "server2",
    undefined,
  ]);
});

Deno.test("obstacles: none holds back a failover, a shutdown or a forced drain", () => {
  for (const command of ["crash server1", "leave server1", "drain server1 force"]) {
    assert.equal(cluster(BROKEN).active(command), "server2", command);
  }
});

Deno.test("obstacles: a failed start may be repeated while the group is down", () => {
  const { move, active } = cluster({ ...BROKEN, kind: "start" });
  assert.deepEqual([move(), active("stop g"), move()], ["target-unfit", "", undefined]);
});

Deno.test("obstacles: a drain waits until they clear, and says why", () => {
  const { report, seen, active } = cluster(BROKEN);
  assert.equal(active("drain server1"), "server1");
  const drained = problemsOf(seen("server2")).find(({ kind }) => kind === "server-drained")!;
  assert.match(describeProblem(drained).todo[0]!, /baton check --here on server2.*"db"/);
  report("server2");
  assert.equal(active(), "server2");
});

Deno.test("obstacles: a failback waits for the preflight", () => {
  const { report, move, active } = cluster(BROKEN, undefined, "failback=auto");
  report("server1", BROKEN);
  move(true);
  assert.equal(active(), "server2");
  report("server1");
  assert.equal(active(), "server1");
});

Deno.test("obstacles: one with the witness costs the standby only if it needs that vote, and blocks no move", () => {
  const table = [
    ["vote", "server1,server2", ["no-reserve", "vote-unreachable"]],
    ["write", "server1,server2", ["no-reserve", "witness-read-only"]],
    ["write-untested", "server1,server2", ["witness-untested"]],
    ["vote", "server1,server2,server3,server4", ["vote-unreachable"]],
  ] as const;
  for (const [kind, servers, kinds] of table) {
    const { seen, move } = cluster({ kind, name: "w", message: "no" }, `servers=${servers} witness`);
    assert.deepEqual(problemsOf(seen()).map((one) => one.kind), kinds);
    assert.ok("standbys" in planDrill(seen(), "g", "move"));
    assert.equal(move(), undefined);
  }
});

Deno.test("obstacles: a heartbeat stays small, and is not refused for a new kind", () => {
  const shared = obstaclesForHeartbeat([...Array(200).fill({ ...BROKEN, message: "x".repeat(5_000) }), {
    kind: "vote",
    name: "w",
  }]);
  assert.deepEqual([shared.length, shared[0]!.kind], [MAX_OBSTACLES, "vote"]);
  assert.ok(JSON.stringify(shared).length < 8_000);
  const read = serverStateSchema.parse({
    ...heartbeatOf("server1"),
    obstacles: [{ ...BROKEN, kind: "newer" }, 7, BROKEN],
  });
  assert.deepEqual(read.obstacles, [BROKEN]);
});

Deno.test("obstacles: a standby that leaves gives its vote to an active server that can't write to the witness", () => {
  const { report, seen, active } = cluster({ kind: "write", name: "w" });
  report("server1", { kind: "write", name: "w" });
  assert.equal(active("leave server2", "run 1s", "witness server1 off"), "server1");
  assert.ok(seen().view.votes.quorum);
});
