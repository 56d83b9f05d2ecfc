/**
 * Tests that every type with an `eni` option verifies that the ENI is attached to this instance, however its NIC was
 * specified.
 */
import assert from "node:assert/strict";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import type { MonitorPlugin, PluginContext, ResourcePlugin } from "../../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { ownershipAndNicFinding, ownershipFinding } from "../../../plugins/lib/aws_findings.ts";
import eipMonitor from "../../../plugins/aws-eip/monitor.ts";
import secondaryMonitor from "../../../plugins/aws-secondary-ip/monitor.ts";
import vipMonitor from "../../../plugins/aws-vip/monitor.ts";
import eip from "../../../plugins/aws-eip/resource.ts";
import secondary from "../../../plugins/aws-secondary-ip/resource.ts";
import vip from "../../../plugins/aws-vip/resource.ts";
import { createBench, EIP, ENI, PEER_ENI, type TestBench, VIP, VPC } from "../../integration/conformance/bench.ts";

const signal = new AbortController().signal;
const SECOND = "10.0.0.50";

// deno-lint-ignore no-explicit-any -- a table of plugins with options of their own.
type Case = [type: string, resource: ResourcePlugin<any>, monitor: MonitorPlugin<any>, options: Record<string, string>];

/** Every type that takes an `eni`, with the NIC named where that can be done. */
const cases: Case[] = [
  ["aws-vip", vip, vipMonitor, { ip: VIP, vpc: VPC }],
  ["aws-vip with nic", vip, vipMonitor, { ip: VIP, vpc: VPC, nic: "eth0" }],
  ["aws-secondary-ip", secondary, secondaryMonitor, { ip: SECOND }],
  ["aws-secondary-ip with nic", secondary, secondaryMonitor, { ip: SECOND, nic: "eth0" }],
  ["aws-eip", eip, eipMonitor, { allocation: EIP }],
];

const changes = ({ ec2 }: TestBench) =>
  ec2.calls.filter((call) => /^(replace|create|assign|unassign|associate|disassociate)/.test(call));

/** Assigns the addresses to the other server. A server with the wrong ENI must not take them. */
async function assignToPeer({ ec2 }: TestBench): Promise<void> {
  await ec2.assignAddress({ eniId: PEER_ENI, vpcId: VPC, ip: SECOND }, { signal });
  await ec2.associateAddress({ allocationId: EIP, eniId: PEER_ENI }, { signal });
  ec2.calls.length = 0;
}

/** A bond or a container: no NIC here has the hardware address of the ENI. */
async function hideMac({ folder: directory }: TestBench): Promise<void> {
  await Deno.writeTextFile(`${directory}/nics/eth0/mac`, "02:00:00:00:00:ff\n");
}

/** Returns the same context with a metadata service that does not respond. */
function silent<Options>(context: PluginContext<Options>): PluginContext<Options> {
  const instanceId = () => Promise.reject(new Fault(FAULT_CODES.timeout, "it is silent", { uncertain: true }));
  return { ...context, imds: { ...context.imds, instanceId } };
}

