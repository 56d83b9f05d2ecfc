/** Tests that an address which a network manager has removed comes back, in a frozen group and across a restart. */
import assert from "node:assert/strict";
import { keepAddress } from "../../../core/agent/groups/frozen_addresses.ts";
import { elapsed } from "../../../core/base/deadline.ts";
import { addressLosses } from "../../../plugins/lib/local_address.ts";
import { timerTest } from "../fake_clock.ts";
import { selfFencing, unabortable, withOrders } from "./group_orders_bench.ts";
import { resource } from "./helpers.ts";
import { sleep } from "../../kit/wait.ts";

const [OWN, FLOATING] = [{ ip: "10.0.0.1", prefix: 24 }, { ip: "10.0.0.9", prefix: 32 }];
const stopTraits = () => ({ fencedBy: "address", occupies: { kind: "address", name: FLOATING.ip } }) as const;

/** Returns a machine whose floating address is missing at first, and is removed again after two seconds. */
function machine() {
  const nic = { name: "eth0", mac: "", addresses: [OWN] };
  const os = {
    nics: () => Promise.resolve([nic]),
    async *addressRemovals(_ip: string, signal: AbortSignal) {
      if (!await elapsed(2_000, signal)) return;
      nic.addresses = [OWN];
      yield nic.name;
    },
  };
  return { nic, os };
}

/** Watches the address for `ms`, and returns what was reported. */
async function watched(ms: number, { isSuspended = false, failures = 0, more = {} } = {}): Promise<string[]> {
  const { nic, os } = machine(), end = new AbortController(), reports: string[] = [];
  const watch = keepAddress(resource("ip", { address: true, stopTraits }, more), {
    os,
    server: "server1",
    isSuspended: () => isSuspended,
    restore: () =>
      failures-- > 0 ? Promise.reject(new Error("no link")) : Promise.resolve(void nic.addresses.push(FLOATING)),
    report: ({ failure }) => reports.push(failure ? "failed" : "restored"),
  }, end.signal);
  await sleep(ms);
  end.abort();
  await watch;
  return reports;
}

timerTest("frozen address: it is restored at the start and after each removal, until that succeeds", async () => {
  assert.deepEqual(await watched(2_500), ["restored", "restored"]);
  assert.deepEqual(await watched(60_000, { failures: 9 }), ["failed", "restored"]);
});

timerTest("frozen address: it stays away if its monitor is suspended, or it may never have been up", async () => {
  assert.deepEqual(await watched(9_000, { isSuspended: true }), []);
  assert.deepEqual(await watched(9_000, { more: { activateFinalAction: "continue" } }), []);
});

timerTest("frozen address: a restore neither takes it from another machine nor outlasts self-fencing", async () => {
  let [isFree, isUp] = [false, false];
  const address = resource("ip", {
    address: true,
    stopTraits,
    preactivate: () => Promise.resolve(isFree),
    activate: unabortable(100, () => isUp = true),
    deactivate: () => Promise.resolve(void (isUp = false)),
  });
  await withOrders([address], async ({ orders, order }) => {
    const restore = () => orders.restoreAddress(address, 1, new AbortController().signal);
    await assert.rejects(restore());
    isFree = true;
    await Promise.all([restore(), sleep(50).then(() => order(selfFencing(1_500)))]);
    assert.equal(isUp, false);
  });
});

timerTest("a monitor learns at once of an address that was removed before it began", async () => {
  for (const [addresses, losses] of [[[OWN], 2], [[OWN, FLOATING], 1]] as const) {
    const { nic, os } = machine();
    nic.addresses = [...addresses];
    const context = { options: FLOATING, os, signal: new AbortController().signal };
    assert.equal((await Array.fromAsync(addressLosses(context as never, { inSubnet: true }))).length, losses);
  }
});
