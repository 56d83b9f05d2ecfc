/**
 * EC2 conformance cases (see `conversation.ts`) for fencing: forced stops that skip the operating system's shutdown,
 * and instances that never count as off.
 *
 * @module
 */
import * as aws from "@aws-sdk/client-ec2";
import { createEc2 } from "../../../core/aws/ec2_client.ts";
import { Ec2Sdk } from "../../../core/aws/ec2_sdk.ts";
import { SimulatedOs } from "../../../core/os/simulated/mod.ts";
import { createContext, fenceContext } from "../../../core/plugin/context.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import awsStop from "../../../plugins/aws-stop/fence.ts";
import type { AwsStopOptions } from "../../../plugins/aws-stop/instances.ts";
import type { Conversation } from "./conversation.ts";
import type { Network } from "./network.ts";

const UNKNOWN = "i-0bad0bad0bad0bad1";
/** The timeout of a whole fencing attempt. */
const ATTEMPT_MS = 10_000;

export async function fencingCases(conversation: Conversation, net: Network): Promise<void> {
  const nitro = await launch(conversation, net, "t3.small", "nitro");
  const xen = await launch(conversation, net, "m4.large", "xen");
  await stops(conversation, nitro, xen);
  await ends(conversation, xen);
  await fences(conversation, net.servers[1].instance, nitro);
}

async function launch(
  conversation: Conversation,
  net: Network,
  instanceType: aws._InstanceType,
  name: string,
): Promise<string> {
  const { Instances } = await conversation.need(
    `an instance of type ${instanceType}`,
    conversation.client.send(
      new aws.RunInstancesCommand({
        ImageId: "ami-12345678",
        InstanceType: instanceType,
        MinCount: 1,
        MaxCount: 1,
        SubnetId: net.servers[0].subnet,
      }),
    ),
  );
  const id = conversation.name(Instances?.[0]?.InstanceId, name);
  await reaches(conversation, id, "running");
  return id;
}

async function reaches(conversation: Conversation, instance: string, state: string): Promise<void> {
  await conversation.pollUntil(
    `${String(conversation.plain(instance))} is ${state}`,
    () => conversation.client.send(new aws.DescribeInstancesCommand({ InstanceIds: [instance] })),
    ({ Reservations }) => Reservations?.[0]?.Instances?.[0]?.State?.Name,
    state,
  );
}

const changes = (changed: aws.InstanceStateChange[] | undefined) =>
  changed?.map((one) => [one.PreviousState?.Name, one.CurrentState?.Name]);

async function stops(conversation: Conversation, nitro: string, xen: string): Promise<void> {
  const stop = (instance: string, more: Partial<aws.StopInstancesCommandInput>) =>
    conversation.client.send(new aws.StopInstancesCommand({ InstanceIds: [instance], ...more }));
  const seen = ({ StoppingInstances }: aws.StopInstancesCommandOutput) => changes(StoppingInstances);
  await conversation.call(
    "Ec2.instanceState of one that runs",
    (ec2, options) => ec2.instanceState(nitro, options),
    { id: "<nitro>", name: "running", reason: "", instanceType: "t3.small" },
  );
  await conversation.call(
    "Ec2.instanceState of an unknown one",
    (ec2, options) => ec2.instanceState(UNKNOWN, options),
    null,
  );
  await conversation.expectResponse(
    "StopInstances with Force and SkipOsShutdown as a dry run",
    stop(nitro, { Force: true, SkipOsShutdown: true, DryRun: true }),
    seen,
    "DryRunOperation 412 refused",
  );
  await conversation.expectResponse(
    "StopInstances with SkipOsShutdown of a type on Xen",
    stop(xen, { SkipOsShutdown: true }),
    seen,
    "OperationNotPermitted 400 refused",
    { name: "skip-unchecked", moto: [["running", "stopping"]] },
  );
  await conversation.expectResponse("StopInstances with Force", stop(xen, { Force: true }), seen, [[
    "running",
    "stopping",
  ]], {
    name: "skip-unchecked",
    moto: [["stopped", "stopping"]],
  });
  await conversation.expectResponse(
    "StopInstances with Force and SkipOsShutdown",
    stop(nitro, { Force: true, SkipOsShutdown: true }),
    seen,
    [["running", "stopping"]],
  );
  await reaches(conversation, nitro, "stopped");
  await conversation.call(
    "Ec2.instanceState of one that is stopped says why",
    async (ec2, options) => {
      const state = await ec2.instanceState(nitro, options);
      return [state?.name, state?.reason !== ""];
    },
    ["stopped", true],
  );
  await conversation.need(
    "it starts",
    conversation.client.send(new aws.StartInstancesCommand({ InstanceIds: [nitro] })),
  );
  await reaches(conversation, nitro, "running");
}

