/**
 * EC2 conformance cases (see `conversation.ts`) for route tables: finding the routes of a VIP, and pointing them at a
 * server.
 *
 * @module
 */
import * as aws from "@aws-sdk/client-ec2";
import type { Conversation, Difference } from "./conversation.ts";
import { type Network, VIP_BLOCK } from "./network.ts";

const IPV6_BLOCK = "fd00:bbbb::20/128";
const done = () => "done";

export async function routeCases(conversation: Conversation, net: Network): Promise<void> {
  await tables(conversation, net);
  await replacing(conversation, net);
  await creating(conversation, net);
  await deleting(conversation, net);
  await viaPluginClient(conversation, net);
  await pages(conversation, net);
}

function describe(conversation: Conversation, input: aws.DescribeRouteTablesCommandInput) {
  return conversation.client.send(new aws.DescribeRouteTablesCommand(input));
}

const seeIdsFor = (conversation: Conversation) => ({ RouteTables }: aws.DescribeRouteTablesCommandOutput) =>
  conversation.sorted(RouteTables?.map((one) => one.RouteTableId));

/** The routes of a table with their one target. */
const seeRoutes = ({ RouteTables }: aws.DescribeRouteTablesCommandOutput) =>
  Object.fromEntries(
    RouteTables?.[0]?.Routes?.map((one) => [
      one.DestinationCidrBlock ?? one.DestinationIpv6CidrBlock ?? "",
      [one.GatewayId || one.NetworkInterfaceId, one.State, one.Origin],
    ]) ?? [],
  );

async function tables(conversation: Conversation, net: Network): Promise<void> {
  const local = { "10.50.0.0/16": ["local", "active", "CreateRouteTable"] };
  const open = { "0.0.0.0/0": ["<gateway>", "active", "CreateRoute"] };
  const vip = { [VIP_BLOCK]: ["<eni1>", "active", "CreateRoute"] };
  const [first, second] = net.tables;
  await conversation.expectResponse("a table by id", describe(conversation, { RouteTableIds: [first] }), seeRoutes, {
    ...local,
    ...open,
    ...vip,
  });
  await conversation.expectResponse(
    "the main table",
    describe(conversation, { RouteTableIds: [net.mainTable] }),
    seeRoutes,
    local,
  );
  await conversation.expectResponse(
    "what a table is associated with",
    describe(conversation, { RouteTableIds: [second] }),
    ({ RouteTables }) => RouteTables?.[0]?.Associations?.map((one) => [one.Main, one.SubnetId, one.RouteTableId]),
    [[false, "<subnet2>", "<table2>"]],
  );
  const byFilter = async (
    title: string,
    filters: [string, ...string[]][],
    expected: unknown,
    difference?: Difference,
  ) => {
    const Filters = [["vpc-id", net.vpc] as [string, ...string[]], ...filters]
      .map(([Name, ...Values]) => ({ Name, Values }));
    await conversation.expectResponse(
      `tables by filter: ${title}`,
      describe(conversation, { Filters }),
      seeIdsFor(conversation),
      expected,
      difference,
    );
  };
  await byFilter("of the VPC", [], ["<mainTable>", "<table1>", "<table2>"]);
  await byFilter("with a route for the VIP", [["route.destination-cidr-block", VIP_BLOCK]], ["<table1>", "<table2>"]);
  await byFilter("with a route for nothing", [["route.destination-cidr-block", "10.9.0.21/32"]], []);
  await byFilter("with one of two blocks", [["route.destination-cidr-block", "10.9.0.21/32", VIP_BLOCK]], [
    "<table1>",
    "<table2>",
  ], { name: "filter-values", moto: [] });
  await byFilter("main", [["association.main", "true"]], ["<mainTable>"]);
  await byFilter("of a subnet", [["association.subnet-id", net.servers[0].subnet]], ["<table1>"]);
  await byFilter("with a gateway", [["route.gateway-id", net.gateway]], ["<table1>", "<table2>"]);
  await conversation.expectResponse(
    "a table that does not exist",
    describe(conversation, { RouteTableIds: ["rtb-0bad0bad0bad0bad1"] }),
    seeIdsFor(conversation),
    "InvalidRouteTableID.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "tables as a dry run",
    describe(conversation, { RouteTableIds: [first], DryRun: true }),
    seeIdsFor(conversation),
    "DryRunOperation 412 refused",
    { name: "dry-run-ignored", moto: ["<table1>"] },
  );
}

