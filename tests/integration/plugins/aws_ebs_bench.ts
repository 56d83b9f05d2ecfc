/** A sandbox with one EBS volume, for the tests of `aws-ebs`. */
import type { AwsEbsOptions } from "../../../plugins/lib/aws_options.ts";
import { type Region, type Topology, vipTopology } from "../../../sandbox/mod.ts";
import type { SandboxBench } from "../conformance/sandbox_bench.ts";

/** The ID of the volume. */
export const DATA = "vol-0000000000000da7a";

/** Two servers in one zone, and a volume there that is attached to the first. */
export function oneZone(): Topology {
  const { region, servers } = vipTopology({ servers: ["server1", "elsewhere", "server2"] });
  const attachment = { instanceId: servers[0]!.instanceId, device: "/dev/sdf", state: "attached" as const, doneAt: 0 };
  region.volumes.push({ id: DATA, zone: "ap-northeast-1a", sizeGiB: 8, readyAt: 0, attachment, tags: {} });
  return { region, servers: servers.filter(({ name }) => name !== "elsewhere") };
}

export const volumeOf = ({ sandbox }: SandboxBench): Region["volumes"][number] => sandbox.region.volumes[0]!;
export const instanceOf = ({ sandbox }: SandboxBench, eni: string) =>
  sandbox.region.networkInterfaces.find(({ id }) => id === eni)!.attachment!.instanceId;
export const optionsOf = (bench: SandboxBench): AwsEbsOptions & Record<string, unknown> => ({
  volume: DATA,
  instance: instanceOf(bench, bench.eni),
  device: "/dev/sdf",
  snapshot: "never",
});
