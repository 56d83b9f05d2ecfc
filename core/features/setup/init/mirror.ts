/**
 * The question about a mirror disk, and its part of the file.
 *
 * @module
 */
import { partitionOf } from "../../../aws/volumes.ts";
import type { InitPlan, PlannedServer } from "./plan.ts";
import type { Prompter } from "./prompter.ts";

/** The number of copies of a mirror disk. */
const COPIES = 2;

/** Asks for the volumes. Returns undefined if the data needs no mirror, or the cluster can't have one. */
export async function askMirror(
  prompter: Prompter,
  servers: readonly PlannedServer[],
  show: (text: string) => void,
): Promise<string[] | undefined> {
  for (const { name, instance: { dataVolumes } } of servers) {
    if (dataVolumes.length > 0) show(`  ${name} has ${dataVolumes.join(", ")} besides the disk of its system`);
  }
  const answer = await prompter.ask({
    option: "mirror",
    text: `Data that both servers need: an empty EBS volume of each, in the order ${
      servers.map(({ name }) => name).join(", ")
    }, ` + "which DRBD keeps the same; or none",
    suggestion: "none",
    problem: (given) =>
      given === "none" ? undefined : problemOf(given, servers),
  });
  return answer === "none" ? undefined : split(answer);
}

function problemOf(answer: string, servers: readonly PlannedServer[]): string | undefined {
  if (servers.length !== COPIES) return `a mirror disk has ${COPIES} copies, and the cluster ${servers.length} servers`;
  const volumes = split(answer);
  if (volumes.length !== COPIES) return `give ${COPIES} volumes, one for each server`;
  for (const [at, { name, instance: { id, dataVolumes } }] of servers.entries()) {
    if (dataVolumes.includes(volumes[at]!)) continue;
    const known = dataVolumes.length === 0 ? "it has only the disk of its system" : `it has ${dataVolumes.join(", ")}`;
    return `${volumes[at]} is not attached to ${name} (${id}); ${known}`;
  }
  return undefined;
}

/** Returns the resource for the file. */
export function mirrorText({ mirror, servers }: Pick<InitPlan, "mirror" | "servers">): string {
  if (mirror === undefined) return "";
  const [first, second] = servers as [PlannedServer, PlannedServer];
  return `      md1: # DRBD keeps both volumes the same; first type on both servers: baton mirror create
        type: mirror-disk
        mountPoint: /data
        dataPartition: ${partitionOf(mirror[0]!)} # of ${first.name}
        individually:
          ${second.name}: { dataPartition: ${partitionOf(mirror[1]!)} }
`;
}

/** Returns what the plan still needs for its mirror; sentences. */
export function mirrorRemarks({ mirror, quorum }: Pick<InitPlan, "mirror" | "quorum">): string[] {
  if (mirror === undefined) return [];
  return [
    "The mirror disk needs the packages of DRBD on both servers, the folder /data, and TCP 7788 between them in their " +
    "security groups.",
    ...(quorum.type === "s3" ? [] : [
      "Only a witness remembers which copy of the data is the latest. Without one, a server that starts alone after " +
      "both were down waits for the other one. Add one with baton witness.",
    ]),
  ];
}

function split(answer: string): string[] {
  return answer.split(/[\s,]+/).filter((one) => one !== "");
}
