/**
 * Cloud changes are retried within one activation until its deadline, with growing delays. They count only once a read
 * confirms them.
 */
import assert from "node:assert/strict";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import type { ResourcePlugin } from "../../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { pointHere } from "../../../plugins/lib/cloud_address.ts";
import { retryUntilDeadline } from "../../../plugins/lib/retry.ts";
import eip from "../../../plugins/aws-eip/resource.ts";
import secondary from "../../../plugins/aws-secondary-ip/resource.ts";
import vip from "../../../plugins/aws-vip/resource.ts";
import { createBench, EIP, ENI, PEER_ENI, type TestBench, VIP, VPC } from "../conformance/bench.ts";
import type { Call } from "../conformance/fake_ec2.ts";

const uncertain = (what: string) => new Fault(FAULT_CODES.requestFailed, what, { uncertain: true, remedy: "wait" });
const log = { debug() {}, info() {}, warn() {} };
const EVERY: Call[] = [
  "networkInterface",
  "vpcCidrs",
  "subnetCidrs",
  "routeTables",
  "replaceRoute",
  "setSourceDestCheck",
  "interfaceWithAddress",
  "assignAddress",
  "elasticIp",
  "associateAddress",
];

// deno-lint-ignore no-explicit-any -- a table of plugins with options of their own.
const types: [string, ResourcePlugin<any>, Record<string, string>, Call, (bench: TestBench) => boolean][] = [
  [
    "aws-vip",
    vip,
    { ip: VIP, vpc: VPC, eni: ENI },
    "replaceRoute",
    ({ ec2 }) => ec2.tables.slice(0, 2).every(({ routes }) => routes[0]?.eniId === ENI),
  ],
  [
    "aws-secondary-ip",
    secondary,
    { ip: "10.0.0.50", eni: ENI },
    "assignAddress",
    ({ ec2 }) => ec2.enis.get(ENI)!.privateIps.includes("10.0.0.50"),
  ],
  ["aws-eip", eip, { allocation: EIP, eni: ENI }, "associateAddress", ({ ec2 }) => ec2.eips.get(EIP)?.eniId === ENI],
];

for (const [type, resource, options, call, there] of types) {
  const activate = (bench: TestBench, signal?: AbortSignal) =>
    resource.activate(activateContext(bench.context(options, signal ? { signal } : {}), "failover", 7));

  Deno.test(`${type}: a second of internal AWS errors costs a second, and needs only one activation`, async () => {
    await using bench = await createBench();
    for (const each of EVERY) bench.ec2.failing.set(each, uncertain("it failed inside AWS"));
    const over = setTimeout(() => bench.ec2.failing.clear(), 1_000);
    await activate(bench);
    clearTimeout(over);
    assert.ok(there(bench));
    // The retries must be spaced out: four immediate ones would be used up in 50 ms.
    assert.ok(bench.ec2.calls.length < 60, `${bench.ec2.calls.length} calls`);
    assert.ok(bench.warnings.some((text) => /retrying .*: it failed inside AWS/.test(text)));
  });

  Deno.test(`${type}: a change whose response is lost is verified by a read, and repeated if the read does not show it`, async () => {
    await using bench = await createBench();
    const original = (bench.ec2[call] as (...args: unknown[]) => Promise<unknown>).bind(bench.ec2);
    let times = 0;
    // deno-lint-ignore no-explicit-any -- one of several calls.
    (bench.ec2 as any)[call] = async (...args: unknown[]) => {
      times++;
      if (times === 1) throw uncertain("nothing was done");
      await original(...args);
      throw uncertain("the answer was lost");
    };
    await activate(bench);
    assert.ok(there(bench));
    assert.ok(times >= 2 && times <= 4, `${times} changes`);
  });

  Deno.test(`${type}: a denial fails the activation at once, and the deadline fails it with the latest error`, async () => {
    await using bench = await createBench();
    const denied = Object.assign(new Error("no"), {
      Code: "UnauthorizedOperation",
      $metadata: { httpStatusCode: 403 },
    });
    bench.ec2.failing.set(call, new Fault(FAULT_CODES.requestFailed, "denied", { uncertain: true, cause: denied }));
    await assert.rejects(activate(bench), /denied/);
    bench.ec2.failing.set(call, uncertain("it failed inside AWS"));
    await assert.rejects(activate(bench, AbortSignal.timeout(500)), (error) => {
      assert.ok(error instanceof Fault && error.uncertain);
      assert.match(error.message, /it failed inside AWS/);
      return true;
    });
  });
}

Deno.test("aws-eip: an operator's stop continues until EC2 has removed the address, even if a late call put it back", async () => {
  await using bench = await createBench();
  const options = { allocation: EIP, eni: ENI };
  await eip.activate(activateContext(bench.context(options), "start", 1));
  const disassociate = bench.ec2.disassociateAddress.bind(bench.ec2);
  let times = 0;
  bench.ec2.disassociateAddress = async (id, args) => {
    times++;
    if (times === 1) throw uncertain("throttled");
    await disassociate(id, args);
    if (times === 2) await bench.ec2.associateAddress({ allocationId: EIP, eniId: ENI }, args);
  };
  await eip.deactivate(deactivateContext(bench.context(options), "stop"));
  assert.deepEqual([times, bench.ec2.eips.get(EIP)?.eniId], [3, undefined]);
  await bench.ec2.associateAddress({ allocationId: EIP, eniId: PEER_ENI }, { signal: new AbortController().signal });
});

Deno.test("delays between attempts grow, and end with the signal", async () => {
  const times: number[] = [];
  const { signal } = new AbortController();
  await retryUntilDeadline("it", { signal, log }, () => {
    times.push(performance.now());
    return times.length < 5 ? Promise.reject(uncertain("not yet")) : Promise.resolve();
  });
  const gaps = times.slice(1).map((ms, index) => ms - times[index]!);
  // At least half of 200, 400, 800 and 1,600 ms. The upper bound depends on the machine.
  for (const [index, ms] of gaps.entries()) assert.ok(ms >= 0.5 * 200 * 2 ** index - 2, gaps.join());
  await assert.rejects(
    retryUntilDeadline(
      "the thing",
      { signal: AbortSignal.timeout(50), log },
      () => Promise.reject(uncertain("not yet")),
    ),
    /not yet \(Baton retried the thing until the timeout\)/,
  );
});

Deno.test("a bug in Baton is never retried, and a failed read does not repeat the change", async () => {
  const { signal } = new AbortController();
  let calls = 0;
  await assert.rejects(
    retryUntilDeadline("it", { signal, log }, () => Promise.reject(new TypeError(`mistake ${++calls}`))),
    /1/,
  );
  let [changes, reads] = [0, 0];
  await pointHere({ signal, log, memory: new Map() }, {
    what: "it",
    api: "EC2",
    point: () => Promise.resolve(void changes++),
    read: () => ++reads < 3 ? Promise.reject(uncertain("throttled")) : Promise.resolve(true),
  });
  assert.deepEqual([changes, reads], [1, 3]);
});
