import assert from "node:assert/strict";
import type { DemoCluster } from "../../../sandbox/demo/cluster.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { eipTopology, startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { AwsCli } from "./aws_cli.ts";
import { clientEnv } from "./moto.ts";
import { allReady, answerOf, ensureActiveOn, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { demoCluster } from "../../kit/loopback.ts";

const VIP_BLOCK = "10.1.0.20/32";
const [ENI1, ENI2] = ["eni-4bc00502", "eni-5a3a7902"];
const EIP_ENIS = ["eni-249f6c6d", "eni-3c8a1e5f"] as const;
const ALLOCATION = "eipalloc-1234abcd";

Deno.test("aws cli: reads the sandbox", async () => {
  const sandbox = await startSandbox(vipTopology());
  try {
    const cli = new AwsCli(sandbox.endpoint("server1"), clientEnv(sandbox.endpoint("server1")));
    const [zones, vpcs, tables, enis, instances] = await Promise.all([
      cli.ec2("describe-availability-zones", "--query", "AvailabilityZones[].[ZoneName,State]"),
      cli.ec2("describe-vpcs", "--vpc-ids", "vpc-1234abcd", "--query", "Vpcs[].CidrBlock"),
      cli.ec2(
        "describe-route-tables",
        "--filters",
        `Name=route.destination-cidr-block,Values=${VIP_BLOCK}`,
        "--query",
        `RouteTables[].Routes[?DestinationCidrBlock=='${VIP_BLOCK}'].NetworkInterfaceId[]`,
      ),
      cli.ec2(
        "describe-network-interfaces",
        "--network-interface-ids",
        ENI2,
        "--query",
        "NetworkInterfaces[].[PrivateIpAddress,SourceDestCheck]",
      ),
      // Requested in pages, which the CLI joins.
      cli.ec2("describe-instances", "--page-size", "5", "--query", "Reservations[].Instances[].State.Name"),
    ]);
    assert.deepEqual(zones, [
      ["ap-northeast-1a", "available"],
      ["ap-northeast-1b", "available"],
      ["ap-northeast-1c", "available"],
    ]);
    assert.deepEqual(vpcs, ["10.0.0.0/16"]);
    assert.deepEqual(tables.flat(), [ENI1, ENI1, ENI1]);
    assert.deepEqual(enis, [["10.0.120.100", false]]);
    assert.deepEqual(instances, ["running", "running", "running", "running"]);
  } finally {
    await sandbox.close();
  }
});

Deno.test("aws cli: changes the sandbox, and gets the error for a refused change", async () => {
  const sandbox = await startSandbox(eipTopology({ associated: false }), { instanceDelayMs: 50 });
  try {
    const cli = new AwsCli(sandbox.endpoint("server1"), clientEnv(sandbox.endpoint("server1")));
    const route = ["--route-table-id", "rtb-0000ab01", "--destination-cidr-block", "10.1.0.77/32"];
    const refused = await cli.run("ec2", "replace-route", ...route, "--network-interface-id", EIP_ENIS[0]);
    assert.notEqual(refused.status, 0);
    assert.match(
      refused.error,
      /\(InvalidParameterValue\) when calling the ReplaceRoute operation: There is no route defined for '10\.1\.0\.77\/32'/,
    );
    const dry = await cli.run("ec2", "create-route", ...route, "--network-interface-id", EIP_ENIS[0], "--dry-run");
    assert.match(dry.error, /\(DryRunOperation\) when calling the CreateRoute operation/);
    assert.equal((await cli.ec2("create-route", ...route, "--network-interface-id", EIP_ENIS[0])).Return, true);
    await cli.ec2("replace-route", ...route, "--network-interface-id", EIP_ENIS[1]);
    const table = sandbox.region.routeTables.find(({ id }) => id === "rtb-0000ab01");
    assert.equal(table?.routes.find(({ destination }) => destination === "10.1.0.77/32")?.eniId, EIP_ENIS[1]);

    const associate = ["associate-address", "--allocation-id", ALLOCATION];
    const { AssociationId } = await cli.ec2(...associate, "--network-interface-id", EIP_ENIS[0]);
    const held = await cli.run(
      "ec2",
      ...associate,
      "--network-interface-id",
      EIP_ENIS[1],
      "--no-allow-reassociation",
    );
    assert.match(held.error, /\(Resource\.AlreadyAssociated\)/);
    await cli.ec2("disassociate-address", "--association-id", AssociationId);
    assert.equal(sandbox.region.addresses[0]?.association, undefined);

    const { instanceId } = eipTopology().servers[0]!;
    const stopped = await cli.ec2("stop-instances", "--instance-ids", instanceId);
    assert.equal(stopped.StoppingInstances[0].CurrentState.Name, "stopping");
    await cli.ec2("wait", "instance-stopped", "--instance-ids", instanceId);
    assert.equal((await cli.ec2("start-instances", "--instance-ids", instanceId)).StartingInstances.length, 1);
  } finally {
    await sandbox.close();
  }
});

/** The latest log lines of the demo's agents. */
function logs(cluster: DemoCluster): string {
  return cluster.machines.map((machine) => machine.log().split("\n").slice(-25).join("\n")).join("\n---\n");
}

/** Changes AWS with the CLI under a running cluster. The monitor detects the change and repairs it in place. */
async function assertRepaired(kind: "vip" | "eip", steal: string[], monitor: string, noticed: RegExp): Promise<void> {
  await using cluster = await demoCluster(kind);
  const [server1, server2] = cluster.machines as [Machine, Machine];
  cluster.observer.start();
  server1.start();
  server2.start();
  const describeLogs = () => logs(cluster);
  await ensureActiveOn(server1, [server2], cluster.observer);
  await until("both are ready", () => allReady(server1), { describeFailure: describeLogs });
  const monitorIsNormal = async () =>
    (await server1.status())?.view.monitors.find(({ name }) => name === monitor)?.status === "normal";
  await until("the monitor has looked", monitorIsNormal, { describeFailure: describeLogs });
  const monitorLines = async () =>
    (await answerOf(server1)).reasons.filter((reason) => reason.monitor === monitor).map(({ text }) => text);
  assert.ok(!(await monitorLines()).some((text) => noticed.test(text)), "the error was there before");

  const cli = new AwsCli(cluster.sandbox.endpoint("server2"), clientEnv(cluster.sandbox.endpoint("server2")));
  await cli.ec2(...steal);
  await until("the monitor reports it", async () => (await monitorLines()).some((text) => noticed.test(text)), {
    describeFailure: describeLogs,
  });
  await until(
    "the address leads to server1 again, and the monitor is content",
    async () => cluster.target() === "server1" && await online(server1) && await monitorIsNormal(),
    { describeFailure: describeLogs },
  );
  const texts = await monitorLines();
  assert.match(texts.findLast((text) => noticed.test(text))!, /was repaired in place/);
  assert.doesNotMatch(texts.join("\n"), /reactivation/);
  assert.deepEqual(cluster.observer.activeServers(), ["server1"], "the group did not move");
  assert.equal(cluster.observer.overlaps, 0);
  if (kind === "vip") {
    const seen = await cli.ec2(
      "describe-route-tables",
      "--query",
      `RouteTables[].Routes[?DestinationCidrBlock=='${VIP_BLOCK}'].NetworkInterfaceId[]`,
    );
    assert.deepEqual(seen.flat(), [ENI1, ENI1, ENI1]);
  } else {
    const seen = await cli.ec2("describe-addresses", "--query", "Addresses[].NetworkInterfaceId");
    assert.deepEqual(seen, [EIP_ENIS[0]]);
  }
}

Deno.test("aws cli: a route that was changed from outside is error 8, and is repaired in place", () =>
  assertRepaired(
    "vip",
    [
      "replace-route",
      "--route-table-id",
      "rtb-0000ab01",
      "--destination-cidr-block",
      VIP_BLOCK,
      "--network-interface-id",
      ENI2,
    ],
    "awsvipw1",
    /detected an error\. \(8 : the routing for the VIP 10\.1\.0\.20 was changed: rtb-0000ab01 points to eni-5a3a7902/,
  ));

Deno.test("aws cli: an address that was disassociated from outside is error 7, and is repaired in place", () =>
  assertRepaired(
    "eip",
    [
      "associate-address",
      "--allocation-id",
      ALLOCATION,
      "--network-interface-id",
      EIP_ENIS[1],
      "--allow-reassociation",
    ],
    "awseipw1",
    /detected an error\. \(7 : the EIP 203\.0\.113\.10 should be associated with eni-249f6c6d, but is associated with eni-3c8a1e5f/,
  ));
