/** Which resources count as new: at a first start, after an upgrade, and across restarts and configurations. */
import assert from "node:assert/strict";
import { NewResources } from "../../../core/agent/groups/new_resources.ts";
import { type GroupState, newGroup } from "../../../core/cluster/groups/group_state.ts";
import type { Peer } from "../../../core/cluster/protocol/peer.ts";
import type { ResourceConfig } from "../../../core/config/config.ts";
import { group, resource } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";

const [DB, APP] = [resource("db", {}), resource("app", {})];
const WON = { g: { epoch: 1, holder: "server2", won: true, released: false } };

const configOf = (stateDir: string, ...all: ResourceConfig[]) => ({ stateDir, digest: "d", groups: [group(...all)] });

function seen(here: Partial<GroupState>, peer?: object) {
  const heartbeat = peer && { groups: { g: { status: "online" } }, file: { running: "d" }, ...peer };
  return {
    groups: [{ ...newGroup("g", 0), phase: "offline" as const, ...here }],
    peers: new Map([["server2", { heartbeat } as unknown as Peer]]),
  };
}

Deno.test("new resources: all are new in a new cluster, also after a restart, until they are online", () =>
  inDirectory(async (dir) => {
    const config = configOf(dir, DB, APP, resource("explicit", {}, { explicitFinalAction: true }));
    await (await NewResources.open(config, {})).saved();
    const list = await NewResources.open(config, WON);
    const awaited = { resource: null, monitors: ["m"], told: true, beganMs: 0 };
    list.observe(seen({ phase: "activating", raised: 2 }));
    list.observe(seen({ phase: "online", raised: 3, awaited }));
    assert.deepEqual(list.exemptFromPowerAction, ["db", "app"]);
    assert.ok(list.observe(seen({ phase: "online", raised: 1 })));
    await list.saved();
    assert.deepEqual((await NewResources.open(config, WON)).exemptFromPowerAction, ["app"]);
  }));

Deno.test("new resources: none is new after an upgrade, but one that is added, retyped or added again is", () =>
  inDirectory(async (dir) => {
    const list = await NewResources.open(configOf(dir, DB), WON);
    assert.deepEqual(list.exemptFromPowerAction, []);
    list.change(configOf(dir, DB, APP));
    assert.deepEqual(list.exemptFromPowerAction, ["app"]);
    for (const db of [{ ...DB, type: "other" }, DB]) {
      list.change(configOf(dir, db));
      assert.deepEqual(list.exemptFromPowerAction, ["db"]);
    }
    await list.saved();
  }));

Deno.test("new resources: another server counts only if it has the resource online", () =>
  inDirectory(async (dir) => {
    const list = await NewResources.open(configOf(dir, DB), WON);
    list.change(configOf(dir, DB, APP));
    assert.ok(!list.observe(seen({}, { file: { running: "older" } })));
    assert.ok(!list.observe(seen({}, { troubles: [{ kind: "resource-down", name: "app" }] })));
    assert.ok(!list.observe(seen({ phase: "sweeping" }, {})));
    assert.ok(list.observe(seen({}, {})));
    await list.saved();
  }));

Deno.test("new resources: a server that has lost its state learns from the others during startup cleanup", () =>
  inDirectory(async (dir) => {
    const list = await NewResources.open(configOf(dir, DB), {});
    assert.ok(list.observe(seen({ phase: "sweeping" }, {})));
    await list.saved();
  }));
