/**
 * EC2 behaviour that the aws-stop fence must handle: stale reads, throttling, instance types, stop protection, and a
 * race between two fences.
 */
import assert from "node:assert/strict";
import type { InstanceState, InstanceStateName, StopAnswer } from "../../../core/aws/ec2.ts";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../core/aws/ec2_sdk.ts";
import { Fault } from "../../../core/base/fault.ts";
import awsStop from "../../../plugins/aws-stop/fence.ts";
import type { AwsStopOptions } from "../../../plugins/aws-stop/instances.ts";
import { AwsFence } from "../../../plugins/aws-stop/stopping.ts";
import type { SandboxOptions } from "../../../sandbox/mod.ts";
import { sleep, until } from "../../kit/wait.ts";
import { FakeEc2 } from "../conformance/fake_ec2.ts";
import { createFenceBench, type FenceBench, FENCER } from "../conformance/fence_bench.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";
import { rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const WAIT = { withinMs: 20_000 };

const wording = wordingOf(import.meta);

type Choices = Partial<AwsStopOptions> & { deadlineMs?: number; other?: string };

function contextOf(bench: FenceBench, { deadlineMs = 5_000, other = bench.target.id, ...choices }: Choices = {}) {
  const options: AwsStopOptions = { instance: bench.own.id, skipOsShutdown: "auto", pollInterval: 20, ...choices };
  return bench.context(options, { ...options, instance: other }, AbortSignal.timeout(deadlineMs));
}

const stop = (bench: FenceBench, choices?: Choices) => awsStop.stop(contextOf(bench, choices));
const ready = (bench: FenceBench, choices?: Choices) => awsStop.ready(contextOf(bench, choices));

async function faultOf(call: Promise<unknown>): Promise<Fault> {
  const error = await call.then((value) => value, (thrown: unknown) => thrown);
  assert.ok(error instanceof Fault, `expected a Fault, got ${String(error)}`);
  return error;
}

const test = (
  title: string,
  body: (bench: FenceBench, t: Deno.TestContext) => Promise<void>,
  options?: SandboxOptions & { givenKeys?: boolean },
) =>
  Deno.test(`aws-stop: ${title}`, async (t) => {
    await using bench = await createFenceBench(options);
    await body(bench, t);
  });

test("one forced stop is sent, which skips the operating system's shutdown", async (bench) => {
  assert.match(await stop(bench), new RegExp(`^${bench.target.id} is stopped`));
  const sent = bench.sandbox.calls.list({ action: "StopInstances" });
  assert.deepEqual(sent.map(({ params }) => [params.Force, params.SkipOsShutdown]), [["true", "true"]]);
});

for (const state of ["stopping", "stopped", "shutting-down", "terminated", "pending"] as const) {
  test(`a server that is itself ${state} fences no other`, async (bench) => {
    // Its credentials come from the metadata service, which is gone with the machine.
    await awsStop.prepare?.(contextOf(bench));
    bench.own.state = state;
    const fault = await faultOf(stop(bench));
    assert.match(fault.message, new RegExp(`own instance ${bench.own.id} is ${state}`));
    assert.ok(!fault.uncertain);
    assert.deepEqual(bench.stops(), []);
    assert.equal(bench.target.state, "running");
  });
}

test("a server whose own stop begins while it polls does not fence either", async (bench, t) => {
  bench.target.state = "stopping";
  const fault = faultOf(stop(bench));
  await until(
    "the instance is polled",
    () => bench.sandbox.calls.list({ action: "DescribeInstances" }).length > 2,
    WAIT,
  );
  bench.own.state = "stopping";
  await wording(t, (await fault).message);
  assert.deepEqual(bench.stops(), []);
});

for (const state of ["stopping", "shutting-down", "pending"] as const) {
  test(`${state} is not off`, async (bench) => {
    bench.target.state = state;
    // Keep the target in its state, so that a stop has no effect.
    bench.target.wedged = true;
    bench.target.instanceType = "m4.large";
    const fault = await faultOf(stop(bench, { deadlineMs: 1_500 }));
    assert.ok(fault.uncertain);
    assert.match(
      fault.message,
      state === "pending" ? /last known state is stopping/ : new RegExp(`last known state is ${state}`),
    );
  }, { forceDelayMs: 60_000 });
}

test("a target that is already being stopped is waited for, and gets a stop request only once it is stopped", async (bench) => {
  bench.target.state = "stopping";
  setTimeout(() => bench.target.state = "stopped", 100);
  assert.match(await stop(bench), /is stopped/);
  assert.deepEqual(bench.stops(), [`${bench.target.id} ok`]);
});

test("a terminated target counts as off without a stop request", async (bench) => {
  bench.target.state = "terminated";
  assert.match(await stop(bench), /is terminated/);
  assert.deepEqual(bench.stops(), []);
});

test("an old read that shows it stopped does not count", async (bench) => {
  // It was stopped and has been started since, but reads still show it as stopped.
  const { sandbox, target } = bench;
  await sandboxStop(bench, "StopInstances");
  await until(
    "the instance is stopped",
    () => sandbox.region.instances.find(({ id }) => id === target.id)!.state === "stopped",
    WAIT,
  );
  await sleep(200);
  const stoppedMs = performance.now();
  await sandboxStop(bench, "StartInstances");
  await until(
    "the instance runs",
    () => sandbox.region.instances.find(({ id }) => id === target.id)!.state === "running",
    WAIT,
  );
  target.wedged = true;
  target.instanceType = "m4.large";
  const ms = Math.round(performance.now() - stoppedMs) + 180;
  sandbox.faults.add({ kind: "stale", ms, action: "DescribeInstances" });
  const fault = await faultOf(stop(bench, { deadlineMs: 2_000 }));
  assert.equal(fault.symptom, "not-off-yet");
  assert.match(fault.message, /EC2 accepted/);
  assert.ok(bench.logged.some((line) => /was running; .*stop/.test(line)));
  assert.equal(sandbox.region.instances.find(({ id }) => id === target.id)!.state, "stopping");
}, { instanceDelayMs: 80, forceDelayMs: 60_000 });

test("a stop is confirmed despite temporary throttling and loss of connection", async (bench) => {
  const { faults } = bench.sandbox;
  faults.add({ kind: "throttle", count: 6 });
  faults.add({ kind: "lost", action: "StopInstances", count: 1 });
  faults.add({ kind: "error", code: "InternalError", status: 500, action: "DescribeInstances", count: 2 });
  assert.match(await stop(bench, { deadlineMs: 20_000 }), /is stopped/);
});

test("temporarily unavailable credentials do not count as a refusal", async (bench) => {
  const { faults } = bench.sandbox;
  faults.add({ kind: "error", code: "RequestExpired", status: 400, action: "StopInstances", count: 1 });
  assert.match(await stop(bench), /is stopped/);
  assert.ok(bench.logged.some((line) => /retrying: StopInstances of .* failed authentication/.test(line)));
});

test(
  "a Xen instance type is stopped with an operating system shutdown, unless that must be skipped",
  async (bench, t) => {
    bench.target.instanceType = "t2.micro";
    await wording(t, (await ready(bench)).message);
    assert.equal((await ready(bench, { skipOsShutdown: "always" })).status, "error");
    const fault = await faultOf(stop(bench, { skipOsShutdown: "always" }));
    assert.match(fault.remedy, /skipOsShutdown to auto/);
    assert.equal(bench.target.state, "running");
    assert.match(await stop(bench), /is stopped/);
    assert.deepEqual(bench.stops().slice(1), [
      `${bench.target.id} OperationNotPermitted`,
      `${bench.target.id} ok`,
    ]);
  },
);

test("`skipOsShutdown: never` does not try to skip the shutdown", async (bench) => {
  assert.match(await stop(bench, { skipOsShutdown: "never" }), /is stopped/);
  const [sent] = bench.sandbox.calls.list({ action: "StopInstances" });
  assert.deepEqual([sent!.params.Force, sent!.params.SkipOsShutdown], ["true", undefined]);
});

test("stop protection is not mistaken for a type that can't skip the shutdown, and the fault says how to remove it", async (bench) => {
  bench.target.stopProtection = true;
  const fault = await faultOf(stop(bench));
  assert.match(fault.remedy, /disable stop protection on i-\w+ \(the attribute disableApiStop\)/);
  assert.deepEqual(bench.stops(), [`${bench.target.id} OperationNotPermitted`]);
  await assert.rejects(ready(bench), (error) => error instanceof Fault && !error.uncertain);
});

test("an instance that EC2 does not know does not count as off", async (bench) => {
  const unknown = "i-0bad0bad0bad0bad1";
  const fault = await faultOf(stop(bench, { other: unknown }));
  assert.match(fault.message, /can't find the instance i-0bad0bad0bad0bad1 \(server server1\) .*does not prove/);
  assert.match(fault.remedy, /baton confirm-stopped server1/);
  await assert.rejects(ready(bench, { other: unknown }), /does not prove/);
  assert.deepEqual(bench.stops(), []);
});

/** A fake EC2 that shows the target in these states in turn, repeating the last one. */
class ScriptedEc2 extends FakeEc2 {
  stops = 0;

  constructor(private readonly own: string, private readonly states: (InstanceStateName | null)[]) {
    super();
  }

  override instanceState(id: string): Promise<InstanceState | null> {
    const name = id === this.own ? "running" : this.states.length > 1 ? this.states.shift()! : this.states[0]!;
    return Promise.resolve(name === null ? null : { id, name, reason: "", instanceType: "t3.small" });
  }

  override stopInstance(): Promise<StopAnswer> {
    this.stops += 1;
    return Promise.resolve({ kind: "accepted", previous: "stopping", current: "stopping" });
  }
}

const shown = async (bench: FenceBench, states: (InstanceStateName | null)[], againMs: number) => {
  const ec2 = new ScriptedEc2(bench.own.id, states);
  return { proof: await new AwsFence(ec2, contextOf(bench), againMs).confirmed(), stops: ec2.stops };
};

test("a known target that briefly disappears from reads is polled again", async (bench) => {
  const { proof, stops } = await shown(bench, ["running", null, null, "stopping", null, "stopped"], 60_000);
  assert.deepEqual([proof, stops], [`${bench.target.id} is stopped`, 1]);
});

test("a target that is stuck in stopping gets another stop request, and one that is terminating does not", async (bench) => {
  const stuck: InstanceStateName[] = [...Array<InstanceStateName>(12).fill("stopping"), "stopped"];
  const { stops } = await shown(bench, stuck, 100);
  assert.ok(stops >= 1 && stops <= 4, `told ${stops} times`);
  const ending: InstanceStateName[] = [...Array<InstanceStateName>(12).fill("shutting-down"), "terminated"];
  assert.deepEqual(await shown(bench, ending, 0), { proof: `${bench.target.id} is terminated`, stops: 0 });
});

test("wrong credentials fail the attempt at once, so that they are reported", async (bench) => {
  bench.sandbox.faults.add({ kind: "error", code: "AuthFailure", status: 401, action: "StopInstances" });
  const watch = new Stopwatch();
  assert.match((await faultOf(stop(bench))).message, /StopInstances of i-\w+ failed authentication/);
  assert.ok(watch.ownMs < 2_000);
});

test("the own instance is checked against the metadata service, and two servers can't share one", async (bench, t) => {
  const swapped = await faultOf(stop(bench, { instance: bench.target.id, other: bench.own.id }));
  await wording(t, swapped.message);
  await wording(t, (await faultOf(stop(bench, { other: bench.own.id }))).message);
  await wording(t, await rejectionOf(ready(bench, { other: bench.own.id })));
  assert.deepEqual(bench.stops(), []);
});

test("a silent metadata service is no objection", async (bench) => {
  bench.sandbox.imds(FENCER).mode = "unreachable";
  assert.match(await stop(bench), /is stopped/);
  assert.equal(bench.target.state, "stopped");
  // The credentials come from it as well; here they are given.
}, { givenKeys: true });

test("a target that is gone for good is reported before fencing is needed", async (bench) => {
  bench.target.state = "terminated";
  const verdict = await ready(bench);
  assert.deepEqual([verdict.status, verdict.code], ["error", 5]);
  assert.match(verdict.message, /will never run again/);
});

test("only a fence may stop instances", async (bench, t) => {
  const sdk = new Ec2Sdk({ callTimeoutMs: 1_000, way: bench.way });
  try {
    for (const binding of [{}, { leaseRemainingMs: () => 10_000 }]) {
      const how = { force: true, skipOsShutdown: true };
      const { signal } = new AbortController();
      const fault = await faultOf(createEc2(sdk, binding).stopInstance(bench.target.id, how, { signal }));
      await wording(t, fault.message);
    }
  } finally {
    sdk.close();
  }
  assert.equal(bench.target.state, "running");
});

/** Stops or starts the target from outside the cluster. */
async function sandboxStop({ sandbox, target }: FenceBench, action: "StopInstances" | "StartInstances"): Promise<void> {
  const response = await fetch(sandbox.endpoint(FENCER), {
    method: "POST",
    headers: {
      "content-type": "application/x-www-form-urlencoded",
      authorization: "AWS4-HMAC-SHA256 Credential=AKIAUNITTEST/20260101/ap-northeast-1/ec2/aws4_request, " +
        "SignedHeaders=host, Signature=0",
    },
    body: new URLSearchParams({ Action: action, Version: "2016-11-15", "InstanceId.1": target.id }),
  });
  assert.equal(response.status, 200, await response.text());
}
