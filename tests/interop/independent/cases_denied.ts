/**
 * EC2 conformance cases (see `conversation.ts`) for permissions: unknown access keys, and a read-only user.
 *
 * @module
 */
import * as aws from "@aws-sdk/client-ec2";
import type { Conversation } from "./conversation.ts";
import { type Network, VIP_BLOCK } from "./network.ts";

const done = () => "done";

/** The cases of the read-only user. */
export async function deniedCases(conversation: Conversation, net: Network): Promise<void> {
  const { client } = conversation;
  const [first] = net.servers;
  const route = {
    RouteTableId: net.tables[0],
    DestinationCidrBlock: VIP_BLOCK,
    NetworkInterfaceId: first.eni,
  };
  const address = { AllocationId: net.allocation, NetworkInterfaceId: first.eni };
  const instance = { InstanceIds: [first.instance] };
  const denied = "UnauthorizedOperation 403 denied";
  const known = { name: "denied-code", moto: "AccessDenied 403 denied" };
  await conversation.expectResponse(
    "reading is allowed",
    client.send(new aws.DescribeVpcsCommand({ VpcIds: [net.vpc] })),
    done,
    "done",
  );
  await conversation.expectResponse(
    "ReplaceRoute is not",
    client.send(new aws.ReplaceRouteCommand(route)),
    done,
    denied,
    known,
  );
  await conversation.expectResponse(
    "CreateRoute is not",
    client.send(new aws.CreateRouteCommand(route)),
    done,
    denied,
    known,
  );
  await conversation.expectResponse(
    "AssociateAddress is not",
    client.send(new aws.AssociateAddressCommand(address)),
    done,
    denied,
    known,
  );
  await conversation.expectResponse(
    "StopInstances is not",
    client.send(new aws.StopInstancesCommand(instance)),
    done,
    denied,
    known,
  );
  await conversation.expectResponse(
    "a dry run tells it without doing it",
    client.send(new aws.AssociateAddressCommand({ ...address, DryRun: true })),
    done,
    denied,
    known,
  );
  await conversation.expectResponse(
    "a dry run of what is allowed",
    client.send(new aws.DescribeVpcsCommand({ VpcIds: [net.vpc], DryRun: true })),
    done,
    "DryRunOperation 412 refused",
  );
  const unknownUser = new aws.EC2Client({
    region: "ap-northeast-1",
    endpoint: conversation.url,
    maxAttempts: 1,
    credentials: { accessKeyId: "ASIAOFNOBODYATALL000", secretAccessKey: "not-a-secret", sessionToken: "made-up" },
  });
  try {
    await conversation.expectResponse(
      "keys that nobody knows",
      unknownUser.send(new aws.DescribeVpcsCommand({})),
      done,
      "AuthFailure 401 credentials",
    );
  } finally {
    unknownUser.destroy();
  }
  for (const replace of [true, false]) {
    await conversation.call(
      `Ec2.${replace ? "replaceRoute" : "associateAddress"} of one who may not`,
      async (ec2, options) => {
        try {
          if (replace) {
            await ec2.replaceRoute({ tableId: net.tables[0], destination: VIP_BLOCK, eniId: first.eni }, options);
          } else await ec2.associateAddress({ allocationId: net.allocation, eniId: first.eni }, options);
          return "done";
        } catch (error) {
          const { code, uncertain, remedy } = error as { code: number; uncertain: boolean; remedy: string };
          return [code, uncertain, remedy];
        }
      },
      [
        5,
        true,
        `allow the action ec2:${
          replace ? "ReplaceRoute" : "AssociateAddress"
        } in the IAM policy of this server's role or user`,
      ],
    );
  }
}
