import assert from "node:assert/strict";
import * as fc from "fast-check";
import type { PreflightReport } from "../../../core/agent/reports.ts";
import type { AclEntry, GroupRule, InspectedInterface } from "../../../core/aws/inspection.ts";
import { TIMING_PRESETS } from "../../../core/cluster/timing.ts";
import { bootFindings, bootTime } from "../../../core/features/preflight/boot.ts";
import { pathFindings } from "../../../core/plugin/packet_filters.ts";
import {
  type InboundPath,
  type PeerAnswer,
  peerFindings,
  type PeerSurvey,
} from "../../../core/features/preflight/peers.ts";
import { readinessOf, sorted, worstOf } from "../../../core/features/preflight/report.ts";
import { errorFinding, okFinding, unknownFinding, warningFinding } from "../../../core/plugin/finding.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const path = (server: string, silentMs: number | null, rank = 0): InboundPath => ({
  server,
  path: rank,
  address: `10.0.0.${rank + 1}:7710`,
  silentMs,
});
const answer = (more: Partial<PeerAnswer> = {}): PeerAnswer => ({
  server: "server1",
  version: "1",
  digest: "aa",
  offsetMs: 3,
  uncertaintyMs: 2,
  paths: [path("server2", 100)],
  report: null,
  ...more,
});
const peerData = (
  one: PeerAnswer | string,
  paths = [path("server1", 100)],
  unclear: readonly [string, string][] = [],
): PeerSurvey => ({
  server: "server2",
  version: "1",
  digest: "aa",
  deadMs: 3_000,
  paths,
  unclear: new Map(unclear),
  answers: new Map([["server1", one]]),
});
const bad = (one: PeerAnswer | string, paths?: InboundPath[]) =>
  peerFindings(peerData(one, paths)).filter(({ status }) => status !== "ok");

Deno.test("peers that agree in everything cause no findings", () => assert.deepEqual(bad(answer()), []));

Deno.test("a clock offset is reported if network latency can't explain it", () => {
  assert.deepEqual(bad(answer({ offsetMs: 2_500, uncertaintyMs: 600 })), []);
  const [warned] = bad(answer({ offsetMs: -2_500, uncertaintyMs: 100 }));
  assert.deepEqual([warned?.status, warned?.code], ["warning", 40]);
  assert.match(warned!.message, /2\.5 s behind/);
  assert.equal(bad(answer({ offsetMs: 300_000 }))[0]?.status, "error");
});

