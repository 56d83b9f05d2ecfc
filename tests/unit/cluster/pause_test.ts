/** Pauses in a simulated cluster at the standard timing. */
import assert from "node:assert/strict";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { isolate, runUntil } from "../../sim/trials.ts";

const GROUP = "failover1";

/** Returns two servers and a witness, with the group on the first. */
function cluster({ mirrored = false, maxPauseMs = 60_000 } = {}): World {
  const spec = clusterOf("two-and-witness", 1, { timing: TIMING_PRESETS.standard, mirrored });
  const groups = spec.groups.map((group) => ({ ...group, endsAtOnce: true as const, maxPauseMs }));
  const world = new World({ ...spec, killStopMs: 680, groups }, 1);
  // The default timeout of the agent's requests.
  world.witness.conditions.limitMs = spec.timing.leaseMs / 4;
  world.startAll();
  world.run(30_000);
  assert.deepEqual(world.online(GROUP), ["server1"]);
  return world;
}

const LINKS: Readonly<Record<string, (world: World) => void>> = {
  "the standby to the witness": (world) => world.witness.setReachable("server2", true),
  "the holder to the witness": (world) => world.witness.setReachable("server1", true),
  "the holder to the standby": (world) => world.restore("server1", "server2"),
  "the standby to the holder": (world) => world.restore("server2", "server1"),
  "all but the holder's way in": (
    world,
  ) => (world.witness.setReachable("server2", true), world.restore("server1", "server2")),
};

for (const mirrored of [false, true]) {
  Deno.test(`pause: the same server resumes the group, whichever link heals first${mirrored ? ", with a mirror" : ""}`, () => {
    const world = cluster({ mirrored });
    const [holder, mirror] = [world.machine("server1"), world.mirrors.get(GROUP)];
    for (const forMs of [5_000, 9_000, 15_000, 45_000]) {
      for (const [link, heal] of Object.entries(LINKS)) {
        for (const machine of world.machines) isolate(world, machine);
        if (mirror) mirror.cut = true;
        world.run(forMs);
        assert.equal(holder.canAct(GROUP), forMs === 5_000);
        heal(world);
        world.run(1_000);
        world.heal();
        assert.ok(runUntil(world, 500, () => holder.canAct(GROUP) && !mirror?.waits), `${forMs} ms, first ${link}`);
        world.run(12_130);
        assert.equal(holder.disk?.voteRecords[GROUP]?.epoch, 1, `${forMs} ms, first ${link}`);
      }
    }
  });
}

Deno.test("pause: an ordinary failover takes as long as for a group that can't pause", () => {
  const [withPause, without] = [60_000, 0].map((maxPauseMs) => {
    const world = cluster({ maxPauseMs });
    isolate(world, world.machine("server1"));
    assert.ok(runUntil(world, 10_200, () => world.machine("server2").canAct(GROUP)));
    return world.nowMs;
  });
  assert.equal(withPause, without);
});

for (const type of ["self-fenced", "emergency-stopped", "tick"] as const) {
  Deno.test(`self-fencing: ${type} in the step in which the deadline has passed`, () => {
    const { engine, clockMs } = cluster({ maxPauseMs: 0 }).machine("server1");
    const expired = engine!.step({ type: "tick" }, engine!.leaseUntilMs(GROUP));
    assert.ok(expired.commands.some((command) => command.do === "emergency-stop" && !command.pause));
    const late = engine!.step(type === "tick" ? { type } : { type, group: GROUP, epoch: 1 }, clockMs + 10_000);
    const commands = [...late.commands, ...engine!.step({ type: "tick" }, clockMs + 11_000).commands];
    assert.equal(commands.some((command) => command.do === "power"), type === "tick");
  });
}

Deno.test("self-fencing: a pause whose kill fails does not count as fenced", () => {
  const world = cluster();
  isolate(world, world.machine("server1"));
  world.run(12_000);
  const { engine, clockMs } = world.machine("server1");
  const about = { group: GROUP, epoch: 1 };
  engine!.step({ type: "pause-failed", ...about, message: "somebody has thawed it" }, clockMs);
  const { commands } = engine!.step(
    { type: "emergency-stopped", ...about, failure: { code: 1, message: "" } },
    clockMs,
  );
  assert.ok(commands.some((command) => command.do === "power"));
});

Deno.test("self-fencing: groups that are reported as fenced in one late step cause no power action", () => {
  const spec = clusterOf("two-and-witness", 3, { timing: TIMING_PRESETS.standard });
  const groups = spec.groups.map((group) => ({ ...group, servers: spec.servers }));
  for (const unfenced of [0, 1]) {
    const world = new World({ ...spec, groups }, 1);
    world.startAll();
    world.run(30_000);
    const { engine, clockMs } = world.machine("server1");
    const ordered = engine.step({ type: "tick" }, Math.max(...groups.map(({ name }) => engine.leaseUntilMs(name))))
      .commands.filter((command) => command.do === "emergency-stop");
    assert.equal(ordered.length, 3);
    const progress = ordered.slice(unfenced).map(({ group, epoch }) => ({ type: "self-fenced", group, epoch }));
    const { commands } = engine.step({ type: "tick" }, clockMs + 10_000, progress);
    assert.equal(commands.some((command) => command.do === "power"), unfenced > 0);
  }
});
