/**
 * The stack of the example `vip` or `eip`, with moto as AWS. Runs in a network namespace of its own, where
 * the servers have the addresses of the example.
 */
import assert from "node:assert/strict";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { join } from "node:path";
import type { Machine } from "../../../sandbox/demo/machine.ts";
import { allReady, online } from "../../kit/agents.ts";
import { until } from "../../kit/wait.ts";
import { run } from "../../kit/commands.ts";
import { ROOT } from "../../unit/docs_pages.ts";
import type { AwsCli } from "./aws_cli.ts";
import { deployed, template, ZONES } from "./stack.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";

/**
 * The findings that are due to moto: it has no role for the servers, and really executes the dry run of a route change.
 */
const OF_MOTO = /^a long-term access key is in use|executed ReplaceRoute, although the request was a dry run/;

const kind = Deno.args[0]!;
await using cluster = await Cluster.on(loopback);
// The drop-in contacts the regional endpoint, which only AWS has.
const example = (await Deno.readTextFile(join(ROOT, "examples", `${kind}.yaml`))).replace(/ {2}genw1:[^]*$/, "");
const path = await template(cluster.directory, kind, example, "--json");

/** Applies the parts of the template that moto's CloudFormation ignores. */
async function complete(cli: AwsCli, id: (logical: string) => string): Promise<void> {
  const { Resources } = JSON.parse(await Deno.readTextFile(path));
  for (const name of Object.keys(Resources)) {
    const { Type, Properties: { SubnetId, RouteTableId, GroupSet, SourceDestCheck } = {} as never } = Resources[name];
    if (Type === "AWS::EC2::SubnetRouteTableAssociation") {
      await cli.ec2("associate-route-table", "--route-table-id", id(RouteTableId.Ref), "--subnet-id", id(SubnetId.Ref));
    }
    if (Type !== "AWS::EC2::NetworkInterface") continue;
    const modify = ["modify-network-interface-attribute", "--network-interface-id", id(name)] as const;
    await cli.ec2(...modify, "--groups", id(GroupSet[0]["Fn::GetAtt"][0]));
    if (SourceDestCheck === false) await cli.ec2(...modify, "--no-source-dest-check");
  }
}

/** Lets moto answer at an address of the VPC too, as an interface endpoint does. Returns that URL. */
async function endpointInVpc(url: string): Promise<string> {
  const [host, port] = ["10.0.10.200", Number(new URL(url).port)];
  await run(["ip", "address", "add", `${host}/32`, "dev", "lo"]);
  createServer((client) => pipeline(client, connect(port, "127.0.0.1"), client, () => {})).listen(port, host).unref();
  return `http://${host}:${port}`;
}

await deployed(path, ZONES, async (outputs, cli, id, moto) => {
  await complete(cli, id);
  const enis = [outputs["Server1Interface"]!, outputs["Server2Interface"]!];
  const ids = [...enis];
  const file = example.replace(/eni-\w+/g, () => ids.shift()!).replace(/vpc-\w+/, outputs["Vpc"]!)
    .replace(/eipalloc-\w+/, outputs["Allocation1"]!).replace("ap-northeast-1b", ZONES.Zone2);
  // The stack for an Elastic IP has one, for the server without a public address.
  const endpoint = kind === "eip" ? await endpointInVpc(moto.url) : moto.url;
  for (const [index, eni] of enis.entries()) {
    const { NetworkInterfaces: [made] } = await cli.ec2("describe-network-interfaces", "--network-interface-ids", eni);
    await run(["ip", "address", "add", `${made.PrivateIpAddress}/32`, "dev", "lo"]);
    const text = () => `${file}\nstate: state\nstatus: ${new URL(cluster.host("server1").statusUrl).host}\n`;
    await cluster.add(`server${index + 1}`, text, {
      mac: made.MacAddress,
      reachable: ["10.0.10.100", "10.0.20.100"],
      env: { ...moto.env, AWS_ENDPOINT_URL_S3: moto.url, AWS_ENDPOINT_URL_EC2: endpoint },
      files: { [`machine/nics/eth0/addresses/${made.PrivateIpAddress}`]: "" },
    });
  }
  const machines = cluster.hosts;
  const [one, two] = machines as [Machine, Machine];
  for (const machine of machines) machine.start();
  await until(
    "one carries, and both are ready",
    async () => (await online(one) || await online(two)) && allReady(one),
  );
  const { reports, silent } = JSON.parse((await one.baton("check", "--all", "--json")).answer);
  const findings: { status: string; message: string }[] = reports.flatMap(({ findings }: never) => findings);
  assert.deepEqual([silent, findings.filter(({ status, message }) => status !== "ok" && !OF_MOTO.test(message))], [
    [],
    [],
  ]);
  assert.ok(findings.length > 30, `${findings.length} findings`);
});
