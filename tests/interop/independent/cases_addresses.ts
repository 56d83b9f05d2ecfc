/**
 * EC2 conformance cases (see `conversation.ts`) for Elastic IPs: associated, taken over, released.
 *
 * @module
 */
import * as aws from "@aws-sdk/client-ec2";
import type { Conversation } from "./conversation.ts";
import type { Network } from "./network.ts";

const done = () => "done";

export async function addressCases(conversation: Conversation, net: Network): Promise<void> {
  await reading(conversation, net);
  await associating(conversation, net);
  await refusing(conversation, net);
  await displacing(conversation, net);
  await viaPluginClient(conversation, net);
}

function describe(conversation: Conversation, input: aws.DescribeAddressesCommandInput) {
  return conversation.client.send(new aws.DescribeAddressesCommand(input));
}

function associate(conversation: Conversation, net: Network, input: Partial<aws.AssociateAddressCommandInput>) {
  return conversation.client.send(new aws.AssociateAddressCommand({ AllocationId: net.allocation, ...input }));
}

const see = ({ Addresses }: aws.DescribeAddressesCommandOutput) =>
  Addresses?.map((one) => ({
    id: one.AllocationId,
    ip: one.PublicIp,
    domain: one.Domain,
    eni: one.NetworkInterfaceId || undefined,
    privateIp: one.PrivateIpAddress || undefined,
    associated: Boolean(one.AssociationId),
  }));

const FREE = { id: "<allocation>", ip: "<publicIp>", domain: "vpc", associated: false };
const on = (eni: string, privateIp: string) => [{ ...FREE, eni, privateIp, associated: true }];

async function reading(conversation: Conversation, net: Network): Promise<void> {
  await conversation.expectResponse(
    "an address by id",
    describe(conversation, { AllocationIds: [net.allocation] }),
    see,
    [FREE],
  );
  await conversation.expectResponse(
    "an address by its IP",
    describe(conversation, { PublicIps: [net.publicIp] }),
    see,
    [FREE],
  );
  const Filters = [{ Name: "allocation-id", Values: [net.allocation] }];
  await conversation.expectResponse("an address by filter", describe(conversation, { Filters }), see, [FREE]);
  await conversation.expectResponse(
    "an address that does not exist",
    describe(conversation, { AllocationIds: ["eipalloc-0bad0bad0bad0bad1"] }),
    see,
    "InvalidAllocationID.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "an address whose IP does not exist",
    describe(conversation, { PublicIps: ["203.0.113.250"] }),
    see,
    "InvalidAddress.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "addresses as a dry run",
    describe(conversation, { AllocationIds: [net.allocation], DryRun: true }),
    see,
    "DryRunOperation 412 refused",
  );
}

