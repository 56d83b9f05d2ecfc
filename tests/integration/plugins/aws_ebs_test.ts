import assert from "node:assert/strict";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../core/aws/ec2_sdk.ts";
import { createInspection } from "../../../core/aws/inspection_client.ts";
import { activateContext, deactivateContext } from "../../../core/plugin/context.ts";
import type { DeactivationReason, PluginContext } from "../../../core/plugin/contract.ts";
import monitor from "../../../plugins/aws-ebs/monitor.ts";
import resource from "../../../plugins/aws-ebs/resource.ts";
import type { AwsEbsOptions } from "../../../plugins/lib/aws_options.ts";
import { createBench, VOLUME } from "../conformance/bench.ts";
import { monitorSuite } from "../conformance/monitor_suite.ts";
import { createSandboxBench, type SandboxBench } from "../conformance/sandbox_bench.ts";
import { accessTo } from "../conformance/sandbox_access.ts";
import { DATA, instanceOf, oneZone, optionsOf, volumeOf } from "./aws_ebs_bench.ts";

const never = new AbortController().signal;
const OPTIONS = { volume: VOLUME, instance: "i-a", device: "/dev/sdf" };

const onSandbox = (bench: SandboxBench, more: Partial<AwsEbsOptions> = {}, signal = never) =>
  bench.context({ ...optionsOf(bench), ...more }, signal) as unknown as PluginContext<AwsEbsOptions>;

