import assert from "node:assert/strict";
import { groupTiming } from "../../../core/cluster/timing.ts";
import { describeTiming } from "../../../core/config/describe_timing.ts";
import { describeAgentDeath, selfFencingOf, stopTimeWarnings } from "../../../core/config/group_times.ts";
import { toSpec } from "../../../core/config/spec.ts";
import { problemsOf, read, yaml } from "./fakes.ts";
import { exampleLoader } from "./examples.ts";
import { fromText } from "./from_text.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const VIP = "vip: { type: aws-vip, ip: 10.1.0.20, vpc: v, eni: eni-1 }";
const SCRIPT = "app: { type: script, start: [a], stop: [b] }";
const file = (resources: string, keys = "", top = "") =>
  yaml({ top, groups: `groups: { g: { ${keys} resources: { ${resources} } } }` });

async function timesOf(text: string) {
  const spec = toSpec(await read(text));
  const { leaseMs, stopMs, detectionMs } = groupTiming(spec, spec.groups[0]!);
  return [leaseMs, stopMs, detectionMs];
}

Deno.test("group times: the long lease is for groups that stop instantly, and for those with a stop time", async () => {
  assert.deepEqual(await timesOf(file(VIP)), [8_290, 680, 10_000]);
  assert.deepEqual(await timesOf(file(`${VIP}, ${SCRIPT}`)), [5_000, 3_970, 10_000]);
  assert.deepEqual(await timesOf(file(SCRIPT, "stopTime: 20s,")), [8_290, 20_680, 30_030]);
});

Deno.test("group times: an explicitly configured lease applies, also with a stop time", async () => {
  const top = "timing: { detection: 10s, lease: 5s }";
  assert.equal((await timesOf(file(VIP, "", top)))[0], 5_000);
  assert.deepEqual(await timesOf(file(SCRIPT, "stopTime: 20s,", top)), [5_000, 23_980, 30_041]);
});

Deno.test("group times: check prints them, and refuses a detection time that no voter would promise", async (t) => {
  const lines = describeTiming(await read(file(SCRIPT, "stopTime: 20s,"))).join("\n");
  await wording(t, lines.split("\n").filter((line) => line.startsWith("group g")));
  assert.match((await problemsOf(file(SCRIPT, "stopTime: 595s,"))).join(), /stopTime: .*set stopTime to 588s or less/);
});

/** Reads a group of built-in types. */
const real = (resources, keys = "") =>
  fromText(file(resources.join(", "), keys).replace("targets", "addresses"), exampleLoader);
const SERVICE = "db: { type: service, service: db }";
const FLOATING = "ip: { type: floating-ip, ip: 10.0.0.9 }";
const MIRROR = (mode) => `data: { type: mirror-disk, dataPartition: /dev/sdf, mountPoint: /data, mode: ${mode} }`;
const NFS = "nfs: { type: filesystem, device: '10.0.0.5:/export', path: /data }";

Deno.test("group times: check promises no early release for what exists only in a cloud", async (t) => {
  const config = await read(file(VIP));
  const [group] = config.groups;
  const servers = [...config.servers, { ...config.servers[0], name: "server3" }];
  const releaseTextFor = async (type) => {
    const resources = [{ ...group.resources[0], plugin: await exampleLoader(type, "resource") }];
    return describeAgentDeath({ ...config, servers, quorum: [] }, { ...group, resources });
  };
  await wording(t, await releaseTextFor("aws-vip"));
  for (const type of ["aws-eip", "aws-dns", "aws-ebs"]) {
    assert.match(await releaseTextFor(type), /only after 10 s\. .*agent .*deactivate .*"vip"/);
  }
});

Deno.test("group times: which groups pause, which have the long lease, and which get a warning", async () => {
  for (
    const [resources, keys, expected] of [
      [[SERVICE, FLOATING], "", [60_000, 8_290, 0]],
      [[SERVICE, FLOATING], "maxPause: 5m,", [300_000, 8_290, 0]],
      [[SERVICE, FLOATING], "maxPause: 0,", [undefined, 8_290, 0]],
      [[SERVICE, FLOATING], "stopTime: 5s,", [undefined, 8_290, 0]],
      [[MIRROR("sync"), SERVICE], "", [60_000, 8_290, 0]],
      [[MIRROR("sync"), SERVICE], "maxPause: 0s,", [undefined, 5_000, 0]],
      [[MIRROR("async"), SERVICE], "", [undefined, 5_000, 1]],
      [[NFS, SERVICE], "", [undefined, 5_000, 1]],
      [[SCRIPT, FLOATING], "", [undefined, 5_000, 1]],
      [[SCRIPT, FLOATING], "stopTime: 5s,", [undefined, 8_290, 0]],
    ]
  ) {
    const config = await real(resources, keys);
    const [group] = toSpec(config).groups;
    const found = [group.maxPauseMs, groupTiming(config, group).leaseMs, stopTimeWarnings(config, false).length];
    assert.deepEqual(found, expected, `${keys} ${resources}`);
  }
});

Deno.test("group times: on Windows a service gets that warning too", async (t) => {
  const [warning] = stopTimeWarnings(await real([SERVICE, FLOATING]), true);
  await wording(t, warning);
});

Deno.test("pausable: a script that declares it is paused, and no other type may", async () => {
  const declared = (text: string) => text.replace(" }", ", pausable: true }");
  const plain = await real([SCRIPT, FLOATING]);
  assert.equal(plain.groups[0].maxPauseMs, undefined);
  assert.match(stopTimeWarnings(plain, false).join(), /set `pausable: true`/);
  const config = await real([declared(SCRIPT), FLOATING]);
  assert.deepEqual([config.groups[0].maxPauseMs, stopTimeWarnings(config, false)], [60_000, []]);
  assert.deepEqual(stopTimeWarnings(config, true), []);
  assert.match(stopTimeWarnings(plain, true).join(), /set `pausable: true`/);
  for (const other of [SERVICE, FLOATING]) {
    await assert.rejects(real([declared(other)]), /pausable: .*script, exec or ocf/);
  }
});

Deno.test("group times: Windows keeps the long lease, but pauses nothing that runs on it", async () => {
  for (
    const [resource, cannotPauseHere] of [[SERVICE, true], [FLOATING, true], [
      "ip: { type: aws-eip, allocation: eipalloc-1234abcd }",
    ]]
  ) {
    const { resources } = (await real([resource])).groups[0];
    const found = selfFencingOf(resources, { maxPause: 60_000 }, true);
    assert.deepEqual([found.endsAtOnce, found.cannotPauseHere], [true, cannotPauseHere], resource);
  }
});
