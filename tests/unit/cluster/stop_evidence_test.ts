/** Tests which resource counts as hung, and when a group that has failed to stop counts as serving. */
import assert from "node:assert/strict";
import { type GroupState, newGroup } from "../../../core/cluster/groups/group_state.ts";
import { hungResource, mayStillServe, showsOutage } from "../../../core/cluster/groups/stop_evidence.ts";
import type { GroupSpec, MonitorSpec } from "../../../core/cluster/spec.ts";
import { clusterOf } from "../../sim/kinds.ts";

const { groups, monitors } = clusterOf("three", 1), group = groups[0]!.name;
const FAILED = { kind: "monitor-error", monitor: monitors[0]!.name, failure: { message: "no answer" } } as const;

function groupWith(names: string): GroupSpec {
  const resources = names.split(" ").map((name) => ({
    ...groups[0]!.resources[0]!,
    name,
    address: name.startsWith("vip"),
    ...["db", "web"].includes(name) && { service: {} },
  }));
  return { ...groups[0]!, resources };
}

function checkOf(resource?: string): MonitorSpec {
  return { ...monitors[0]!, service: { group }, ...resource && { checks: { group, resource } } };
}

Deno.test("stop evidence: only the resource that a monitor speaks for is hung", () => {
  const hung = (names: string, checked?: string) =>
    hungResource(groupWith(names), [checkOf(checked)], { ...FAILED, condition: "hung" });
  assert.equal(hung("db web vip", "web"), "web");
  assert.equal(hung("disk db hook vip"), "db");
  assert.equal(hung("disk script vip"), "script");
  assert.equal(hung("db web vip"), undefined);
  assert.equal(hung("db vip", "vip"), undefined);
  assert.equal(hungResource(groupWith("db"), [checkOf("db")], FAILED), undefined);
});

Deno.test("stop evidence: a healthy group may serve while its address and its checked resources are up", () => {
  const serves = (names: string, raised: number, checked?: string, state: Partial<GroupState> = {}) =>
    mayStillServe(groupWith(names), checked ? [checkOf(checked)] : [], { ...newGroup(group, 0), raised, ...state });
  assert.ok(serves("db vip", 2));
  assert.ok(serves("db vip hook", 3, "db"));
  assert.ok(serves("db vip", 2, "vip", { why: FAILED }));
  assert.ok(!serves("db vip", 2, "db", { why: FAILED }));
  assert.ok(!serves("db vip", 2, "db", { startedFrom: 0 }));
  assert.ok(!serves("db vip", 1, "db"));
  assert.ok(!serves("db vip1 vip2", 2, "db"));
  assert.ok(!serves("vip1 db vip2", 2, "db"));
  assert.ok(!serves("vip db", 1, "db"));
  assert.ok(!serves("vip db", 2, "vip"));
});

Deno.test("stop evidence: a timeout shows an outage of a service, but not of an address", () => {
  const timeout = { status: "unknown", timedOut: true, message: "" } as const;
  assert.deepEqual(["db", "vip"].map((name) => showsOutage(groupWith("db vip"), checkOf(name), timeout)), [
    true,
    false,
  ]);
});
