/** Tests the AWS resources that `baton cloudformation` creates for a mirror disk. */
import assert from "node:assert/strict";
import { networkTemplate } from "../../../core/features/cloudformation/template.ts";
import { templateData, templateText } from "../../../core/features/cloudformation/yaml.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { yaml } from "../config/fakes.ts";
import { fromText } from "../config/from_text.ts";

const config = await fromText(
  yaml({
    servers: "servers: { server1: { interconnect: 10.0.1.10 }, server2: { interconnect: 10.0.2.10 } }",
    quorum: "",
    groups: `groups:
  failover1:
    resources:
      md: { type: mirror-disk, dataPartition: /dev/vdb, mountPoint: /data, port: 7790 }
      vip: { type: aws-vip, ip: 10.1.0.20, vpc: vpc-1234abcd, eni: eni-4bc00502, individually: { server2: { eni: eni-5a3a7902 } } }`,
  }),
  pluginLoader({ builtIns, dropInDirs: [] }),
);

// deno-lint-ignore no-explicit-any -- the template is read as its readers do
const dataOf = (newNetwork: boolean, instances: boolean): any =>
  templateData(networkTemplate(config, { newNetwork, instances, tables: 1 }));

Deno.test("cloudformation: each server gets an encrypted volume that outlives it, and the mirror its port", () => {
  const { Resources, Outputs } = dataOf(true, true);
  for (const [id, subnet] of [["Server1", "ServerSubnet1"], ["Server2", "ServerSubnet2"]] as const) {
    const volume = Resources[`${id}Data1`];
    assert.equal(volume.DeletionPolicy, "RetainExceptOnCreate");
    assert.equal(volume.Properties.Encrypted, true);
    assert.deepEqual(volume.Properties.AvailabilityZone, { "Fn::GetAtt": [subnet, "AvailabilityZone"] });
    assert.deepEqual(Resources[`${id}Data1Attachment`].Properties, {
      Device: "/dev/sdf",
      InstanceId: { Ref: id },
      VolumeId: { Ref: `${id}Data1` },
    });
    assert.match(JSON.stringify(Outputs[`${id}Data1Partition`]), /nvme-Amazon_Elastic_Block_Store_/);
  }
  for (const direction of ["In", "Out"]) assert.equal(Resources[`MirrorTcp${direction}7790`].Properties.FromPort, 7790);
  assert.equal(Resources.MirrorUdpIn7790, undefined);
  assert.ok(Resources.InterconnectUdpIn7710 && Resources.InterconnectTcpOut7710);
  assert.match(
    templateText(networkTemplate(config, { newNetwork: true, instances: true, tables: 1 })),
    /retained when their\n/,
  );
});

Deno.test("cloudformation: in an existing network, the zones of the volumes are parameters", () => {
  const { Parameters, Resources } = dataOf(false, false);
  assert.equal(Parameters.Server2Zone.Type, "AWS::EC2::AvailabilityZone::Name");
  assert.deepEqual(Resources.Server2Data1.Properties.AvailabilityZone, { Ref: "Server2Zone" });
  assert.equal(Resources.Server1Data1Attachment, undefined);
});
