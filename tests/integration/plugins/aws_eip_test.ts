import assert from "node:assert/strict";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import type { DeactivationReason } from "../../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import monitor from "../../../plugins/aws-eip/monitor.ts";
import awsEip from "../../../plugins/aws-eip/resource.ts";
import { createBench, EIP, ENI, PEER_ENI, type TestBench } from "../conformance/bench.ts";

const OPTIONS = { allocation: EIP, eni: ENI };
const signal = new AbortController().signal;

const activate = (bench: TestBench) => awsEip.activate(activateContext(bench.context(OPTIONS), "start", 1));
const deactivate = (bench: TestBench, reason: DeactivationReason, parts: { signal?: AbortSignal } = {}) =>
  awsEip.deactivate(deactivateContext(bench.context(OPTIONS, parts), reason));

Deno.test("aws-eip takes the address from the other server", async () => {
  await using bench = await createBench();
  await bench.ec2.associateAddress({ allocationId: EIP, eniId: PEER_ENI }, { signal });
  await activate(bench);
  assert.equal(bench.ec2.eips.get(EIP)?.eniId, ENI);
});

Deno.test("aws-eip never removes a successor's association", async () => {
  await using bench = await createBench();
  await activate(bench);
  await bench.ec2.associateAddress({ allocationId: EIP, eniId: PEER_ENI }, { signal });
  await deactivate(bench, "stop");
  assert.equal(bench.ec2.eips.get(EIP)?.eniId, PEER_ENI);
});

Deno.test("aws-eip does not remove an association that the successor makes between our read and our call", async () => {
  await using bench = await createBench();
  await activate(bench);
  const elasticIp = bench.ec2.elasticIp.bind(bench.ec2);
  bench.ec2.elasticIp = async (id, options) => {
    const seen = await elasticIp(id, options);
    await bench.ec2.associateAddress({ allocationId: EIP, eniId: PEER_ENI }, options);
    return seen;
  };
  await deactivate(bench, "stop");
  assert.equal(bench.ec2.eips.get(EIP)?.eniId, PEER_ENI);
});

Deno.test("aws-eip removes the association it remembers when EC2 can't be read", async () => {
  await using bench = await createBench();
  await activate(bench);
  bench.ec2.failing.set("elasticIp", new Fault(FAULT_CODES.requestFailed, "throttled", { uncertain: true }));
  await deactivate(bench, "stop");
  assert.equal(bench.ec2.eips.get(EIP)?.eniId, undefined);
});

Deno.test("aws-eip confirms by a read, and tolerates a throttled read", async () => {
  await using bench = await createBench();
  const elasticIp = bench.ec2.elasticIp.bind(bench.ec2);
  let reads = 0;
  bench.ec2.elasticIp = async (id, options) => {
    reads++;
    if (reads === 1) throw new Fault(FAULT_CODES.requestFailed, "throttled", { uncertain: true });
    const { eniId: _, ...old } = await elasticIp(id, options);
    return reads === 2 ? old : await elasticIp(id, options);
  };
  await activate(bench);
  assert.equal(reads, 3);
});

Deno.test("aws-eip names an allocation id that does not exist", async () => {
  await using bench = await createBench();
  const context = bench.context({ allocation: "eipalloc-x", eni: ENI });
  await assert.rejects(awsEip.activate(activateContext(context, "start", 1)), /eipalloc-x/);
});

Deno.test("aws-eip associates with the configured private address, and its monitor detects another one", async () => {
  await using bench = await createBench();
  const options = { ...OPTIONS, privateIp: "10.0.0.50" };
  await bench.ec2.associateAddress({ allocationId: EIP, eniId: ENI }, { signal });
  const before = await monitor.check(bench.context(options));
  assert.deepEqual([before.status, before.code], ["error", FAULT_CODES.address]);
  assert.match(
    before.message,
    /should be associated with 10\.0\.0\.50 of eni-a, but is associated with 10\.0\.0\.10 of eni-a/,
  );
  await awsEip.activate(activateContext(bench.context(options), "start", 1));
  assert.equal(bench.ec2.eips.get(EIP)?.privateIp, "10.0.0.50");
  assert.equal((await monitor.check(bench.context(options))).status, "normal");
});

Deno.test("aws-eip logs that the address was disassociated, or that it was not associated", async () => {
  await using bench = await createBench();
  await activate(bench);
  const logged: string[] = [];
  const log = { debug() {}, info: (text: string) => void logged.push(text), warn() {} };
  const stop = () => awsEip.deactivate(deactivateContext({ ...bench.context(OPTIONS), log }, "stop"));
  await stop();
  await stop();
  assert.deepEqual(logged, [`${EIP} was disassociated from ${ENI}`, `${EIP} is not associated with ${ENI}`]);
});

Deno.test("aws-eip: an operator's stop does not fail if EC2 falls silent, or denies the call", async () => {
  for (const uncertain of [true, false]) {
    await using bench = await createBench();
    await activate(bench);
    bench.ec2.failing.set("disassociateAddress", new Fault(FAULT_CODES.requestFailed, "no", { uncertain }));
    await deactivate(bench, "stop", { signal: AbortSignal.timeout(60_000) });
    assert.equal(bench.ec2.eips.get(EIP)?.eniId, ENI);
  }
});

Deno.test("aws-eip repairs what its monitor reports", async () => {
  await using bench = await createBench();
  await bench.ec2.associateAddress({ allocationId: EIP, eniId: PEER_ENI }, { signal });
  assert.ok(awsEip.repair!.symptoms.includes((await monitor.check(bench.context(OPTIONS))).symptom!));
  await awsEip.repair!.run(bench.context(OPTIONS));
  assert.equal(bench.ec2.eips.get(EIP)?.eniId, ENI);
});

Deno.test("aws-eip resets its clients while it still has the address, and stops even if that fails", async () => {
  await using bench = await createBench();
  await activate(bench);
  bench.ec2.eips.get(EIP)!.privateIp = "10.0.0.10";
  const context = { ...deactivateContext(bench.context(OPTIONS), "move"), disconnects: true };
  const resets: unknown[] = [];
  context.os.resetClients = (ip, spared) => {
    resets.push([ip, spared.includes("10.0.0.0/8"), bench.ec2.eips.get(EIP)?.eniId]);
    return Promise.reject(new Error("no ss"));
  };
  await awsEip.deactivate(context);
  assert.deepEqual(resets, [["10.0.0.10", true, ENI]]);
  assert.equal(bench.ec2.eips.get(EIP)?.eniId, undefined);
  assert.match(bench.warnings.join(), /clients may hang: no ss/);
});
