/**
 * The prompt of `baton init` about a mirror disk, and the mirror's part of the generated `cluster.yaml`.
 *
 * @module
 */
import { partitionOf } from "../../../aws/volumes.ts";
import type { InitPlan, PlannedServer } from "./plan.ts";
import type { Prompter } from "./prompter.ts";

/** The number of replicas of a mirror disk. */
const COPIES = 2;

/** Asks for the volumes. Returns undefined if the data needs no mirror, or the cluster can't have one. */
export async function askMirror(
  prompter: Prompter,
  servers: readonly PlannedServer[],
  show: (text: string) => void,
): Promise<string[] | undefined> {
  for (const { name, instance: { dataVolumes } } of servers) {
    if (dataVolumes.length > 0) show(`  ${name} has ${dataVolumes.join(", ")} in addition to its root volume`);
  }
  const answer = await prompter.ask({
    option: "mirror",
    text: "Volumes for a mirror disk, which replicates data with DRBD: one empty EBS volume per server, in the order " +
      `${servers.map(({ name }) => name).join(", ")}; or none`,
    suggestion: "none",
    problem: (given) => given === "none" ? undefined : problemOf(given, servers),
  });
  return answer === "none" ? undefined : split(answer);
}

function problemOf(answer: string, servers: readonly PlannedServer[]): string | undefined {
  if (servers.length !== COPIES) return `a mirror disk requires exactly ${COPIES} servers, not ${servers.length}`;
  const volumes = split(answer);
  if (volumes.length !== COPIES) return `specify ${COPIES} volumes, one for each server`;
  for (const [at, { name, instance: { id, dataVolumes } }] of servers.entries()) {
    if (dataVolumes.includes(volumes[at]!)) continue;
    const known = dataVolumes.length === 0
      ? "the instance has only its root volume"
      : `the instance has ${dataVolumes.join(", ")}`;
    return `${volumes[at]} is not attached to ${name} (${id}); ${known}`;
  }
  return undefined;
}

/** Returns the YAML of the mirror disk resource. */
export function mirrorText({ mirror, servers }: Pick<InitPlan, "mirror" | "servers">): string {
  if (mirror === undefined) return "";
  const [first, second] = servers as [PlannedServer, PlannedServer];
  return `      md1: # DRBD replicates the data between the two volumes; first run baton mirror create on both servers
        type: mirror-disk
        mountPoint: /data
        dataPartition: ${partitionOf(mirror[0]!)} # on ${first.name}
        individually:
          ${second.name}: { dataPartition: ${partitionOf(mirror[1]!)} }
`;
}

/** Returns messages about what the operator must still do for the mirror. */
export function mirrorRemarks({ mirror, quorum }: Pick<InitPlan, "mirror" | "quorum">): string[] {
  if (mirror === undefined) return [];
  return [
    "The mirror disk needs the DRBD packages and the directory /data on both servers. Their security groups must " +
    "allow TCP port 7788 between them.",
    ...(quorum.type === "s3" ? [] : [
      "After both servers have been down, the first server to start must wait for the other, because it can't tell " +
      "which replica of the mirror disk is current. To avoid this wait, run `baton witness`. That command adds a " +
      "witness (a quorum vote stored in S3), which also records which replica is current.",
    ]),
  ];
}

function split(answer: string): string[] {
  return answer.split(/[\s,]+/).filter((one) => one !== "");
}
