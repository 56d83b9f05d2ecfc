import { StartInstancesCommand, StopInstancesCommand, TerminateInstancesCommand } from "@aws-sdk/client-ec2";
import assert from "node:assert/strict";
import type { Region, Sandbox } from "../../../sandbox/mod.ts";
import { vipTopology } from "../../../sandbox/mod.ts";
import { sleep, until } from "../../kit/wait.ts";
import { answers, withSandbox } from "./helpers.ts";

const topology = vipTopology();
const { instanceId } = topology.servers[0]!;
const InstanceIds = [instanceId];

const instanceOf = ({ region }: Sandbox): Region["instances"][number] =>
  region.instances.find(({ id }) => id === instanceId)!;

/** Resolves once the instance is in this state, which can take a while on a busy machine. */
async function reach(sandbox: Sandbox, state: string, ms = 30_000): Promise<void> {
  const current = () => instanceOf(sandbox).state;
  await until(`the instance is ${state}`, () => current() === state, {
    withinMs: ms,
    everyMs: 5,
    describeFailure: current,
  });
}

Deno.test("an instance that skips its shutdown stops sooner, and a stop in progress can be sped up", () =>
  withSandbox(async (sandbox, client) => {
    // Sooner than the 60 s that a shutdown takes.
    await client.send(new StopInstancesCommand({ InstanceIds, SkipOsShutdown: true }));
    await reach(sandbox, "stopped");
    await client.send(new StartInstancesCommand({ InstanceIds }));
    sandbox.region.instances.find(({ id }) => id === instanceId)!.transitions = [{ state: "running", at: 0 }];
    await reach(sandbox, "running");
    await client.send(new StopInstancesCommand({ InstanceIds }));
    await client.send(new StopInstancesCommand({ InstanceIds, SkipOsShutdown: true }));
    await reach(sandbox, "stopped");
  }, { topology, options: { instanceDelayMs: 60_000, skipShutdownDelayMs: 30 } }));

Deno.test("an instance whose operating system hangs stops only by force, or by skipping the shutdown", () =>
  withSandbox(async (sandbox, client) => {
    instanceOf(sandbox).wedged = true;
    await client.send(new StopInstancesCommand({ InstanceIds }));
    await sleep(80);
    assert.equal(instanceOf(sandbox).state, "stopping");
    await client.send(new StopInstancesCommand({ InstanceIds, Force: true }));
    await reach(sandbox, "stopped");
  }, { topology, options: { instanceDelayMs: 20, forceDelayMs: 60 } }));

Deno.test("an unsupported stop is refused with EC2's code, and changes nothing", () =>
  withSandbox(async (sandbox, client) => {
    instanceOf(sandbox).instanceType = "m4.large";
    const xen = await answers(
      "OperationNotPermitted",
      client.send(new StopInstancesCommand({ InstanceIds, SkipOsShutdown: true })),
    );
    assert.match(xen.message, /SkipOsShutdown/);
    instanceOf(sandbox).stopProtection = true;
    const protectedOne = await answers(
      "OperationNotPermitted",
      client.send(new StopInstancesCommand({ InstanceIds, Force: true })),
    );
    assert.match(protectedOne.message, /disableApiStop/);
    assert.equal(instanceOf(sandbox).state, "running");
  }, { topology }));

Deno.test("termination is final", () =>
  withSandbox(async (sandbox, client) => {
    const { TerminatingInstances } = await client.send(new TerminateInstancesCommand({ InstanceIds }));
    assert.equal(TerminatingInstances![0]!.CurrentState?.Name, "shutting-down");
    await answers("IncorrectInstanceState", client.send(new StopInstancesCommand({ InstanceIds })));
    await reach(sandbox, "terminated");
    await client.send(new TerminateInstancesCommand({ InstanceIds }));
    await answers("IncorrectInstanceState", client.send(new StopInstancesCommand({ InstanceIds })));
    await answers("IncorrectInstanceState", client.send(new StartInstancesCommand({ InstanceIds })));
  }, { topology, options: { instanceDelayMs: 30 } }));

Deno.test("the metadata service of a server that is off does not answer", () =>
  withSandbox(async (sandbox) => {
    const ask = async () => {
      const response = await fetch(`${sandbox.imdsEndpoint("server1")}/latest/meta-data/instance-id`);
      await response.body?.cancel();
      return response.status;
    };
    assert.equal(await ask(), 401);
    instanceOf(sandbox).state = "stopped";
    await assert.rejects(ask());
    instanceOf(sandbox).state = "running";
    assert.equal(await ask(), 401);
  }, { topology }));

Deno.test("an instance is stopped only once its backing machine is off, and running once that is on", async () => {
  const powerCalls: string[] = [];
  let release = () => {};
  const off = new Promise<void>((resolve) => release = resolve);
  await withSandbox(async (sandbox, client) => {
    await client.send(new StopInstancesCommand({ InstanceIds }));
    await until("the machine is told", () => powerCalls.length > 0);
    await sleep(40);
    assert.deepEqual([powerCalls, instanceOf(sandbox).state], [["server1 off"], "stopping"]);
    release();
    await reach(sandbox, "stopped");
    await client.send(new StartInstancesCommand({ InstanceIds }));
    await reach(sandbox, "running");
    assert.deepEqual(powerCalls, ["server1 off", "server1 on"]);
  }, {
    topology,
    options: {
      instanceDelayMs: 20,
      power: (server, power) => {
        powerCalls.push(`${server} ${power}`);
        return power === "off" ? off : undefined;
      },
    },
  });
});

Deno.test("an instance whose machine can't be turned off stays in stopping, and nothing leaks", () =>
  withSandbox(async (sandbox, client) => {
    await client.send(new StopInstancesCommand({ InstanceIds }));
    await sleep(80);
    assert.equal(instanceOf(sandbox).state, "stopping");
  }, {
    topology,
    options: { instanceDelayMs: 10, power: () => Promise.reject(new Error("it holds on")) },
  }));
