/** Tests the local probes of the AWS monitors, which run often and need no network. */
import assert from "node:assert/strict";
import type { MonitorPlugin } from "../../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { builtIns } from "../../../plugins/mod.ts";
import eip from "../../../plugins/aws-eip/monitor.ts";
import secondary from "../../../plugins/aws-secondary-ip/monitor.ts";
import vip from "../../../plugins/aws-vip/monitor.ts";
import { createBench, EIP, ENI, VIP, VPC } from "../../integration/conformance/bench.ts";

const { signal } = new AbortController();

for (
  const [type, monitor, options] of [["aws-vip", vip, { ip: VIP, vpc: VPC, eni: ENI }], [
    "aws-secondary-ip",
    secondary,
    { ip: "10.0.0.50", eni: ENI },
  ]] as const
) {
  Deno.test(`${type}: an address that a network manager removed from the NIC is detected without an EC2 request`, async () => {
    await using bench = await createBench();
    bench.ec2.cutOff();
    await bench.os.addAddress("eth0", options.ip, signal);
    // deno-lint-ignore no-explicit-any -- each with the options of its own.
    const probe = () => monitor.look!(bench.context(options) as any);
    assert.equal((await probe()).status, "normal");
    await bench.os.removeAddress(options.ip, signal);
    const verdict = await probe();
    assert.deepEqual([verdict.status, verdict.code], ["error", FAULT_CODES.address]);
    assert.deepEqual(bench.ec2.calls, []);
  });
}

Deno.test("aws-eip: the loss of the private address behind the EIP is detected without an EC2 request", async () => {
  await using bench = await createBench();
  const options = { allocation: EIP, eni: ENI };
  const context = bench.context(options);
  assert.equal((await eip.look!(context)).status, "normal", "nothing is known before the first check");
  await bench.os.addAddress("eth0", "10.0.0.10", signal);
  await bench.ec2.associateAddress({ allocationId: EIP, eniId: ENI }, { signal });
  assert.equal((await eip.check(context)).status, "normal");
  bench.ec2.cutOff();
  assert.equal((await eip.look!(context)).status, "normal");
  await bench.os.removeAddress("10.0.0.10", signal);
  const verdict = await eip.look!(context);
  assert.deepEqual([verdict.status, verdict.code], ["error", FAULT_CODES.address]);
});

Deno.test("EC2 and Route 53 are queried every 30 s", async () => {
  for (const type of ["aws-vip", "aws-eip", "aws-secondary-ip", "aws-dns", "aws-az"]) {
    const { default: plugin } = await builtIns.monitor[type]!();
    assert.equal((plugin as MonitorPlugin).defaults?.intervalMs, 30_000, type);
  }
});