async function replacing(conversation: Conversation, net: Network): Promise<void> {
  const [table] = net.tables;
  const [first, second] = net.servers;
  const replace = (input: Partial<aws.ReplaceRouteCommandInput>) =>
    conversation.client.send(
      new aws.ReplaceRouteCommand({ RouteTableId: table, DestinationCidrBlock: VIP_BLOCK, ...input }),
    );
  const target = async (expected: string) =>
    await conversation.expectResponse(
      `the VIP leads to ${expected}`,
      describe(conversation, { RouteTableIds: [table] }),
      (answer) => (seeRoutes(answer)[VIP_BLOCK] ?? [])[0],
      expected,
    );
  await conversation.expectResponse(
    "ReplaceRoute to the other interface",
    replace({ NetworkInterfaceId: second.eni }),
    done,
    "done",
  );
  await target("<eni2>");
  await conversation.expectResponse(
    "ReplaceRoute to where it leads",
    replace({ NetworkInterfaceId: second.eni }),
    done,
    "done",
  );
  await target("<eni2>");
  await conversation.expectResponse("ReplaceRoute to a gateway", replace({ GatewayId: net.gateway }), done, "done");
  await target("<gateway>");
  await conversation.expectResponse(
    "ReplaceRoute back to an interface",
    replace({ NetworkInterfaceId: first.eni }),
    done,
    "done",
  );
  await target("<eni1>");
  await conversation.expectResponse(
    "ReplaceRoute of a route that is not there",
    replace({ DestinationCidrBlock: "10.9.0.99/32", NetworkInterfaceId: first.eni }),
    done,
    "InvalidParameterValue 400 invalid",
  );
  await conversation.expectResponse(
    "ReplaceRoute in a table that does not exist",
    replace({ RouteTableId: "rtb-0bad0bad0bad0bad1", NetworkInterfaceId: first.eni }),
    done,
    "InvalidRouteTableID.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "ReplaceRoute to an interface that does not exist",
    replace({ NetworkInterfaceId: "eni-0bad0bad0bad0bad1" }),
    done,
    "InvalidNetworkInterfaceID.NotFound 400 notFound",
  );
  await target("<eni1>");
  await conversation.expectResponse("ReplaceRoute to nothing", replace({}), done, "MissingParameter 400 invalid", {
    name: "replace-no-target",
    moto: "done",
  });
  await conversation.expectResponse("the route again", replace({ NetworkInterfaceId: first.eni }), done, "done");
  await conversation.expectResponse(
    "ReplaceRoute without a destination",
    replace({ DestinationCidrBlock: undefined, NetworkInterfaceId: first.eni }),
    done,
    "MissingParameter 400 invalid",
    { name: "replace-no-destination", moto: "InvalidParameterValue 400 invalid" },
  );
  await conversation.expectResponse(
    "ReplaceRoute as a dry run",
    replace({ NetworkInterfaceId: second.eni, DryRun: true }),
    done,
    "DryRunOperation 412 refused",
    { name: "dry-run-takes-effect", moto: "done" },
  );
  await conversation.expectResponse(
    "a dry run changes nothing",
    describe(conversation, { RouteTableIds: [table] }),
    (answer) => (seeRoutes(answer)[VIP_BLOCK] ?? [])[0],
    "<eni1>",
    { name: "dry-run-takes-effect", moto: "<eni2>" },
  );
  await conversation.expectResponse("the route again", replace({ NetworkInterfaceId: first.eni }), done, "done");
}

