/**
 * The questions of `baton init --recipe`. They need no account, so the servers may not exist yet.
 *
 * @module
 */
import { isIPv4 } from "node:net";
import { canonicalIp, cidrContains, unusable } from "../../../base/ip_address.ts";
import { NAME } from "../../../config/shape/shape.ts";
import { bucketNameProblem, newBucketName } from "./plan.ts";
import type { Prompter } from "./prompter.ts";
import { type Ingredients, SAMPLE_VOLUME } from "./recipes.ts";

/** Asks for the values of a recipe. Every answer is checked, so that it needs no quotes. */
export async function askIngredients(prompter: Prompter, recipe: string): Promise<Ingredients> {
  const cluster = await prompter.ask({
    option: "name",
    text: "Name of the cluster",
    suggestion: /^cluster: (.*)/m.exec(recipe)![1]!,
    problem: (answer) => NAME.test.test(answer) ? undefined : `give ${NAME.expected}`,
  });
  const servers = pairsOf(
    await prompter.ask({
      option: "servers",
      text: "Servers as NAME=ADDRESS, the preferred one first",
      suggestion: "a=10.0.1.10,b=10.0.2.10",
      problem(answer) {
        const pairs = pairsOf(answer);
        const isSound = pairs.every(([name, ip]) => NAME.test.test(name) && canonicalIp(ip) !== undefined);
        return isSound && pairs.length >= 2 ? undefined : "give two or more, like a=10.0.1.10,b=10.0.2.10";
      },
    }),
  );
  return {
    cluster,
    servers: `{ ${servers.map(([name, ip]) => `${name}: ${isIPv4(ip) ? ip : `"${canonicalIp(ip)}"`}`).join(", ")} }`,
    vip: await askAddress(prompter, servers.map(([, ip]) => ip)),
    quorum: await askVote(prompter, cluster, servers.length),
    volume: !recipe.includes(SAMPLE_VOLUME) ? undefined : await prompter.ask({
      option: "mirror",
      text: "Empty volume for the data, by a name that it has on both servers",
      suggestion: SAMPLE_VOLUME,
      problem: (answer) => /^\/dev\/[\w./-]+$/.test(answer) ? undefined : "give a device, like /dev/sdf",
    }),
  };
}

function pairsOf(answer: string): [name: string, ip: string][] {
  return answer.split(/[\s,]+/).filter(Boolean).map((word) => {
    const [name = "", ip = ""] = word.split("=");
    return [name, ip];
  });
}

async function askAddress(prompter: Prompter, hosts: readonly string[]): Promise<string> {
  const isElastic = (answer: string) => /^eipalloc-[0-9a-z]+$/.test(answer);
  const ip = await prompter.ask({
    option: "ip",
    text: "Address for the clients, or the allocation id of an Elastic IP",
    suggestion: "10.1.0.20",
    problem: (answer) => isElastic(answer) ? undefined : isIPv4(answer) ? unusable(answer) : "give an IPv4 address",
  });
  if (isElastic(ip)) return `{ type: aws-eip, allocation: ${ip} }`;
  const topology = await prompter.ask({
    option: "topology",
    text: "How the address moves: vip (a route of a VPC), or lan (in a subnet outside of EC2)",
    suggestion: hosts.every((host) => cidrContains(ip.replace(/\d+$/, "0/24"), host)) ? "lan" : "vip",
    problem: (answer) => /^(?:vip|lan)$/.test(answer) ? undefined : "choose vip or lan, or give --ip eipalloc-...",
  });
  return `{ type: ${topology === "vip" ? "aws-vip" : "floating-ip"}, ip: ${ip} }`;
}

async function askVote(prompter: Prompter, cluster: string, servers: number): Promise<string | undefined> {
  const how = await prompter.ask({
    option: "quorum",
    text: "One more vote: s3 or etcd:URL (a witness), ping:ADDRESS (weaker), or none (for an odd number of servers)",
    suggestion: servers % 2 === 1 ? "none" : "s3",
    problem: (answer) =>
      /^(?:s3|none|etcd:https?:\/\/[\w.:[\]-]+\/?)$/.test(answer) || (/^ping:/.test(answer) && isIPv4(answer.slice(5)))
        ? undefined
        : "give s3, etcd:http://HOST:PORT, ping:ADDRESS or none",
  });
  if (how === "none") return undefined;
  if (how.startsWith("etcd:")) return `{ witness: { type: etcd, endpoints: ["${how.slice(5)}"] } }`;
  if (how.startsWith("ping:")) return `{ gateway: { type: ping, addresses: [${how.slice(5)}] } }`;
  const bucket = await prompter.ask({
    option: "bucket",
    text: "Bucket of the witness: an existing one, or a new name; nothing is created now",
    suggestion: newBucketName(cluster),
    problem: bucketNameProblem,
  });
  return `{ witness: { type: s3, bucket: "${bucket}" } }`;
}
