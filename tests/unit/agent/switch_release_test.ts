/**
 * Tests the agent's side of a switch release: a signed message that the dead man's switch sends after it has stopped a
 * group, so that a standby need not wait for the detection time.
 */
import assert from "node:assert/strict";
import { CloudCalls } from "../../../core/agent/contexts.ts";
import type { GroupOrdersExtras } from "../../../core/agent/groups/local_group.ts";
import type { ResourceConfig } from "../../../core/config/config.ts";
import { until } from "../../kit/wait.ts";
import { down, recording, up, withOrders } from "./group_orders_bench.ts";
import { FakeOs, resource } from "./helpers.ts";

const PACKET = { from: "10.0.0.1", host: "10.0.0.2", port: 7710, bytes: "AA==" };
const EXTRAS: GroupOrdersExtras = {
  mark: ":g:",
  releases: { seal: () => [PACKET], fingerprint: () => "" },
};

async function releaseOf(resources: ResourceConfig[], extras = EXTRAS): Promise<unknown> {
  const os = new FakeOs();
  await withOrders(resources, ({ order }) => order(up(resources[0]!.name)), os, extras);
  return JSON.parse(os.plans[0]!.release?.input ?? "null");
}

Deno.test("a switch gets a release only if it has a command for each resource, and no drop-in is involved", async () => {
  const [app, vip] = recording([], ["app", "ip"]) as [ResourceConfig, ResourceConfig];
  const options = new Map([["server1", { ip: "10.1.0.20" }]]);
  assert.deepEqual(await releaseOf([app, { ...vip, options }]), {
    addresses: ["10.1.0.20"],
    mark: ":g:",
    packets: [PACKET],
  });
  assert.equal(await releaseOf([app, resource("eip", { guard: () => Promise.resolve([]) })]), null);
  assert.equal(await releaseOf([app, resource("unguarded", {})]), null);
  assert.equal(await releaseOf([app, { ...vip, plugin: { ...vip.plugin, remote: {} } }]), null);
  assert.equal(await releaseOf([app], { ...EXTRAS, releases: { ...EXTRAS.releases!, seal: () => [] } }), null);
});

Deno.test("a switch may release only between the last activation and the next command", async () => {
  const os = new FakeOs();
  await withOrders(
    recording(os.calls, ["app", "ip"]),
    async ({ order, orders }) => {
      for (const one of [up("app"), up("ip"), down("ip")]) {
        await order(one);
        orders.updateSwitch();
      }
      assert.deepEqual(os.calls, ["arm", "up app start 1", "up ip start 1", "settled", "unsettled", "down ip stop"]);
    },
    os,
    EXTRAS,
  );
});

Deno.test("a switch may not release while a change in EC2 is pending", async () => {
  const os = new FakeOs();
  await withOrders(
    recording([], ["ip"]),
    async ({ order, orders, cloudCalls }) => {
      const succeeded = cloudCalls.sent("g");
      cloudCalls.sent("another group");
      await order(up("ip"));
      orders.updateSwitch();
      assert.deepEqual(os.calls, ["arm"]);
      succeeded();
      orders.updateSwitch();
      assert.deepEqual(os.calls, ["arm", "settled"]);
    },
    os,
    EXTRAS,
  );
});

Deno.test("after a change of the key or the epoch the switch gets a new release", async () => {
  const os = new FakeOs();
  let bytes = "AA==";
  const releases = { ...EXTRAS.releases!, seal: () => [{ ...PACKET, bytes }], fingerprint: () => bytes };
  await withOrders(
    recording([], ["ip"]),
    async ({ order, orders }) => {
      await order(up("ip"));
      bytes = "BB==";
      await until("it has it", () => (orders.updateSwitch(), os.calls.length > 2));
      assert.match(os.calls.join(), /^arm,settled,reseal \S*"BB=="\S*$/);
    },
    os,
    { ...EXTRAS, releases },
  );
});

Deno.test("an unanswered change counts as pending for the detection time", async () => {
  const [calls, sentMs] = [new CloudCalls(30), performance.now()];
  calls.sent("g");
  await until("it is over", () => calls.isQuiet("g"));
  assert.ok(performance.now() - sentMs >= 30);
});

Deno.test("a switch that has fired is reported", async () => {
  const os = new FakeOs();
  const fired = Promise.withResolvers<void>();
  await withOrders(
    recording([], ["app"]),
    async ({ order }) => {
      await order(up("app"));
      os.fire();
      await fired.promise;
    },
    os,
    { fired: fired.resolve },
  );
});