async function creating(conversation: Conversation, net: Network): Promise<void> {
  const [first] = net.servers;
  const create = (input: Partial<aws.CreateRouteCommandInput>) =>
    conversation.client.send(new aws.CreateRouteCommand({ RouteTableId: net.mainTable, ...input }));
  const toFirst = { NetworkInterfaceId: first.eni };
  await conversation.expectResponse(
    "CreateRoute",
    create({ DestinationCidrBlock: VIP_BLOCK, ...toFirst }),
    ({ Return }) => Return,
    true,
  );
  await conversation.expectResponse(
    "CreateRoute of a route that is there, to a gateway",
    create({ DestinationCidrBlock: VIP_BLOCK, GatewayId: net.gateway }),
    done,
    "RouteAlreadyExists 400 invalid",
  );
  await conversation.expectResponse(
    "CreateRoute of a route that is there, to an interface",
    create({ DestinationCidrBlock: VIP_BLOCK, ...toFirst }),
    done,
    "RouteAlreadyExists 400 invalid",
    { name: "create-existing", moto: "done" },
  );
  await conversation.expectResponse(
    "CreateRoute for IPv6",
    create({ DestinationIpv6CidrBlock: IPV6_BLOCK, ...toFirst }),
    ({ Return }) => Return,
    true,
  );
  await conversation.expectResponse(
    "CreateRoute of something that is no block",
    create({ DestinationCidrBlock: "10.9.0.256/32", GatewayId: net.gateway }),
    done,
    "InvalidParameterValue 400 invalid",
  );
  await conversation.expectResponse(
    "CreateRoute in a table that does not exist",
    create({ RouteTableId: "rtb-0bad0bad0bad0bad1", DestinationCidrBlock: VIP_BLOCK, ...toFirst }),
    done,
    "InvalidRouteTableID.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "CreateRoute to an interface that does not exist",
    create({ DestinationCidrBlock: "10.9.0.22/32", NetworkInterfaceId: "eni-0bad0bad0bad0bad1" }),
    done,
    "InvalidNetworkInterfaceID.NotFound 400 notFound",
  );
  await conversation.expectResponse(
    "CreateRoute to a gateway that does not exist",
    create({ DestinationCidrBlock: "10.9.0.22/32", GatewayId: "igw-0bad0bad0bad0bad1" }),
    done,
    "InvalidGatewayID.NotFound 400 notFound",
    { name: "gateway-code", moto: "InvalidInternetGatewayID.NotFound 400 notFound" },
  );
  await conversation.expectResponse(
    "the main table now",
    describe(conversation, { RouteTableIds: [net.mainTable] }),
    seeRoutes,
    {
      "10.50.0.0/16": ["local", "active", "CreateRouteTable"],
      [VIP_BLOCK]: ["<eni1>", "active", "CreateRoute"],
      [IPV6_BLOCK]: ["<eni1>", "active", "CreateRoute"],
    },
  );
  await conversation.expectResponse(
    "tables by filter: an IPv6 block",
    describe(conversation, { Filters: [{ Name: "route.destination-ipv6-cidr-block", Values: [IPV6_BLOCK] }] }),
    seeIdsFor(conversation),
    ["<mainTable>"],
    { name: "filter-unknown", moto: "Error 500 server" },
  );
}

async function deleting(conversation: Conversation, net: Network): Promise<void> {
  const remove = (input: Partial<aws.DeleteRouteCommandInput>) =>
    conversation.client.send(new aws.DeleteRouteCommand({ RouteTableId: net.mainTable, ...input }));
  await conversation.expectResponse("DeleteRoute", remove({ DestinationCidrBlock: VIP_BLOCK }), done, "done");
  await conversation.expectResponse(
    "DeleteRoute for IPv6",
    remove({ DestinationIpv6CidrBlock: IPV6_BLOCK }),
    done,
    "done",
  );
  await conversation.expectResponse(
    "DeleteRoute of a route that is gone",
    remove({ DestinationCidrBlock: VIP_BLOCK }),
    done,
    "InvalidRoute.NotFound 400 notFound",
  );
}