monitorSuite("aws-ebs on the sandbox", monitor, async () => {
  const bench = await createSandboxBench(oneZone());
  const { snapshot: _, ...options } = optionsOf(bench);
  volumeOf(bench).attachment!.instanceId = options.instance;
  return {
    options,
    context: bench.context,
    breakIt: () => void (volumeOf(bench).attachment!.instanceId = instanceOf(bench, bench.peerEni)),
    hideIt: () => bench.cutOff(),
    hang: () => bench.hang("DescribeVolumes"),
    errorCode: FAULT_CODES.requestFailed,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

Deno.test("aws-ebs never forces a volume off a server that still uses it, and says what to do", async () => {
  await using bench = await createSandboxBench(oneZone());
  const volume = volumeOf(bench);
  volume.mounted = true;
  // Time out after two polls since the detach request, so that the plugin has seen its result on any machine.
  const time = new AbortController();
  const poller = setInterval(() => {
    const actions = bench.sandbox.calls.list().map(({ action }) => action);
    const since = actions.includes("DetachVolume") ? actions.slice(actions.indexOf("DetachVolume")) : [];
    if (since.filter((action) => action === "DescribeVolumes").length < 2) return;
    time.abort(new DOMException("the time is up", "TimeoutError"));
  }, 20);
  using _ = { [Symbol.dispose]: () => clearInterval(poller) };
  const context = onSandbox(bench, {}, time.signal);
  await assert.rejects(resource.activate(activateContext(context, "failover", 2, "server1")), (error) => {
    assert.ok(error instanceof Fault && error.uncertain && error.symptom === "volume-elsewhere", String(error));
    assert.match(error.message, /is still attached to i-\w+ \(busy\)/);
    assert.match(error.remedy, /unmount .* i-\w+, or stop .*force/);
    return true;
  });
  const sent = bench.sandbox.calls.list({ action: "DetachVolume" });
  assert.ok(sent.length > 0 && sent.every(({ params }) => params.Force === undefined));
  // The fence has stopped that server, so the volume is unused and the ordinary detach succeeds.
  bench.sandbox.region.instances.find(({ id }) => id === volume.attachment!.instanceId)!.state = "stopped";
  await resource.activate(activateContext(onSandbox(bench), "failover", 3, "server1"));
  assert.equal(volumeOf(bench).attachment?.instanceId, instanceOf(bench, bench.eni));
});

Deno.test("aws-ebs refuses a volume of another zone, before anything is detached", async () => {
  await using bench = await createSandboxBench(oneZone());
  volumeOf(bench).zone = "ap-northeast-1b";
  const refused = (error: unknown) => {
    assert.ok(error instanceof Fault && error.symptom === "other-zone" && !error.uncertain, String(error));
    assert.match(error.message, /is in ap-northeast-1b but server2 is in ap-northeast-1a/);
    return true;
  };
  await assert.rejects(resource.prepare!(onSandbox(bench)), refused);
  await assert.rejects(resource.activate(activateContext(onSandbox(bench), "start", 1)), refused);
  assert.deepEqual(bench.sandbox.calls.list({ action: "DetachVolume" }), []);
});

Deno.test("aws-ebs refuses the instance id of another server", async () => {
  await using bench = await createSandboxBench(oneZone());
  const context = onSandbox(bench, { instance: instanceOf(bench, bench.peerEni) });
  await assert.rejects(resource.activate(activateContext(context, "start", 1)), /but server2 is the instance i-/);
});

Deno.test("aws-ebs takes one snapshot after the loss of a server, and none after a move", async () => {
  await using bench = await createSandboxBench(oneZone());
  const take = (lost?: string) =>
    resource.activate(activateContext(onSandbox(bench, { snapshot: "failover" }), "failover", 7, lost));
  await take();
  assert.deepEqual(bench.sandbox.region.snapshots, []);
  volumeOf(bench).attachment!.instanceId = instanceOf(bench, bench.peerEni);
  await take("server1");
  const made = bench.sandbox.region.snapshots.map(({ volumeId, description }) => [volumeId, description]);
  assert.deepEqual(made, [[DATA, "Baton: group1 after the loss of server1, epoch 7"]]);
});

Deno.test("aws-ebs does not detach a volume under a mounted file system", async () => {
  await using bench = await createSandboxBench(oneZone());
  await resource.activate(activateContext(onSandbox(bench), "start", 1));
  await bench.os.volumes.mount({ device: DATA, path: "/srv/data", options: [] }, never);
  const stop = (reason: DeactivationReason) => resource.deactivate(deactivateContext(onSandbox(bench), reason));
  for (const reason of ["stop", "emergency-stop"] as const) {
    await assert.rejects(stop(reason), /vol-\w+ is still mounted at \/srv\/data/);
  }
  await bench.os.volumes.unmount("/srv/data", never);
  // It is gone from the mount table, but not everything has been written yet.
  const { volumes } = bench.os;
  const copies = volumes.copies.bind(volumes);
  volumes.copies = () => Promise.resolve(["the kernel"]);
  for (const reason of ["stop", "emergency-stop"] as const) {
    await assert.rejects(stop(reason), /vol-\w+ is still used by the kernel/);
  }
  assert.equal(volumeOf(bench).attachment?.state, "attached");
  volumes.copies = copies;
  await stop("stop");
  assert.equal(volumeOf(bench).attachment, undefined);
});

Deno.test("aws-ebs changes nothing without a lease", async () => {
  await using bench = await createSandboxBench(oneZone());
  const sdk = new Ec2Sdk({ callTimeoutMs: 5_000, way: accessTo(bench.sandbox, "server2") });
  try {
    const ec2 = createEc2(sdk, { leaseRemainingMs: () => 0 });
    const [volumeId, instanceId] = [DATA, instanceOf(bench, bench.peerEni)];
    for (
      const change of [
        () => ec2.attachVolume({ volumeId, instanceId, device: "/dev/sdf" }, { signal: never }),
        () => ec2.detachVolume({ volumeId, instanceId }, { signal: never }),
        () => ec2.createSnapshot(volumeId, "", { signal: never }),
      ]
    ) {
      await assert.rejects(change, (error) => error instanceof Fault && error.symptom === "no-lease");
    }
    for (const action of ["AttachVolume", "DetachVolume", "CreateSnapshot"]) {
      assert.deepEqual(bench.sandbox.calls.list({ action }), []);
    }
  } finally {
    sdk.close();
  }
});

Deno.test("aws-ebs: preflight tests every permission without a change, and finds a foreign instance that has the volume", async () => {
  await using bench = await createSandboxBench(oneZone(), {
    allow: { server2: ["ec2:Describe*", "ec2:AttachVolume"] },
  });
  const sdk = new Ec2Sdk({ callTimeoutMs: 5_000, way: accessTo(bench.sandbox, "server2") });
  try {
    const context = onSandbox(bench, { snapshot: "failover" });
    const preflightFor = async (...servers: string[]) => {
      const everywhere = new Map(servers.map((instance) => [instance, { ...context.options, instance }]));
      const inspect = () => Promise.resolve(createInspection(sdk));
      return (await resource.preflight!({ ...context, everywhere, thorough: false, inspect }))
        .map(({ status, symptom, code }) => symptom ?? code ?? status);
    };
    const [own, peer] = [instanceOf(bench, bench.eni), instanceOf(bench, bench.peerEni)];
    assert.deepEqual(await preflightFor(own, peer), ["ok", "ok", "access-denied", "access-denied"]);
    assert.deepEqual(await preflightFor(own), ["ok", FAULT_CODES.foreign, "ok", "access-denied", "access-denied"]);
    assert.equal(volumeOf(bench).attachment?.instanceId, peer);
    assert.deepEqual(bench.sandbox.region.snapshots, []);
  } finally {
    sdk.close();
  }
});

Deno.test("aws-ebs needs permissions only for its volume and the instances of its servers", () => {
  const { volume, instance } = OPTIONS;
  const place = "arn:{partition}:ec2:{region}:{account}:";
  const changes = (snapshot: "never" | "failover") =>
    resource.permissions!({ ...OPTIONS, snapshot }).filter(({ resources }) => !resources.includes("*"))
      .map(({ action, resources }) => [action, resources.map((one) => one.replace(place, ""))]);
  const moves = ["ec2:AttachVolume", "ec2:DetachVolume"].map((action) => [
    action,
    [`volume/${volume}`, `instance/${instance}`],
  ]);
  assert.deepEqual(changes("never"), moves);
  const snapshot = ["ec2:CreateSnapshot", [`volume/${volume}`, "arn:{partition}:ec2:{region}::snapshot/*"]];
  assert.deepEqual(changes("failover"), [...moves, snapshot]);
});

Deno.test("aws-ebs fails at once if it is not permitted to take the volume from the other server", async () => {
  await using bench = await createSandboxBench(oneZone());
  const context = onSandbox(bench);
  const ec2 = await context.ec2();
  const refusal = new Fault(FAULT_CODES.requestFailed, "not authorized", { symptom: "aws-refuses" });
  ec2.detachVolume = () => Promise.reject(refusal);
  const refused = { ...context, ec2: () => Promise.resolve(ec2) };
  await assert.rejects(resource.activate(activateContext(refused, "failover", 2, "server1")), refusal);
});

Deno.test("aws-ebs checks its KMS key, and detaches nothing that it could not attach", async () => {
  await using bench = await createSandboxBench(oneZone());
  volumeOf(bench).key = "arn:aws:kms:ap-northeast-1:123456789012:key/1234abcd";
  const key = { KeyState: "Enabled", KeyManager: "CUSTOMER" };
  let refusal = "DryRunOperationException";
  await using kms = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    await request.text();
    return request.headers.get("X-Amz-Target")!.endsWith("DescribeKey")
      ? Response.json({ KeyMetadata: key })
      : Response.json({ __type: refusal, message: "says KMS" }, { status: 400 });
  });
  const { instead } = accessTo(bench.sandbox, "server2");
  const way = {
    instead: { ...instead, endpoints: { ...instead.endpoints, kms: `http://127.0.0.1:${kms.addr.port}` } },
  };
  const context = { ...onSandbox(bench), way };
  const inspect = () => Promise.resolve({ attempt: () => Promise.resolve() });
  const finding = async () =>
    (await resource.preflight({ ...context, inspect, everywhere: new Map() })).find(({ message }) =>
      /key|encrypted/.test(message)
    );
  assert.equal((await finding()).status, "ok");
  refusal = "AccessDeniedException";
  assert.match((await finding()).remedy, /aws\.kmsKeys/);
  key.KeyManager = "AWS";
  assert.equal((await finding()).status, "ok");
  key.KeyState = "PendingDeletion";
  assert.equal((await finding()).status, "error");
  await assert.rejects(resource.activate(activateContext(context, "failover", 2, "server1")), /key is PendingDeletion/);
  key.KeyState = "Enabled";
  bench.sandbox.faults.add({ kind: "error", code: "UnauthorizedOperation", action: "AttachVolume" });
  await assert.rejects(resource.activate(activateContext(context, "failover", 2, "server1")), /AttachVolume/);
  assert.deepEqual(bench.sandbox.calls.list({ action: "DetachVolume" }), []);
});

Deno.test("aws-ebs ends a pause when another server requests the volume, or EC2 can't report its state", async () => {
  await using bench = await createSandboxBench(oneZone());
  const context = onSandbox(bench);
  const { volume: volumeId, instance: instanceId } = context.options;
  await resource.activate(activateContext(context, "start", 1));
  volumeOf(bench).mounted = true;
  assert.equal(await resource.obstruction!(context), undefined);
  await (await context.ec2()).releaseVolume({ volumeId, instanceId }, { signal: never });
  assert.match(
    await resource.obstruction!(context) ?? "",
    /EC2 reports the volume vol-\w+ as "(busy|detaching)" instead of "attached" on i-\w+/,
  );
  bench.hang("DescribeVolumes");
  await assert.rejects(resource.obstruction!(context));
});

Deno.test("aws-ebs uses a Multi-Attach volume only as its sole holder, and never stays paused on it", async () => {
  await using bench = await createBench();
  const context = bench.context({ ...OPTIONS, snapshot: "never" }) as unknown as PluginContext<AwsEbsOptions>;
  await resource.activate(activateContext(context, "start", 1));
  const volume = bench.ec2.volumes.get(VOLUME)!;
  volume.multiAttach = true;
  volume.attachments.push({ instanceId: "i-b", device: "/dev/sdf", state: "attached" });
  await resource.activate(activateContext(context, "failover", 2, "server2"));
  assert.deepEqual(volume.attachments.map(({ instanceId }) => instanceId), ["i-a"]);
  assert.match(await resource.obstruction!(context) ?? "", /Multi-Attach/);
});
