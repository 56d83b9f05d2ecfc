/**
 * Tests that the CloudFormation stack reflects the whole configuration: its ids, its network paths, and every service
 * that it names.
 */
import assert from "node:assert/strict";
import { networkTemplate } from "../../../core/features/cloudformation/template.ts";
import { templateData } from "../../../core/features/cloudformation/yaml.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { fromText } from "../config/from_text.ts";
import { eipFile, FENCED, HOOK, TOPIC } from "./stack_files.ts";

async function stackOf(text: string, options = {}) {
  const config = await fromText(text, pluginLoader({ builtIns, dropInDirs: [] }));
  return templateData(networkTemplate(config, { newNetwork: true, instances: true, tables: 1, ...options }));
}

Deno.test("stack: the role has no invented id, and the outputs have the real ones", async () => {
  const { Resources, Outputs } = await stackOf(FENCED);
  const [role, later] = [Resources.ServerRole, Resources.InstancePolicy].map((one) => JSON.stringify(one));
  assert.doesNotMatch(role + later, /\b(?:i|rtb|eni|vpc)-\d/);
  assert.match(role, /route-table\/\$\{PrivateRoutes2\}/);
  assert.match(later, /instance\/\$\{Server1\}".*instance\/\$\{Server2\}"/);
  assert.deepEqual([Outputs.Server2Instance.Value, "Tables" in Outputs], [{ Ref: "Server2" }, true]);
  assert.equal((await stackOf(FENCED, { instances: false })).Parameters.Server2.Default, "i-10");
});

Deno.test("stack: it has second network paths, the witness table, and NAT instances that signal when they are ready", async () => {
  const { Resources } = await stackOf(FENCED);
  assert.equal(Resources.Server2Interface2.Properties.PrivateIpAddress, "10.0.4.10");
  assert.deepEqual(
    Resources.PathSubnet2.Properties.AvailabilityZone,
    Resources.ServerSubnet2.Properties.AvailabilityZone,
  );
  assert.equal(Resources.Server2.Properties.NetworkInterfaces.length, 2);
  assert.equal(Resources.WitnessTable.Properties.TableName, "votes");
  assert.ok(Resources.Nat1.CreationPolicy.ResourceSignal);
  assert.match(JSON.stringify(Resources.Nat1Launch.Properties), /cfn-signal .*--resource Nat1/);
  await assert.rejects(stackOf(FENCED.replace("10.0.4.10", "10.9.4.10")), /10\.9\.4\.10 of b is not in/);
});

Deno.test("stack: a server without the Elastic IP can reach every configured service, or the configuration is refused", async () => {
  const { Resources } = await stackOf(eipFile(TOPIC));
  assert.deepEqual(["Ec2Endpoint", "SnsEndpoint", "Server1Address"].map((id) => id in Resources), [true, true, false]);
  await assert.rejects(stackOf(eipFile(HOOK)), /\ba .*Elastic IP.*hooks\.example\.com\. .*privateIp/);
  const own = (await stackOf(eipFile(HOOK, true))).Resources;
  assert.equal(own.Server2AddressAssociation.Properties.PrivateIpAddress, "10.0.2.10");
  assert.equal(own.Server2Interface.Properties.PrivateIpAddresses[1].PrivateIpAddress, "10.0.2.11");
});

Deno.test("stack: an endpoint gets one subnet of each zone, and a fourth zone is not guessed", async () => {
  const oneZone = eipFile("monitors: { az: { type: aws-az, zone: us-east-1a } }");
  assert.equal((await stackOf(oneZone)).Resources.Ec2Endpoint.Properties.SubnetIds.length, 1);
  const four = eipFile("").replace(
    "servers: {",
    "servers: { c: { interconnect: 10.0.3.10 }, d: { interconnect: 10.0.4.10 },",
  )
    .replace("resources:", "servers: [a, b]\n    resources:");
  await assert.rejects(stackOf(four), /would need a fourth zone/);
});
