/** Tests when the only current replica disqualifies itself after the loss of its disk. */
import assert from "node:assert/strict";
import { Engine } from "../../../core/cluster/engine.ts";
import { joinedDurableState } from "../../../core/cluster/votes/durable.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { step } from "./quick_disk.ts";

const group = "failover1";
const spec = clusterOf("two-and-witness", 1, { mirrored: true });

for (
  const [what, before, together, lacks] of [
    ["beside a replica in sync", "up-to-date", ["server2"], true],
    ["beside a replica in sync, after a failed poll", "unknown", ["server2"], true],
    ["alone", "up-to-date", [], false],
    ["at the start of the mirror", "unknown", [], false],
  ] as const
) {
  Deno.test(`a replica that loses its disk ${what} ${lacks ? "may lack" : "has all"} writes`, () => {
    const durable = joinedDurableState("server1");
    durable.data[group] = { epoch: 1, generation: 1, current: { server1: "vol1" } };
    const engine = new Engine({ spec, me: "server1", incarnation: "a", durable, remembers: true, nowMs: 0, seed: 1 });
    step(engine, { type: "swept", group }, 0);
    for (const copy of [{ state: before }, { state: "diskless", together }, { state: "up-to-date" }] as const) {
      step(engine, { type: "copy", group, copy: { volume: "vol1", together: [], ...copy } }, 0);
    }
    const { why } = engine.view().groups[0]!.servers[0]!;
    assert.equal(why?.kind === "copy-lacks", lacks, why?.kind);
  });
}

for (
  const [what, isMirrorCut, isIsolated, lacks] of [
    ["is the only current one", true, false, false],
    ["is not the only current one", false, false, true],
    ["is cut off from the other votes", true, true, true],
  ] as const
) {
  Deno.test(`a replica that fails while idle and ${what} ${lacks ? "may lack" : "has all"} writes`, () => {
    const world = new World(spec, 1);
    const own = world.machine("server1");
    world.startAll();
    world.run(10_000);
    if (isIsolated) {
      world.cut("server1", "server2");
      for (const { name } of world.machines) world.witness.setReachable(name, false);
    }
    world.mirrors.get(group)!.cut = isMirrorCut;
    world.run(10_000);
    const { durable } = own.engine!.state();
    assert.deepEqual(Object.keys(durable.data[group]!.current).length, isMirrorCut ? 1 : 2);
    const copy = { volume: "volume 1", state: "diskless", together: ["server2"], failedIdle: true } as const;
    own.deliver({ type: "copy", group, copy });
    assert.equal(group in own.engine!.state().durable.lacking, lacks);
  });
}

for (
  const [what, peerVolume, resynced, lacks, failures = 1] of [
    ["has been overwritten from its peer", "volume 2", true, false],
    ["is merely in sync with its peer", "volume 2", undefined, true],
    ["has been overwritten from a restored snapshot", "snapshot", true, true],
    ["has failed again, and has been overwritten from a snapshot", "snapshot", true, true, 2],
  ] as const
) {
  Deno.test(`without the peer's agent, a failed replica that ${what} ${lacks ? "may lack" : "has all"} writes`, () => {
    const world = new World(spec, 1);
    const [own, peer] = [world.machine("server1"), world.machine("server2")];
    const report = (copy) =>
      own.deliver({ type: "copy", group, copy: { volume: "volume 1", together: ["server2"], ...copy } });
    world.startAll();
    world.run(10_000);
    world.mirrors.get(group)!.cut = true;
    world.run(10_000);
    report({ state: "diskless" });
    world.run(10_000);
    peer.deliver({ type: "copy", group, copy: { volume: peerVolume, state: "outdated", together: [] } });
    world.run(2_000);
    peer.crash();
    world.run(10_000);
    if (failures === 2) { for (const state of ["up-to-date", "diskless"]) report({ state }); }
    report({ state: "up-to-date", resynced });
    assert.equal(group in own.engine!.state().durable.lacking, lacks);
  });
}
