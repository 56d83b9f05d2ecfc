import assert from "node:assert/strict";
import { Discovery } from "../../../core/agent/discovery.ts";
import type { Imds } from "../../../core/aws/imds.ts";
import { createImds } from "../../../core/aws/imds_client.ts";
import { withIds } from "../../../core/aws/own_interfaces.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { inDirectory } from "../../kit/directory.ts";

const AUTO = { eni: "eni-auto", vpc: "vpc-auto" };
const OPTIONS = new Map([["server1", AUTO]]);

function configOf(stateDir: string, host: string): ClusterConfig {
  const servers = [{ name: "server1", interconnect: [{ host }] }];
  return { stateDir, servers, groups: [{ resources: [{ options: OPTIONS }] }], monitors: [] } as never;
}

Deno.test("discovery: the ENI and VPC IDs are cached for the server's own address, and for no other", () =>
  inDirectory(async (directory) => {
    const topology = vipTopology();
    const sandbox = await startSandbox(topology);
    const endpoint = sandbox.env("server1").AWS_EC2_METADATA_SERVICE_ENDPOINT;
    const fresh = (imds: Imds = createImds({ endpoint, timeoutMs: 30_000 })) => new Discovery("server1", imds);
    const config = configOf(directory, "10.0.110.100");
    const ids = await fresh().find(config, true).finally(() => sandbox.close());
    assert.equal(ids[0], topology.servers[0]!.eniId);

    const later = fresh();
    assert.deepEqual(await later.find(config, true), ids);
    assert.deepEqual(later.fill(OPTIONS, "server1"), { eni: ids[0], vpc: ids[1] });
    await assert.rejects(
      fresh().find(configOf(directory, "10.0.110.7"), true),
      /^Fault: .*`eni`.*cluster\.yaml.*metadata service/,
    );
  }));

Deno.test("discovery: the interconnect address decides, and an ambiguity is refused with the choices", () => {
  const all = [
    { id: "eni-1", vpcId: "vpc-1", privateIps: ["10.0.1.10"] },
    { id: "eni-2", vpcId: "vpc-2", privateIps: ["10.0.2.10"] },
  ];
  assert.deepEqual(withIds(AUTO, all, ["10.0.2.10"]), { eni: "eni-2", vpc: "vpc-2" });
  assert.deepEqual(withIds({ ...AUTO, eni: "eni-1" }, all, ["10.0.2.10"]), { eni: "eni-1", vpc: "vpc-1" });
  assert.deepEqual(withIds(AUTO, all.slice(0, 1), ["172.16.0.1"]), { eni: "eni-1", vpc: "vpc-1" });
  for (const addresses of [["10.0.1.10", "10.0.2.10"], ["172.16.0.1"]]) {
    assert.throws(
      () => withIds(AUTO, all, addresses),
      /eni-1 \(10\.0\.1\.10\) or eni-2 \(10\.0\.2\.10\)/,
    );
  }
});