async function associating(conversation: Conversation, net: Network): Promise<void> {
  const [first, second] = net.servers;
  const isOn = async (title: string, expected: unknown) =>
    await conversation.expectResponse(
      title,
      describe(conversation, { AllocationIds: [net.allocation] }),
      see,
      expected,
    );
  const one = await conversation.need(
    "AssociateAddress",
    associate(conversation, net, { NetworkInterfaceId: first.eni }),
  );
  const firstId = conversation.name(one.AssociationId, "association1");
  await isOn("the address is on the first server", on("<eni1>", "10.50.1.10"));
  await conversation.expectResponse(
    "the address by its interface",
    describe(conversation, { Filters: [{ Name: "network-interface-id", Values: [first.eni] }] }),
    see,
    on("<eni1>", "10.50.1.10"),
  );
  await conversation.expectResponse(
    "AssociateAddress where it is",
    associate(conversation, net, { NetworkInterfaceId: first.eni, AllowReassociation: true }),
    ({ AssociationId }) => AssociationId?.startsWith("eipassoc-"),
    true,
  );
  const again = await describe(conversation, { AllocationIds: [net.allocation] });
  const present = again.Addresses?.[0]?.AssociationId ?? firstId;
  const other = await conversation.need(
    "AssociateAddress with the other server",
    associate(conversation, net, { NetworkInterfaceId: second.eni, AllowReassociation: true }),
  );
  const secondId = conversation.name(other.AssociationId, "association2");
  await conversation.expectResponse(
    "an association id is new each time",
    Promise.resolve(),
    () => secondId !== present,
    true,
  );
  await isOn("the address is on the second server", on("<eni2>", "10.50.2.10"));
  await conversation.expectResponse(
    "DisassociateAddress of the former association",
    conversation.client.send(new aws.DisassociateAddressCommand({ AssociationId: present })),
    done,
    "InvalidAssociationID.NotFound 400 notFound",
  );
  await isOn("the former association took nothing along", on("<eni2>", "10.50.2.10"));
  await conversation.expectResponse(
    "DisassociateAddress",
    conversation.client.send(new aws.DisassociateAddressCommand({ AssociationId: secondId })),
    done,
    "done",
  );
  await isOn("the address is free", [FREE]);
  await conversation.expectResponse(
    "DisassociateAddress a second time",
    conversation.client.send(new aws.DisassociateAddressCommand({ AssociationId: secondId })),
    done,
    "InvalidAssociationID.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "DisassociateAddress of nothing",
    conversation.client.send(new aws.DisassociateAddressCommand({})),
    done,
    "MissingParameter 400 invalid",
  );
}

async function refusing(conversation: Conversation, net: Network): Promise<void> {
  const [first, second] = net.servers;
  await conversation.need("AssociateAddress", associate(conversation, net, { NetworkInterfaceId: first.eni }));
  await conversation.expectResponse(
    "AssociateAddress that may not take it away",
    associate(conversation, net, { NetworkInterfaceId: second.eni, AllowReassociation: false }),
    done,
    "Resource.AlreadyAssociated 400 taken",
  );
  await conversation.expectResponse(
    "AssociateAddress of an address that does not exist",
    associate(conversation, net, { AllocationId: "eipalloc-0bad0bad0bad0bad1", NetworkInterfaceId: first.eni }),
    done,
    "InvalidAllocationID.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "AssociateAddress with an interface that does not exist",
    associate(conversation, net, { NetworkInterfaceId: "eni-0bad0bad0bad0bad1", AllowReassociation: true }),
    done,
    "InvalidNetworkInterfaceID.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "AssociateAddress with nothing",
    associate(conversation, net, {}),
    done,
    "MissingParameter 400 invalid",
  );
  await conversation.expectResponse(
    "AssociateAddress of nothing",
    associate(conversation, net, { AllocationId: undefined, NetworkInterfaceId: first.eni }),
    done,
    "MissingParameter 400 invalid",
  );
  await conversation.expectResponse(
    "AssociateAddress as a dry run",
    associate(conversation, net, { NetworkInterfaceId: second.eni, AllowReassociation: true, DryRun: true }),
    done,
    "DryRunOperation 412 refused",
  );
  await conversation.expectResponse(
    "nothing of that took it away",
    describe(conversation, { AllocationIds: [net.allocation] }),
    see,
    on("<eni1>", "10.50.1.10"),
  );
  await conversation.expectResponse(
    "AssociateAddress that does not say whether it may take it away",
    associate(conversation, net, { NetworkInterfaceId: second.eni }),
    done,
    "done",
    { name: "reassociation-default", moto: "Resource.AlreadyAssociated 400 taken" },
  );
}

