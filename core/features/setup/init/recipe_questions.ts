/**
 * The questions of `baton init --recipe`, which fills in a ready-made configuration for a common service. They need no
 * AWS account, so the servers need not exist yet.
 *
 * @module
 */
import { isIPv4 } from "node:net";
import { partitionOf } from "../../../aws/volumes.ts";
import { canonicalIp, cidrContains, unusable } from "../../../base/ip_address.ts";
import { NAME } from "../../../config/shape/shape.ts";
import { bucketNameProblem, newBucketName } from "./plan.ts";
import type { Prompter } from "./prompter.ts";
import { type RecipeValues, SAMPLE_ADDRESS, SAMPLE_VOLUME } from "./recipes.ts";

/** Asks for the values of a recipe. Every answer is checked, so that it needs no quotes. */
export async function askRecipeValues(prompter: Prompter, recipe: string): Promise<RecipeValues> {
  const cluster = await prompter.ask({
    option: "name",
    text: "Name of the cluster",
    suggestion: /^cluster: (.*)/m.exec(recipe)![1]!,
    problem: (answer) => NAME.test.test(answer) ? undefined : `specify ${NAME.expected}`,
  });
  const servers = pairsOf(
    await prompter.ask({
      option: "servers",
      text: "Servers as NAME=ADDRESS, the preferred server first",
      suggestion: "a=10.0.1.10,b=10.0.2.10",
      problem(answer) {
        const pairs = pairsOf(answer);
        const isValid = pairs.every(([name, ip]) => NAME.test.test(name) && canonicalIp(ip) !== undefined);
        return isValid && pairs.length >= 2
          ? undefined
          : "specify two or more servers, such as a=10.0.1.10,b=10.0.2.10";
      },
    }),
  );
  const quorum = await askVote(prompter, cluster, servers.length);
  return {
    cluster,
    servers: `{ ${servers.map(([name, ip]) => `${name}: ${isIPv4(ip) ? ip : `"${canonicalIp(ip)}"`}`).join(", ")} }`,
    ...await askAddress(prompter, servers.map(([, ip]) => ip), quorum?.includes("type: s3") ?? false, recipe),
    quorum,
    ...recipe.includes(SAMPLE_VOLUME) && await askVolumes(prompter, servers[1]![0]),
  };
}

async function askVolumes(prompter: Prompter, server: string): Promise<Pick<RecipeValues, "volume" | "second">> {
  const answer = await prompter.ask({
    option: "mirror",
    text: "Empty volumes for the mirror disk: one EBS volume ID per server, or a device path that both servers have",
    suggestion: SAMPLE_VOLUME,
    problem: (answer) =>
      /^(?:\/dev\/[\w./-]+|vol-[0-9a-f]+,vol-[0-9a-f]+)$/.test(answer)
        ? undefined
        : "specify two volume IDs, such as vol-0a1,vol-0b2, or a device, such as /dev/sdf",
  });
  if (answer.startsWith("/")) return { volume: answer };
  const [first, second] = answer.split(",").map(partitionOf);
  return { volume: first, second: { server, volume: second! } };
}

function pairsOf(answer: string): [name: string, ip: string][] {
  return answer.split(/[\s,]+/).filter(Boolean).map((word) => {
    const [name = "", ip = ""] = word.split("=");
    return [name, ip];
  });
}

/** The resource type of the clients' address, by the value of `--topology`. */
const ADDRESS_TYPES: Readonly<Record<string, string>> = {
  vip: "aws-vip",
  subnet: "aws-secondary-ip",
  lan: "floating-ip",
};

async function askAddress(
  prompter: Prompter,
  hosts: readonly string[],
  isOnAws: boolean,
  recipe: string,
): Promise<Pick<RecipeValues, "vip" | "address">> {
  // An Elastic IP is accepted only if the recipe uses the address once. Otherwise the servers connect to it, and need
  // to know the address itself.
  const isElastic = (answer: string) =>
    /^eipalloc-[0-9a-z]+$/.test(answer) && recipe.split(SAMPLE_ADDRESS).length === 2;
  const ip = await prompter.ask({
    option: "ip",
    text: "IP address that clients connect to, or the allocation ID of an Elastic IP",
    suggestion: SAMPLE_ADDRESS,
    problem: (answer) => isElastic(answer) ? undefined : isIPv4(answer) ? unusable(answer) : "specify an IPv4 address",
  });
  if (isElastic(ip)) return { vip: `{ type: aws-eip, allocation: ${ip} }` };
  const isInServerSubnet = hosts.every((host) => cidrContains(ip.replace(/\d+$/, "0/24"), host));
  const topology = await prompter.ask({
    option: "topology",
    text: "Address type: vip (a VPC route), subnet (a secondary IP in one VPC subnet), or lan (outside EC2)",
    suggestion: !isInServerSubnet ? "vip" : isOnAws ? "subnet" : "lan",
    problem: (answer) =>
      Object.hasOwn(ADDRESS_TYPES, answer) ? undefined : "choose vip, subnet or lan, or specify --ip eipalloc-...",
  });
  return { vip: `{ type: ${ADDRESS_TYPES[topology]}, ip: ${ip} }`, address: ip };
}

async function askVote(prompter: Prompter, cluster: string, servers: number): Promise<string | undefined> {
  const how = await prompter.ask({
    option: "quorum",
    text: "Additional vote for quorum: `s3`, `etcd:URL`, `ping:ADDRESS`, or `none` (for an odd number of servers). " +
      "Both S3 and etcd prevent split brain. With ping, split brain is possible if both sides of a network " +
      "partition can reach the address",
    suggestion: servers % 2 === 1 ? "none" : "s3",
    problem: (answer) =>
      /^(?:s3|none|etcd:https?:\/\/[\w.:[\]-]+\/?)$/.test(answer) || (/^ping:/.test(answer) && isIPv4(answer.slice(5)))
        ? undefined
        : "specify s3, etcd:http://HOST:PORT, ping:ADDRESS or none",
  });
  if (how === "none") return undefined;
  if (how.startsWith("etcd:")) return `{ witness: { type: etcd, endpoints: ["${how.slice(5)}"] } }`;
  if (how.startsWith("ping:")) return `{ gateway: { type: ping, addresses: [${how.slice(5)}] } }`;
  const bucket = await prompter.ask({
    option: "bucket",
    text: "S3 bucket for the witness: an existing bucket or a new name (the bucket is not created now)",
    suggestion: newBucketName(cluster),
    problem: bucketNameProblem,
  });
  return `{ witness: { type: s3, bucket: "${bucket}" } }`;
}
