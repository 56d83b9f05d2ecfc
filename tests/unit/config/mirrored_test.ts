/**
 * Tests groups with a mirror disk: what the engine and the mirror's monitor get, and which configurations are refused.
 */
import assert from "node:assert/strict";
import { changeOf } from "../../../core/config/change.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { describeTiming } from "../../../core/config/describe_timing.ts";
import { ConfigError } from "../../../core/config/problem.ts";
import { toSpec } from "../../../core/config/spec.ts";
import { mirrorPathFindings } from "../../../core/features/preflight/cloud.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { yaml } from "./fakes.ts";
import { fromText } from "./from_text.ts";

const load = pluginLoader({ builtIns, dropInDirs: [] });

function file(resources: string[], servers = "[server1, server2]"): string {
  return yaml({
    servers: "servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 }, " +
      "server3: { interconnect: 10.0.0.3 } }",
    quorum: "",
    groups: ["groups:", "  failover1:", `    servers: ${servers}`, "    resources:", ...resources].join("\n"),
  });
}

const mirror = (name: string, number: number) =>
  `      ${name}: { type: mirror-disk, dataPartition: /dev/vd${"bc"[number]}, device: /dev/drbd${number}, ` +
  `mountPoint: /data${number}, port: ${7788 + number} }`;

async function problemsOf(text: string): Promise<string> {
  return await fromText(text, load).then(() => "", (error) => {
    assert.ok(error instanceof ConfigError);
    return error.message;
  });
}

Deno.test("mirrored: the engine knows it, and the monitor runs on both servers and moves the group at once", async () => {
  const config = await fromText(file([mirror("md1", 0)]), load);
  assert.equal(toSpec(config).groups[0]?.mirrored, true);
  const monitor = config.monitors.find(({ name }) => name === "mdw1")!;
  assert.deepEqual([monitor.timing, monitor.servers, monitor.recovery.maxReactivations], [
    "always",
    ["server1", "server2"],
    0,
  ]);
  const timingText = describeTiming(config).filter((line) => line.startsWith('mirror "md1": ')).join("\n");
  assert.match(
    timingText,
    /within 3 s \(ping interval 2 s \+ ping timeout 1 s\); the cluster's detection time is 10 s/,
  );
});

Deno.test("mirrored: a second mirror in a group, and a third server, are refused with the reason", async () => {
  assert.match(await problemsOf(file([mirror("md1", 0), mirror("md2", 1)])), /one mirror disk.*"md1"/);
  assert.match(await problemsOf(file([mirror("md1", 0)], "[server1, server2, server3]")), /exactly 2 servers.* 3/);
});

Deno.test("mirrored: a server leaves a mirror only if the mirror stays", async () => {
  const before = await fromText(file([mirror("md1", 0)]), load);
  const copies = async (resource: string) =>
    changeOf(before, await fromText(file([resource], "[server1, server3]"), load)).copies;
  assert.deepEqual(await copies(mirror("md1", 0)), [{ group: "failover1", leave: ["server2"], stay: ["server1"] }]);
  assert.deepEqual(await copies("      db: { type: service, service: db }"), []);
});

Deno.test("mirrored: security groups must allow the mirror's port between the servers with a replica", async () => {
  const { groups } = await fromText(file([mirror("md1", 1)]), load);
  const eni = { subnetId: "subnet-1", securityGroupIds: ["sg-1"] } as never;
  const ends = [1, 2, 3].map((number) => ({
    server: `server${number}`,
    ip: `10.0.0.${number}`,
    port: 7710,
    path: 0,
    eni,
  }));
  const find = (server: string, port: number) => {
    const rule = { protocol: "tcp", fromPort: port, toPort: port, blocks: [], groupIds: ["sg-1"], lists: [] };
    const rules = [{ ...rule, egress: false }, { ...rule, egress: true, protocol: "-1" }];
    return mirrorPathFindings(groups, server, ends, { groups: [{ id: "sg-1", name: "", rules } as never], acls: [] });
  };
  assert.deepEqual(find("server1", 7789).map(({ subject, status }) => `${subject} ${status}`), [
    "md1 server1 -> server2 ok",
    "md1 server2 -> server1 ok",
  ]);
  assert.match(find("server1", 7710)[0]!.message, /no inbound rule that allows TCP 7789 from 10\.0\.0\.1/);
  assert.deepEqual(find("server3", 7710), []);
});

Deno.test("mirrored: a detection time in which the mirror can't detect a lost peer is refused", async () => {
  const problems = (time: string) => problemsOf(`${file([mirror("md1", 0)])}\ntiming: { detection: ${time} }\n`);
  assert.match(await problems("1s"), /timing: .*mirror disk .*failover1 .* 1 s .* 1\.5 s/);
  assert.equal(await problems("1.5s"), "");
});

Deno.test("mirrored: each volume claims its device, and the number of volumes is the same on all servers and can't change", async () => {
  const two = (more = "") =>
    `      md1: { type: mirror-disk, dataPartition: [/dev/a, /dev/b], mountPoint: [/a, /b]${more} }`;
  assert.match(
    await problemsOf(file([two(), "  other:", "    servers: [server1, server2]", "    resources:", mirror("md2", 1)])),
    /\/dev\/drbd1 on server1 .*"md1"/,
  );
  const uneven = two(", individually: { server2: { dataPartition: /dev/a, mountPoint: /a } }");
  assert.match(await problemsOf(file([uneven])), /different numbers of volumes/);
  assert.match(await problemsOf(file([mirror("md1", 0), mirror("md2", 1)])), /dataPartition: \[A, B\]/);
  const [before, after] = await Promise.all([mirror("md1", 0), two()].map((line) => fromText(file([line]), load)));
  assert.match(changeOf(before, after).refusals.join(), /can't change from 1 volume to 2/);
});
