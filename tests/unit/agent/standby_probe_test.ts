/** Tests how a standby probes for resources that run although their group is not active there. */
import assert from "node:assert/strict";
import { StandbyProbe } from "../../../core/agent/watchers/standby_probe.ts";
import { timerTest } from "../fake_clock.ts";
import { sleep, until } from "../../kit/wait.ts";
import vip from "../../../plugins/aws-vip/resource.ts";
import exec from "../../../plugins/exec/resource.ts";
import filesystem from "../../../plugins/filesystem/resource.ts";
import { ocfResource } from "../../../plugins/ocf/resource.ts";
import script from "../../../plugins/script/resource.ts";
import service from "../../../plugins/service/resource.ts";

const IP = "10.1.0.20";
const pgsql = ocfResource("ocf:heartbeat:pgsql", { metaData: { parameters: [], actions: new Map() } });
const TYPES = { service, filesystem, exec, script, "aws-vip": vip, "ocf:heartbeat:pgsql": pgsql };

/** A standby of a group with one resource of `type`. */
function standby(type: string) {
  const machine = { says: "error", looks: 0, tookMs: 0, frozen: false };
  const group = { phase: "offline", sinceMs: performance.now() };
  const check = async () => {
    machine.looks += 1;
    if (machine.tookMs > 0) await sleep(machine.tookMs);
    if (machine.says === "throws") throw new Error("no such program");
    return { status: machine.says };
  };
  const nics = async () => [{ addresses: (await check()).status === "normal" ? [{ ip: IP }] : [] }];
  const common = {
    type,
    options: new Map([["b", { service: "db", ip: IP, path: "/data" }]]),
    plugin: { check, stopTraits: TYPES[type]?.stopTraits },
  };
  const monitor = { ...common, name: "rw", recovery: { target: { kind: "resource", group: "g", resource: "r" } } };
  const lines: object[] = [];
  const probe = new StandbyProbe({
    config: () => ({
      groups: [{ name: "g", servers: ["a", "b"], resources: [{ ...common, name: "r", group: "g" }] }],
      monitors: [monitor],
    }),
    contexts: { server: "b", os: { nics }, of: () => ({}) },
    group: () => group,
    frozenHere: () => machine.frozen,
    suspended: () => false,
    nowMs: () => performance.now(),
    record: (reasons: object[]) => lines.push(...reasons),
  } as never);
  const stop = new AbortController();
  const running = probe.run(stop.signal);
  return { machine, group, probe, lines, [Symbol.asyncDispose]: () => (stop.abort(), running) };
}

const FOUND = {
  "service": { kind: "unit", name: "db" },
  "filesystem": { kind: "mount", name: "/data" },
  "aws-vip": { kind: "address", name: IP },
  "exec": undefined,
  "ocf:heartbeat:pgsql": undefined,
};

for (const [type, is] of Object.entries(FOUND)) {
  timerTest(`standby probe: a stray ${type} is reported once, and until it is stopped`, async () => {
    await using one = standby(type);
    await sleep(6_000);
    assert.equal(one.machine.looks, 1, "at the start");
    one.machine.says = "normal";
    await sleep(is ? 16_000 : 61_000);
    assert.deepEqual(one.probe.troubles().map((trouble) => trouble.is), [is]);
    await sleep(300_000);
    assert.equal(one.lines.length, 1);
    one.machine.says = "error";
    await sleep(6_000);
    assert.deepEqual(one.probe.troubles(), []);
  });
}

timerTest("standby probe: only a certain result counts", async () => {
  const doubts = [["service", "unknown"], ["service", "throws"], ["exec", "normal"], ["script", "normal"]] as const;
  for (const [type, result] of [...doubts, ["aws-ebs", "normal"] as const]) {
    await using one = standby(type);
    one.machine.says = result;
    await sleep(300_000);
    assert.deepEqual([one.probe.troubles(), one.lines], [[], []], `${type} ${result}`);
  }
});

timerTest("standby probe: nothing is probed unless the group has been offline and is not frozen here", async () => {
  await using one = standby("service");
  Object.assign(one.machine, { says: "normal", frozen: true, tookMs: 900 });
  await sleep(60_000);
  one.machine.frozen = false;
  for (const phase of ["sweeping", "activating", "online", "deactivating", "stuck"]) {
    one.group.phase = phase;
    await sleep(20_000);
  }
  assert.equal(one.machine.looks, 0);

  // The group starts and stops again during the probe that would confirm the finding.
  one.group.phase = "offline";
  await until("a second look", () => one.machine.looks >= 2);
  one.group.phase = "activating";
  one.probe.stepped();
  Object.assign(one.group, { phase: "offline", sinceMs: performance.now() });
  await sleep(1_500);
  assert.deepEqual(one.lines, []);
});
