/** Tests when the only current replica disqualifies itself after the loss of its disk. */
import assert from "node:assert/strict";
import { Engine } from "../../../core/cluster/engine.ts";
import { joinedDurableState } from "../../../core/cluster/votes/durable.ts";
import { World } from "../../../core/simulation/world.ts";
import { play } from "../../sim/history.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { parsePlan } from "../../sim/plan.ts";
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
  const [what, kind, restarts, resumes] of [
    ["with a witness", "two-and-witness", false, true],
    ["with a third server", "three", false, true],
    ["after a restart of its agent", "two-and-witness", true, false],
  ] as const
) {
  Deno.test(`the only current replica that fails while idle ${resumes ? "resumes" : "waits"} ${what}`, () => {
    const restart = restarts ? "26 kill server=server1\n27 start server=server1\n" : "";
    const { world } = play(
      parsePlan(
        `seed 1\nkind ${kind}\ngroups 1\nmirrored\nquiet 60\n0 start server=all\n4 kill server=server2\n` +
          `5 mirror-link cut\n12 mirror-link\n20 ask server=server1 op=stop group=${group}\n` +
          `25 copies server=server1 fail\n${restart}28 mirror-link cut\n30 copies server=server1\n` +
          `31 ask server=server1 op=start group=${group}\n50 start server=server2\n`,
      ),
      { keepTrace: true },
    );
    const starts = world.trace.filter(({ reason }) => reason.kind === "online");
    assert.equal(starts.some(({ ms }) => ms > 30_000 && ms < 50_000), resumes);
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