async function ends(conversation: Conversation, instance: string): Promise<void> {
  const ids = { InstanceIds: [instance] };
  await reaches(conversation, instance, "stopped");
  await conversation.need("it starts", conversation.client.send(new aws.StartInstancesCommand(ids)));
  await reaches(conversation, instance, "running");
  await conversation.expectResponse(
    "TerminateInstances",
    conversation.client.send(new aws.TerminateInstancesCommand(ids)),
    ({ TerminatingInstances }) => changes(TerminatingInstances),
    [["running", "shutting-down"]],
  );
  await reaches(conversation, instance, "terminated");
  await conversation.expectResponse(
    "StopInstances of one that is terminated",
    conversation.client.send(new aws.StopInstancesCommand(ids)),
    ({ StoppingInstances }) => changes(StoppingInstances),
    "IncorrectInstanceState 400 refused",
    { name: "stop-terminated", moto: [["terminated", "stopping"]] },
  );
}

/** Runs the fence plugin itself, from its first read to the confirmation. */
async function fences(conversation: Conversation, own: string, target: string): Promise<void> {
  const sdk = new Ec2Sdk({ callTimeoutMs: ATTEMPT_MS });
  const silent = () =>
    Promise.reject(new Fault(FAULT_CODES.timeout, "there is no metadata service", { uncertain: true }));
  const options = (instance: string): AwsStopOptions => ({ instance, skipOsShutdown: "auto", pollInterval: 25 });
  const context = (mine: string, other: string) =>
    fenceContext(
      createContext({
        options: options(mine),
        name: "fence",
        server: "server2",
        signal: AbortSignal.timeout(ATTEMPT_MS),
        log: { debug() {}, info() {}, warn() {} },
        os: new SimulatedOs("", () => {}),
        ec2: () => Promise.resolve(createEc2(sdk, { fence: true })),
        imds: { instanceId: silent, region: silent, availabilityZone: silent },
      }),
      "server1",
      options(other),
    );
  try {
    await conversation.call(
      "aws-stop is ready",
      async () => (await awsStop.ready(context(own, target))).status,
      "normal",
    );
    await conversation.call(
      "aws-stop of an instance that EC2 does not know",
      () => awsStop.stop(context(own, UNKNOWN)),
      `Fault 5 certain: EC2 can't find the instance ${UNKNOWN} (server server1) in this region; this does not prove ` +
        "that the server is off",
    );
    await reaches(conversation, target, "running");
    await conversation.call(
      "aws-stop stops",
      async () => (await awsStop.stop(context(own, target))).replace(/ \(.*/, ""),
      "<nitro> is stopped",
    );
    await reaches(conversation, target, "stopped");
    await conversation.call(
      "aws-stop of what is stopped already",
      async () => (await awsStop.stop(context(own, target))).replace(/ \(.*/, ""),
      "<nitro> is stopped",
    );
    await conversation.call(
      "aws-stop by one that is stopped itself",
      () => awsStop.stop(context(target, own)),
      "Fault 5 certain: server2 will not fence server1, because its own instance <nitro> is stopped: a server " +
        "that is being stopped must not stop others",
    );
  } finally {
    sdk.close();
  }
}
