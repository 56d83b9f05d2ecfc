/** Tests the AWS resources that `baton cloudformation` creates for a VPC Route Server. */
import assert from "node:assert/strict";
import { networkTemplate } from "../../../core/features/cloudformation/template.ts";
import { templateData } from "../../../core/features/cloudformation/yaml.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { yaml } from "../config/fakes.ts";
import { fromText } from "../config/from_text.ts";

/** Two addresses share one endpoint, which is a neighbour only of server1. */
// deno-lint-ignore no-explicit-any -- the template is read as its readers do
async function templateWith(peer: string): Promise<any> {
  const bgp = (ip: string) =>
    `{ type: bgp, ip: ${ip}, routeServer: rs-abc, peers: [${peer}], asn: 65001, peerAsn: 65000, ` +
    "individually: { server2: { source: 10.0.2.10 } } }";
  const text = yaml({
    servers: "servers: { server1: { interconnect: 10.0.1.10 }, server2: { interconnect: 10.0.2.10 } }",
    quorum: "",
    groups: `groups: { failover1: { resources: { a: ${bgp("10.1.0.20")}, b: ${bgp("10.1.0.21")} } } }`,
  });
  const config = await fromText(text, pluginLoader({ builtIns, dropInDirs: [] }));
  return templateData(networkTemplate(config, { newNetwork: false, instances: false, tables: 2 }));
}

Deno.test("cloudformation: a route server has each endpoint once, a peer for each server, and no static route", async () => {
  const { Resources } = await templateWith("10.0.1.250");
  const all = (type: string) =>
    Object.keys(Resources).filter((id) => Resources[id].Type === `AWS::EC2::${type}`).map((id) =>
      Resources[id].Properties
    );
  assert.deepEqual(all("RouteServer"), [{ AmazonSideAsn: 65_000, PersistRoutes: "disable" }]);
  assert.deepEqual(all("RouteServerEndpoint").map(({ SubnetId }) => SubnetId.Ref), ["Subnet1"]);
  assert.deepEqual(all("RouteServerPeer").map(({ PeerAddress }) => PeerAddress), ["10.0.1.10", "10.0.2.10"]);
  assert.deepEqual(all("RouteServerPropagation").map((one) => one.RouteTableId.Ref), ["RouteTable1", "RouteTable2"]);
  assert.deepEqual(all("Route"), []);
  assert.deepEqual(all("NetworkInterface").map(({ SourceDestCheck }) => SourceDestCheck), [false, false]);
  const portsOf = (rules: { FromPort: number; CidrIp: string }[]) =>
    rules.filter(({ CidrIp }) => CidrIp === "10.0.1.0/24").map(({ FromPort }) => FromPort);
  const [{ SecurityGroupIngress, SecurityGroupEgress }] = all("SecurityGroup");
  assert.deepEqual([portsOf(SecurityGroupIngress), portsOf(SecurityGroupEgress)], [[3784, 4784], [179, 3784, 4784]]);
  assert.match(JSON.stringify(Resources.ServerRole), /route-server\/\$\{RouteServer1\.Id\}/);
});

Deno.test("cloudformation: an endpoint outside the subnets of the servers is refused", async () => {
  await assert.rejects(templateWith("10.0.9.250"), /10\.0\.9\.250 .*server subnet/);
});