for (const [what, resource, monitor, common] of cases) {
  const wrong = { ...common, eni: PEER_ENI };
  const right = { ...common, eni: ENI };

  Deno.test(`${what}: the ENI of another server is refused by the activation, and nothing is changed`, async () => {
    await using bench = await createBench();
    await assert.rejects(
      async () => await resource.activate(activateContext(bench.context(wrong), "failover", 7)),
      (error) => {
        assert.ok(error instanceof Fault && error.code === FAULT_CODES.requestFailed && !error.uncertain);
        assert.match(error.message, /eni-b .*i-b.*server1 .*i-a/);
        assert.match(error.remedy, /set `eni` for server1 .* i-a/);
        return true;
      },
    );
    assert.deepEqual(changes(bench), []);
    assert.deepEqual(await bench.addresses(), []);
    await assert.rejects(async () => await resource.prepare!(bench.context(wrong)), /eni-b is attached to i-b/);
  });

  Deno.test(`${what}: with the ENI of another server its monitor is in error, even if the routes lead there`, async () => {
    await using bench = await createBench();
    await assignToPeer(bench);
    await bench.os.addAddress("eth0", common.ip ?? "10.0.0.10", signal);
    const verdict = await monitor.check(bench.context(wrong));
    assert.deepEqual([verdict.status, verdict.code], ["error", FAULT_CODES.requestFailed]);
    assert.match(verdict.message, /eni-b .*i-b.*server1 .*i-a/);
  });

  Deno.test(`${what}: a deactivation with the ENI of another server takes nothing from that one`, async () => {
    await using bench = await createBench();
    await assignToPeer(bench);
    for (const reason of ["sweep", "stop"] as const) {
      await resource.deactivate(deactivateContext(bench.context(wrong), reason));
    }
    assert.deepEqual(changes(bench), []);
    assert.equal(bench.ec2.eips.get(EIP)?.eniId, PEER_ENI);
  });

  Deno.test(`${what}: an ENI that has moved to another instance is seen at the next activation`, async () => {
    await using bench = await createBench();
    await resource.prepare!(bench.context(right));
    bench.ec2.enis.get(ENI)!.instanceId = "i-c";
    await hideMac(bench);
    await assert.rejects(
      async () => await resource.activate(activateContext(bench.context(right), "failover", 7)),
      /eni-a .*i-c.*server1 .*i-a/,
    );
  });

  if (what.endsWith("ip")) continue;
  Deno.test(`${what}: without a NIC of its hardware address the instance id decides; if that is unknown too, it continues with a warning`, async () => {
    await using bench = await createBench();
    await hideMac(bench);
    await resource.activate(activateContext(bench.context(right), "failover", 7));
    assert.deepEqual(bench.warnings, []);
    await resource.activate(activateContext(silent(bench.context(right)), "failover", 8));
    assert.match(bench.warnings.join(), /can't determine .*eni-a.*it is silent/);
  });
}

Deno.test("an ENI whose hardware address is local needs no request to EC2 or the metadata service", async () => {
  await using bench = await createBench();
  await eip.prepare!(bench.context({ allocation: EIP, eni: ENI }));
  bench.ec2.calls.length = 0;
  await eip.activate(activateContext(silent(bench.context({ allocation: EIP, eni: ENI })), "failover", 7));
  assert.deepEqual(bench.ec2.calls, ["associateAddress", "elasticIp"]);
});

Deno.test("an ENI that was moved here is remembered as local, even if EC2 is unreachable later", async () => {
  await using bench = await createBench();
  const context = () => bench.context({ allocation: EIP, eni: ENI });
  await hideMac(bench);
  bench.ec2.enis.get(ENI)!.instanceId = "i-c";
  await assert.rejects(async () => await eip.prepare!(context()), /eni-a is attached to i-c/);
  bench.ec2.enis.get(ENI)!.instanceId = "i-a";
  await eip.activate(activateContext(context(), "failover", 7));
  bench.ec2.failing.set("networkInterface", new Fault(FAULT_CODES.timeout, "no answer", { uncertain: true }));
  const { status, message } = await eipMonitor.check(context());
  assert.equal(status, "normal", message);
});

Deno.test("an activation that is aborted while it fetches its instance id ends without a warning about the ENI", async () => {
  await using bench = await createBench();
  await hideMac(bench);
  const stop = new AbortController();
  const context = bench.context({ allocation: EIP, eni: ENI }, { signal: stop.signal });
  const instanceId = () => {
    stop.abort(new Error("the lease has ended"));
    return Promise.reject(stop.signal.reason);
  };
  const asking = { ...context, imds: { ...context.imds, instanceId } };
  await assert.rejects(async () => await eip.activate(activateContext(asking, "failover", 7)), /the lease has ended/);
  assert.deepEqual(bench.warnings, []);
});

/** The findings of a preflight about where the ENI is. */
async function preflightFindings(
  bench: TestBench,
  context: PluginContext<{ eni: string; nic?: string }>,
  nic: boolean,
) {
  const { id, mac, instanceId } = bench.ec2.enis.get(context.options.eni)!;
  const eni = {
    id,
    mac,
    ...(instanceId === undefined ? {} : { instanceId }),
    ...{ vpcId: VPC, subnetId: "subnet-a", privateIps: [], associations: [], sourceDestCheck: false },
    ...{ securityGroupIds: [], tags: {} },
  };
  const inspect = () => assert.fail("it is known already");
  const finding = nic ? ownershipAndNicFinding : ownershipFinding;
  return await finding({ ...context, everywhere: new Map(), thorough: true, inspect }, eni);
}

Deno.test("a preflight predicts the activation's verdict on the ENI, with or without the hardware address and the metadata service", async () => {
  const seen: string[] = [];
  for (const [what, resource, , common] of cases) {
    for (const eni of [ENI, PEER_ENI]) {
      for (const hidden of [false, true]) {
        for (const isImdsDown of [false, true]) {
          await using bench = await createBench();
          if (hidden) await hideMac(bench);
          const plain = bench.context({ ...common, eni });
          const context = isImdsDown ? silent(plain) : plain;
          const { status } = await preflightFindings(bench, context, what !== "aws-eip");
          const activated = await Promise.resolve(resource.activate(activateContext(context, "failover", 7)))
            .then(
              () => bench.warnings.some((line) => /can't determine whether/.test(line)) ? "unknown" : "ok",
              () => "error",
            );
          seen.push(status);
          assert.equal(
            status,
            activated,
            `${what}, ${eni}${hidden ? ", no such NIC" : ""}${isImdsDown ? ", silent" : ""}`,
          );
        }
      }
    }
  }
  assert.deepEqual(new Set(seen), new Set(["ok", "error", "unknown"]));
});