/** The same operations through the client that plugins use. */
async function viaPluginClient(conversation: Conversation, net: Network): Promise<void> {
  const [first, second] = net.servers;
  const vipTables = async (title: string, expected: unknown) =>
    await conversation.call(`Ec2.routeTables: ${title}`, async (ec2, options) => {
      const found = await ec2.routeTables({ vpcId: net.vpc, destination: VIP_BLOCK }, options);
      return found.map(({ id, routes }) => [id, routes.find((one) => one.destination === VIP_BLOCK)?.eniId]);
    }, expected);
  await vipTables("before", [["<table1>", "<eni1>"], ["<table2>", "<eni1>"]]);
  for (const [name, tableId] of [["table1", net.tables[0]], ["table2", net.tables[1]]] as const) {
    await conversation.call(
      `Ec2.replaceRoute in ${name}`,
      (ec2, options) => ec2.replaceRoute({ tableId, destination: VIP_BLOCK, eniId: second.eni }, options),
      undefined,
    );
  }
  await vipTables("after", [["<table1>", "<eni2>"], ["<table2>", "<eni2>"]]);
  await conversation.call(
    "Ec2.createRoute in the main table",
    (ec2, options) => ec2.createRoute({ tableId: net.mainTable, destination: VIP_BLOCK, eniId: first.eni }, options),
    undefined,
  );
  await conversation.call("Ec2.routeTables of a VPC: how many", async (ec2, options) => {
    return (await ec2.routeTables({ vpcId: net.vpc }, options)).length;
  }, 3);
  const refused = async (title: string, route: { tableId: string; destination: string; eniId: string }, why: string) =>
    await conversation.call(`Ec2.replaceRoute ${title}`, (ec2, options) => ec2.replaceRoute(route, options), why);
  await refused(
    "in a table that does not exist",
    { tableId: "rtb-0bad0bad0bad0bad1", destination: VIP_BLOCK, eniId: first.eni },
    "Fault 5 certain: The routeTable ID 'rtb-0bad0bad0bad0bad1' does not exist " +
      `(ReplaceRoute of ${VIP_BLOCK} in rtb-0bad0bad0bad0bad1 to <eni1>: InvalidRouteTableID.NotFound)`,
  );
  await refused(
    "to an interface that does not exist",
    { tableId: net.mainTable, destination: VIP_BLOCK, eniId: "eni-0bad0bad0bad0bad1" },
    "Fault 5 certain: The networkInterface ID 'eni-0bad0bad0bad0bad1' does not exist " +
      `(ReplaceRoute of ${VIP_BLOCK} in <mainTable> to eni-0bad0bad0bad0bad1: InvalidNetworkInterfaceID.NotFound)`,
  );
  await refused(
    "of a route that is not there",
    { tableId: net.mainTable, destination: "10.9.0.99/32", eniId: first.eni },
    "Fault 5 certain: There is no route defined for '10.9.0.99/32' in the route table. Use CreateRoute instead " +
      "(ReplaceRoute of 10.9.0.99/32 in <mainTable> to <eni1>: InvalidParameterValue)",
  );
}

async function pages(conversation: Conversation, net: Network): Promise<void> {
  const made = await Promise.all(
    Array.from(
      { length: 4 },
      () =>
        conversation.need(
          "CreateRouteTable",
          conversation.client.send(new aws.CreateRouteTableCommand({ VpcId: net.vpc })),
        ),
    ),
  );
  made.forEach(({ RouteTable }, index) => conversation.name(RouteTable?.RouteTableId, `page${index}`));
  const Filters = [{ Name: "vpc-id", Values: [net.vpc] }];
  const whole = { name: "no-pages", moto: [7, false] };
  const seeSize = ({ RouteTables, NextToken }: aws.DescribeRouteTablesCommandOutput) => [
    RouteTables?.length,
    NextToken !== undefined,
  ];
  const first = await conversation.need("the first page", describe(conversation, { Filters, MaxResults: 5 }));
  await conversation.expectResponse("the first page of five", Promise.resolve(first), seeSize, [5, true], whole);
  await conversation.expectResponse(
    "the second page",
    describe(conversation, { Filters, MaxResults: 5, ...(first.NextToken ? { NextToken: first.NextToken } : {}) }),
    seeSize,
    [2, false],
    whole,
  );
  await conversation.expectResponse(
    "pages of less than five",
    describe(conversation, { Filters, MaxResults: 4 }),
    seeSize,
    "InvalidParameterValue 400 invalid",
    whole,
  );
  await conversation.expectResponse(
    "a token that nobody gave",
    describe(conversation, { Filters, MaxResults: 5, NextToken: "made-up" }),
    seeSize,
    "InvalidPaginationToken 400 invalid",
    whole,
  );
}
