/** How long the AWS address resources take to start and stop, on the real clock. */
import assert from "node:assert/strict";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import type { DeactivationReason } from "../../../core/plugin/contract.ts";
import awsEip from "../../../plugins/aws-eip/resource.ts";
import awsVip from "../../../plugins/aws-vip/resource.ts";
import { createBench, EIP, ENI, type TestBench, VIP, VPC } from "../conformance/bench.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";

const VIP_OPTIONS = { ip: VIP, vpc: VPC, eni: ENI };
const EIP_OPTIONS = { allocation: EIP, eni: ENI };

const takeVip = (bench: TestBench) => awsVip.activate(activateContext(bench.context(VIP_OPTIONS), "failover", 7));
const takeEip = (bench: TestBench) => awsEip.activate(activateContext(bench.context(EIP_OPTIONS), "start", 1));
const dropEip = (bench: TestBench, reason: DeactivationReason, parts: { signal?: AbortSignal } = {}) =>
  awsEip.deactivate(deactivateContext(bench.context(EIP_OPTIONS, parts), reason));

Deno.test("aws-vip takes over in two round trips to EC2 when it was prepared", async () => {
  await using bench = await createBench();
  await awsVip.prepare?.(bench.context(VIP_OPTIONS));
  bench.ec2.calls.length = 0;
  bench.ec2.latencyMs = 150;
  const watch = new Stopwatch();
  await takeVip(bench);
  const elapsedMs = watch.ownMs;
  assert.deepEqual(bench.ec2.calls, ["replaceRoute", "replaceRoute", "routeTables"]);
  assert.ok(elapsedMs < 3 * 150, `it took ${Math.round(elapsedMs)} ms`);
});

Deno.test("aws-vip takes over in three round trips even when it was not prepared", async () => {
  await using bench = await createBench();
  bench.ec2.latencyMs = 150;
  const watch = new Stopwatch();
  await takeVip(bench);
  assert.ok(watch.ownMs < 4 * 150);
});

Deno.test("aws-eip without network: a stop ends with a warning, and self-fencing within its short time limit", async () => {
  await using bench = await createBench();
  await takeEip(bench);
  bench.ec2.hanging.add("elasticIp");
  const watch = new Stopwatch();
  await dropEip(bench, "emergency-stop");
  assert.ok(watch.ownMs < 1_450, "the shortest time to stop a group is 1,490 ms");
  assert.match(bench.warnings.join(), /next active server/);
  bench.ec2.hanging.clear();
  bench.ec2.cutOff();
  await dropEip(bench, "stop");
  assert.match(
    bench.warnings.at(-1)!,
    /the EC2 endpoint did not answer \(Baton retried the release of eipalloc-1 from eni-a until the timeout\)/,
  );
});