Deno.test("a server whose packets arrive but can't be used is an error, with its cause", () => {
  const message = "what comes from 10.0.0.1 is signed with another key";
  const found = peerFindings(peerData("nobody answers", [path("server1", null)], [["server1", message]]))
    .filter(({ status }) => status === "error");
  assert.deepEqual(found.map(({ subject, code }) => [subject, code]), [["server1", 51]]);
  assert.match(found[0]!.message, /packets arrive from server1 but can't be used: .*another key/);
});

Deno.test("a different configuration and a different version are reported", () => {
  const found = bad(answer({ digest: "bb", version: "2" }));
  assert.deepEqual(found.map(({ status, code }) => [status, code]), [["warning", 45], ["warning", 45]]);
});

Deno.test("a path that fails in one direction is reported with that direction", () => {
  const [inbound] = bad(answer(), [path("server1", null)]);
  assert.deepEqual([inbound?.subject, inbound?.code], ["server1 -> server2", 41]);
  const [outbound] = bad(answer({ paths: [path("server2", 9_000)] }));
  assert.equal(outbound?.subject, "server2 -> server1");
  assert.match(outbound!.message, /no heartbeat .* 9\.0 s/);
});

Deno.test("a server that is down is reported as down, not as failed paths", () => {
  const found = bad("nobody answers", [path("server1", null), path("server1", 60_000, 1)]);
  assert.deepEqual(found.map(({ status, subject }) => [status, subject]), [["unknown", "server1"]]);
});

Deno.test("a server whose heartbeats arrive but whose TCP port is unreachable is reported, with what to allow", () => {
  const found = bad("it can't be reached over TCP at 10.0.0.1, port 7710: nobody answers");
  assert.deepEqual(found.map(({ status, subject, code }) => [status, subject, code]), [["warning", "server1", 41]]);
  assert.match(found[0]!.message, /heartbeats from server1 arrive, but .* port 7710: nobody answers/);
  assert.match(found[0]!.remedy, /allow TCP/);
});

Deno.test("a server that boots faster than the detection time is reported", () => {
  const timing = TIMING_PRESETS.standard;
  assert.equal(bootTime(60_000, 50_000), 10_000);
  assert.equal(bootTime(3_600_000, 1_000), null, "the agent was started by hand");
  assert.deepEqual(bootFindings("server1", timing, null), []);
  assert.equal(bootFindings("server1", timing, timing.detectionMs)[0]?.status, "ok");
  const [quick] = bootFindings("server1", timing, timing.detectionMs - 1);
  assert.deepEqual([quick?.status, quick?.code], ["warning", 43]);
});

const eni = (subnetId: string, ip: string): InspectedInterface => ({
  id: `eni-${ip}`,
  vpcId: "vpc-1",
  subnetId,
  mac: "",
  privateIps: [ip],
  sourceDestCheck: true,
  associations: [],
  securityGroupIds: ["sg-1"],
  tags: {},
});
const rule = (egress: boolean, more: Partial<GroupRule> = {}): GroupRule => ({
  egress,
  protocol: "udp",
  fromPort: 7_710,
  toPort: 7_710,
  blocks: ["10.0.0.0/8"],
  groupIds: [],
  lists: [],
  ...more,
});
const entry = (number: number, egress: boolean, allow: boolean, more: Partial<AclEntry> = {}): AclEntry => ({
  number,
  egress,
  allow,
  protocol: "-1",
  block: "0.0.0.0/0",
  fromPort: -1,
  toPort: -1,
  ...more,
});

const TCP = [rule(true, { protocol: "tcp" }), rule(false, { protocol: "tcp" })];

function findings(rules: GroupRule[], entries: AclEntry[], subnets: [string, string] = ["subnet-a", "subnet-b"]) {
  const [from, to] = [
    { server: "a", ip: "10.0.1.1", port: 7_710, eni: eni(subnets[0], "10.0.1.1") },
    { server: "b", ip: "10.0.2.2", port: 7_710, eni: eni(subnets[1], "10.0.2.2") },
  ];
  const acls = [{ id: "acl-1", subnetIds: subnets, entries }];
  return pathFindings(from, to, { groups: [{ id: "sg-1", name: "g", rules }], acls });
}
const messages = (...network: Parameters<typeof findings>) => findings(...network).map(({ message }) => message);
const throughBoth = (...network: Parameters<typeof findings>) => findings(...network).map(({ status }) => status);

Deno.test("filters: each of the four that a heartbeat passes is checked", () => {
  const open = [entry(100, false, true), entry(100, true, true)];
  const through = (rules: GroupRule[], entries: AclEntry[], subnets?: [string, string]) =>
    throughBoth([...rules, ...TCP], entries, subnets);
  assert.deepEqual(through([rule(true), rule(false)], open), ["ok"]);
  assert.deepEqual(through([rule(true)], open), ["error"]);
  assert.deepEqual(through([rule(false)], open), ["error"]);
  assert.deepEqual(through([rule(true), rule(false)], [], ["subnet-a", "subnet-a"]), ["ok"], "within one subnet");
  assert.deepEqual(through([rule(true), rule(false, { protocol: "tcp" })], open), ["error"]);
  assert.deepEqual(through([rule(true), rule(false, { fromPort: 8_000, toPort: 9_000 })], open), ["error"]);
  assert.deepEqual(through([rule(true), rule(false, { blocks: [], groupIds: ["sg-1"] })], open), ["ok"]);
  assert.deepEqual(through([rule(true), rule(false, { blocks: [], lists: ["pl-1"] })], open), ["unknown"]);
});

Deno.test("filters: RPCs must pass too, and through network ACLs so must their responses, on any port", async (t) => {
  const all = [entry(200, false, true), entry(200, true, true)];
  const udp = [rule(true), rule(false)];
  const denied = (...entries: AclEntry[]) => messages([...udp, ...TCP], [...entries, ...all]);
  assert.match(messages(udp, all)[0]!, /have no outbound rule that allows TCP 7710 to 10\.0\.2\.2/);
  await wording(t, denied());
  const entryOf = (protocol: string, egress: boolean, fromPort: number, toPort: number) =>
    entry(100, egress, false, { protocol, fromPort, toPort });
  assert.match(denied(entryOf("6", false, 7_000, 8_000))[0]!, /blocks TCP 7710 from 10\.0\.1\.1/);
  assert.match(denied(entryOf("17", true, 7_000, 8_000))[0]!, /blocks UDP 7710 to 10\.0\.2\.2/);
  assert.match(
    denied(entryOf("6", true, 50_000, 50_001))[0]!,
    /blocks TCP 32768 to 60999 to 10\.0\.1\.1 .*rule 100/,
  );
  assert.equal(denied(entryOf("17", true, 50_000, 50_001)).length, 1);
  assert.match(denied(entryOf("17", true, 50_000, 50_001))[0]!, /^security groups/, "heartbeats have one port only");
});

Deno.test("filters: the matching network ACL entry with the lowest number decides", async () => {
  await fc.assert(
    fc.property(
      fc.uniqueArray(fc.tuple(fc.integer({ min: 1, max: 32_766 }), fc.boolean()), {
        minLength: 1,
        selector: ([number]) => number,
      }),
      (generated) => {
        const inbound = generated.map(([number, allow]) => entry(number, false, allow)).sort((a, b) =>
          a.number - b.number
        );
        const expected = inbound[0]!.allow ? "ok" : "error";
        const found = throughBoth([rule(true), rule(false), ...TCP], [...inbound, entry(1, true, true)]);
        assert.deepEqual(new Set(found), new Set([expected]));
      },
    ),
  );
});

const report = (...findings: PreflightReport["findings"]): PreflightReport => ({
  server: "server2",
  version: "1",
  digest: "aa",
  run: 1,
  at: "2026-01-01T00:00:00.000Z",
  elapsedMs: 1,
  findings,
});

Deno.test("readiness: what concerns the group or all groups counts, and nothing else", async (t) => {
  const of = (finding: ReturnType<typeof okFinding>, group: string | null) => ({ ...finding, group });
  assert.equal(readinessOf("g", "server2", undefined).ready, null);
  assert.equal(readinessOf("g", "server2", report()).ready, true);
  assert.equal(readinessOf("g", "server2", report(of(errorFinding("x", 5, "no", ""), "other"))).ready, true);
  assert.equal(readinessOf("g", "server2", report(of(errorFinding("x", 42, "no", ""), null))).ready, true);
  assert.equal(readinessOf("g", "server2", report(of(warningFinding("x", 48, "hm", ""), "g"))).ready, true);
  assert.equal(readinessOf("g", "server2", report(of(unknownFinding("x", 6, "?"), "g"))).ready, null);
  const failing = readinessOf("g", "server2", report(of(errorFinding("app1", 99, "is gone", ""), "*")));
  assert.equal(failing.ready, false);
  await wording(t, failing.message);
});

Deno.test("the worst comes first, and nothing twice", () => {
  const all = [okFinding("a", "x"), errorFinding("b", 5, "y", ""), okFinding("a", "x"), unknownFinding("c", 6, "z")];
  assert.deepEqual(sorted(all).map(({ status }) => status), ["error", "unknown", "ok"]);
  assert.equal(worstOf(all), "error");
  assert.equal(worstOf([]), "ok");
});