/** Another address is associated with the interface that has ours. */
async function displacing(conversation: Conversation, net: Network): Promise<void> {
  const [first, second] = net.servers;
  await conversation.need(
    "AssociateAddress",
    associate(conversation, net, { NetworkInterfaceId: second.eni, AllowReassociation: true }),
  );
  const other = await conversation.need(
    "AllocateAddress",
    conversation.client.send(new aws.AllocateAddressCommand({ Domain: "vpc" })),
  );
  const allocation = conversation.name(other.AllocationId, "otherAllocation");
  await conversation.expectResponse(
    "AssociateAddress of another address with the same interface",
    associate(conversation, net, {
      AllocationId: allocation,
      NetworkInterfaceId: second.eni,
      AllowReassociation: true,
    }),
    done,
    "done",
  );
  await conversation.expectResponse(
    "the address that was there has gone",
    describe(conversation, { AllocationIds: [net.allocation] }),
    see,
    [FREE],
    { name: "displaced-stays", moto: on("<eni2>", "10.50.2.10") },
  );
  await conversation.expectResponse(
    "AssociateAddress by the instance",
    associate(conversation, net, { AllocationId: allocation, InstanceId: first.instance, AllowReassociation: true }),
    done,
    "done",
  );
  await conversation.expectResponse(
    "it is on the interface of the instance",
    describe(conversation, { AllocationIds: [allocation] }),
    ({ Addresses }) => Addresses?.map((one) => [one.NetworkInterfaceId, one.InstanceId]),
    [["<eni1>", "<instance1>"]],
  );
  await conversation.expectResponse(
    "DisassociateAddress by the IP",
    conversation.client.send(new aws.DisassociateAddressCommand({ PublicIp: other.PublicIp })),
    done,
    "done",
  );
}

/** The same operations through the client that plugins use. */
async function viaPluginClient(conversation: Conversation, net: Network): Promise<void> {
  const [first, second] = net.servers;
  const free = { allocationId: "<allocation>", publicIp: "<publicIp>" };
  const now = async (title: string, expected: unknown) =>
    await conversation.call(
      `Ec2.elasticIp: ${title}`,
      async (ec2, options) => {
        const { associationId, ...rest } = await ec2.elasticIp(net.allocation, options);
        return { ...rest, associated: associationId !== undefined };
      },
      expected,
    );
  let association = "";
  for (const [name, { eni: eniId, privateIp }] of [["eni1", first], ["eni2", second], ["eni1", first]] as const) {
    await conversation.call(`Ec2.associateAddress with ${name}`, async (ec2, options) => {
      association = await ec2.associateAddress({ allocationId: net.allocation, eniId }, options);
      return association.startsWith("eipassoc-");
    }, true);
    await now(`on ${name}`, { ...free, eniId: `<${name}>`, privateIp, associated: true });
  }
  for (const time of ["once", "twice"]) {
    await conversation.call(
      `Ec2.disassociateAddress ${time}`,
      (ec2, options) => ec2.disassociateAddress(association, options),
      undefined,
    );
    await now(`free after disassociating ${time}`, { ...free, associated: false });
  }
  await conversation.call(
    "Ec2.elasticIp of an address that does not exist",
    (ec2, options) => ec2.elasticIp("eipalloc-0bad0bad0bad0bad1", options),
    "Fault 5 certain: The allocation ID 'eipalloc-0bad0bad0bad0bad1' does not exist " +
      "(DescribeAddresses of eipalloc-0bad0bad0bad0bad1: InvalidAllocationID.NotFound)",
    {
      name: "allocation-sentence",
      moto: "Fault 5 certain: Allocation ID '{'eipalloc-0bad0bad0bad0bad1'}' not found " +
        "(DescribeAddresses of eipalloc-0bad0bad0bad0bad1: InvalidAllocationID.NotFound)",
    },
  );
  await conversation.call(
    "Ec2.associateAddress with an interface that does not exist",
    (ec2, options) => ec2.associateAddress({ allocationId: net.allocation, eniId: "eni-0bad0bad0bad0bad1" }, options),
    "Fault 5 certain: The networkInterface ID 'eni-0bad0bad0bad0bad1' does not exist " +
      "(AssociateAddress of <allocation> with eni-0bad0bad0bad0bad1: InvalidNetworkInterfaceID.NotFound)",
  );
}
