/**
 * The questions of `baton init`, with suggestions from the AWS account. They follow the order of the wizard in NEC's
 * guide (docs/guide.md): cluster, servers, interconnect, network partition resolution, group, resource, monitor.
 *
 * @module
 */
import { defined } from "../../../base/defined.ts";
import { isIPv4 } from "node:net";
import type { AccountInstance } from "../../../aws/account.ts";
import { ec2Host } from "../../../aws/region.ts";
import { NAME } from "../../../config/shape/shape.ts";
import { canonicalIp, cidrContains, unusable } from "../../../base/ip_address.ts";
import { UsageError } from "../../../cli/command.ts";
import { FAULT_CODES } from "../../../base/fault.ts";
import {
  bucketNameProblem,
  type InitPlan,
  newBucketName,
  type PlannedQuorum,
  type PlannedServer,
  type Topology,
} from "./plan.ts";
import { askMirror, mirrorRemarks } from "./mirror.ts";
import type { Prompter } from "./prompter.ts";
import type { Survey } from "./survey.ts";

/** The maximum number of servers to suggest. */
const MAX_SUGGESTED_SERVERS = 3;

/** Asks all questions. `show` prints what a person has to see before a question. */
export async function askPlan(prompter: Prompter, survey: Survey, show: (text: string) => void): Promise<InitPlan> {
  const topology = await askTopology(prompter);
  const cluster = await askName(prompter, "name", "Name of the cluster", "cluster");
  const vpc = await askVpc(prompter, survey);
  const instances = await askInstances(prompter, survey, vpc.id, topology, show);
  const timing = await prompter.ask({
    option: "timing",
    text: "Failure detection time: fast (3 s), standard (10 s), relaxed (30 s)",
    suggestion: "standard",
    problem: (answer) => /^(fast|standard|relaxed)$/.test(answer) ? undefined : "choose fast, standard or relaxed",
  });
  const servers = await askInterconnect(prompter, instances);
  const quorum = await askQuorum(prompter, survey, servers, topology, cluster);
  const group = await askName(prompter, "group", "Name of the failover group", "failover1");
  const mirror = await askMirror(prompter, servers, show);
  const witness = quorum.type === "s3" ? witnessParameters(survey, vpc.id, servers) : undefined;
  const plan = {
    topology,
    cluster,
    region: survey.account.region,
    vpc,
    servers,
    timing,
    quorum,
    group,
    ...defined({ mirror }),
  };
  const address = topology === "vip"
    ? { ip: await askVip(prompter, survey, vpc, show) }
    : { allocation: await askAllocation(prompter, survey, show) };
  const finalAction = quorum.type !== "ping" ? "none" : await prompter.ask({
    option: "final-action",
    text: "Each server tests its network by pinging the addresses that you chose for quorum. Action when no " +
      "address responds: none, stop-service (stop the Baton agent), shutdown, reboot",
    suggestion: "shutdown",
    problem: (answer) =>
      ["none", "stop-service", "shutdown", "reboot"].includes(answer)
        ? undefined
        : "choose none, stop-service, shutdown or reboot",
  }) as InitPlan["finalAction"];
  const allRemarks = [...remarks(survey, { ...plan, ...address }), ...witness?.remarks ?? [], ...mirrorRemarks(plan)];
  return { ...plan, ...address, finalAction, ...(witness ? { witness: witness.place } : {}), remarks: allRemarks };
}

async function askTopology(prompter: Prompter): Promise<Topology> {
  return await prompter.ask({
    option: "topology",
    text: "Location of the clients: in the VPC (vip) or on the Internet (eip)",
    suggestion: "vip",
    problem: (answer) => answer === "vip" || answer === "eip" ? undefined : "choose vip or eip",
  }) as Topology;
}

async function askName(prompter: Prompter, option: string, text: string, suggestion: string): Promise<string> {
  const problem = (answer: string) => NAME.test.test(answer) ? undefined : `specify ${NAME.expected}`;
  return await prompter.ask({ option, text, suggestion, problem });
}

async function askVpc(prompter: Prompter, survey: Survey): Promise<InitPlan["vpc"]> {
  const { vpcs } = survey;
  if (vpcs.length === 0) {
    throw new UsageError(
      `no VPC in ${survey.account.region} has an instance; launch the servers first, or specify --region`,
      FAULT_CODES.output,
    );
  }
  const suggestion = survey.own?.vpcId ?? (vpcs.length === 1 ? vpcs[0]!.id : undefined);
  const id = await prompter.ask({
    option: "vpc",
    text: `VPC of the servers (${vpcs.map(({ id, name }) => name === "" ? id : `${id} ${name}`).join(", ")})`,
    ...defined({ suggestion }),
    problem: (answer) =>
      vpcs.some(({ id }) => id === answer)
        ? undefined
        : `there is no such VPC with instances in ${survey.account.region}`,
  });
  return vpcs.find((vpc) => vpc.id === id)!;
}

async function askInstances(
  prompter: Prompter,
  survey: Survey,
  vpcId: string,
  topology: Topology,
  show: (text: string) => void,
): Promise<Map<string, AccountInstance>> {
  const candidates = survey.candidates(vpcId);
  for (const one of candidates) {
    const here = one.id === survey.ownId ? ", this machine" : "";
    show(`  ${one.id}  ${one.name || "(no name)"}  ${one.privateIp}  ${one.zone}  ${one.state}${here}`);
  }
  const likely = survey.likely(vpcId, topology);
  const proposed = likely.length >= 2 && likely.length <= MAX_SUGGESTED_SERVERS ? likely.map(label).sort() : undefined;
  const problem = (answer: string) => {
    const found = pick(answer, candidates);
    return typeof found === "string" ? found : undefined;
  };
  const answer = await prompter.ask({
    option: "servers",
    text: "Servers, as instance names or IDs, the preferred server first",
    ...(proposed === undefined ? {} : { suggestion: proposed.join(",") }),
    problem,
  });
  return pick(answer, candidates) as Map<string, AccountInstance>;
}

/**
 * Returns a map from server names to instances, or a string that says what is wrong. `web1=i-...` sets the name of a
 * server.
 */
function pick(answer: string, candidates: readonly AccountInstance[]): Map<string, AccountInstance> | string {
  const chosen = new Map<string, AccountInstance>();
  for (const word of answer.split(/[\s,]+/).filter((one) => one !== "")) {
    const [first = "", id] = word.split("=");
    const wanted = id ?? first;
    const found = candidates.filter((one) => one.id === wanted || (one.name !== "" && one.name === wanted));
    if (found.length !== 1) {
      const known = candidates.map((one) => one.name || one.id).join(", ");
      return found.length > 1
        ? `several instances are named ${wanted}; specify instance IDs instead`
        : `there is no instance ${wanted}; available instances: ${known}`;
    }
    const name = id === undefined ? label(found[0]!) : first;
    if (!NAME.test.test(name)) {
      return `${JSON.stringify(name)} is not a valid server name; enter the server as NAME=${found[0]!.id}`;
    }
    if (chosen.has(name)) return `the server name ${name} is used twice; enter each server as NAME=INSTANCE`;
    if ([...chosen.values()].includes(found[0]!)) return `${found[0]!.id} is specified twice`;
    chosen.set(name, found[0]!);
  }
  return chosen.size >= 2 ? chosen : "specify at least two servers";
}

/** Returns the name of an instance if it can be a server name, or else its id. */
function label({ name, id }: AccountInstance): string {
  return NAME.test.test(name) ? name : id;
}

async function askInterconnect(
  prompter: Prompter,
  instances: ReadonlyMap<string, AccountInstance>,
): Promise<PlannedServer[]> {
  const suggestion = [...instances.values()].map(({ privateIp }) => privateIp);
  const answer = await prompter.ask({
    option: "interconnect",
    text: `Interconnect (heartbeat) addresses of the servers, in the order ${[...instances.keys()].join(", ")}`,
    suggestion: suggestion.join(","),
    problem: (answer) => {
      const ips = split(answer);
      if (ips.length !== instances.size) return `specify ${instances.size} addresses, one for each server`;
      const wrong = ips.find((ip) => canonicalIp(ip) === undefined);
      return wrong === undefined ? undefined : `${wrong} is not an IP address`;
    },
  });
  const ips = split(answer);
  return [...instances].map(([name, instance], at) => ({ name, instance, interconnect: ips[at]! }));
}

async function askQuorum(
  prompter: Prompter,
  survey: Survey,
  servers: readonly PlannedServer[],
  topology: Topology,
  cluster: string,
): Promise<PlannedQuorum> {
  const nats = survey.natsOfSubnets(servers.map(({ instance }) => instance.subnetId)).map(({ privateIp }) => privateIp);
  const weak = topology === "vip" && nats.length > 0 ? `ping:${nats.join(",")}` : "tcp";
  const how = await prompter.ask({
    option: "quorum",
    text: "Additional vote for quorum. Enter s3 (a vote stored in a bucket), " +
      `${weak === "tcp" ? "ping:ADDRESS,ADDRESS" : weak} (ping your NAT instances), tcp (connect to the regional EC2 ` +
      "endpoint, port 443), or none (for an odd number of servers). s3 is safest: with ping or tcp, both sides of a " +
      "network partition might get the vote",
    suggestion: servers.length % 2 === 1 ? "none" : "s3",
    problem: (answer) => {
      const found = readQuorum(answer, survey.account.region);
      return typeof found === "string" ? found : undefined;
    },
  });
  if (how !== "s3") return readQuorum(how, survey.account.region) as PlannedQuorum;
  const bucket = await prompter.ask({
    option: "bucket",
    text: "S3 bucket for the witness: an existing bucket or a new name (the bucket is not created now)",
    suggestion: newBucketName(cluster),
    problem: bucketNameProblem,
  });
  return { type: "s3", bucket };
}

function readQuorum(answer: string, region: string): PlannedQuorum | string {
  if (answer === "s3") return { type: "s3", bucket: "" };
  if (answer === "none") return { type: "none" };
  if (answer === "tcp") return { type: "tcp", host: ec2Host(region) };
  const addresses = answer.startsWith("ping:") ? split(answer.slice("ping:".length)) : [];
  if (addresses.length === 0) return "specify s3, ping:ADDRESS,ADDRESS, tcp or none";
  const wrong = addresses.find((ip) => canonicalIp(ip) === undefined);
  return wrong === undefined ? { type: "ping", addresses } : `${wrong} is not an IP address`;
}

async function askVip(
  prompter: Prompter,
  survey: Survey,
  vpc: InitPlan["vpc"],
  show: (text: string) => void,
): Promise<string> {
  const routed = survey.routedAddresses(vpc.id);
  if (routed.length > 0) {
    show(
      `  ${vpc.id} already routes these addresses to an instance: ${routed.join(", ")}. ` +
        "Choose one only if it is meant for this cluster.",
    );
  }
  return await prompter.ask({
    option: "ip",
    text: `Virtual IP address, outside ${vpc.blocks.join(", ")}`,
    ...(routed.length === 1 ? { suggestion: routed[0]! } : {}),
    problem: (answer) => {
      if (!isIPv4(answer)) return "specify an IPv4 address without a prefix length";
      const block = vpc.blocks.find((one) => cidrContains(one, answer));
      return block === undefined
        ? unusable(answer)
        : `the address is inside ${block} of ${vpc.id}; choose an address outside all CIDR blocks of the VPC`;
    },
  });
}

async function askAllocation(
  prompter: Prompter,
  survey: Survey,
  show: (text: string) => void,
): Promise<NonNullable<InitPlan["allocation"]>> {
  const { addresses } = survey.account;
  if (addresses.length === 0) {
    throw new UsageError(
      "the account has no Elastic IP in this region; allocate one first (aws ec2 allocate-address)",
      FAULT_CODES.output,
    );
  }
  for (const { allocationId, publicIp, name, eniId } of addresses) {
    show(`  ${publicIp}  ${allocationId}  ${name}${eniId ? `  associated with ${eniId}` : ""}`);
  }
  const find = (answer: string) =>
    addresses.find(({ allocationId, publicIp }) => allocationId === answer || publicIp === answer);
  const answer = await prompter.ask({
    option: "ip",
    text: "Elastic IP, as an address or allocation ID",
    ...(addresses.length === 1 ? { suggestion: addresses[0]!.publicIp } : {}),
    problem: (answer) => find(answer) ? undefined : "the account has no such Elastic IP in this region",
  });
  const { allocationId, publicIp } = find(answer)!;
  return { id: allocationId, publicIp };
}

/** Returns messages about what the operator must still correct in the AWS account. */
function remarks(survey: Survey, plan: Pick<InitPlan, "topology" | "servers" | "vpc" | "ip">): string[] {
  const found: string[] = [];
  for (const { name, instance } of plan.servers) {
    if (instance.state !== "running") found.push(`${name} (${instance.id}) is ${instance.state}; start it.`);
    if (instance.profile === undefined) {
      found.push(`${name} (${instance.id}) has no IAM role; attach one with the policy from baton iam-policy.`);
    }
    if (plan.topology === "vip" && instance.sourceDestCheck) {
      found.push(
        `The source/destination check of ${instance.eniId} (${name}) is on; turn it off, because it blocks all ` +
          "traffic to the virtual IP.",
      );
    }
  }
  if (plan.ip !== undefined) {
    const lacking = survey.tablesInUse(plan.vpc.id).filter(({ routes }) =>
      !routes.some(({ destination }) => destination === `${plan.ip}/32`)
    );
    if (lacking.length > 0) {
      found.push(
        `${lacking.map(({ id }) => id).join(", ")}: no route for ${plan.ip}/32. Clients in subnets that use these ` +
          "route tables can't reach the virtual IP. Add a route with the target " +
          `${plan.servers[0]!.instance.eniId}; Baton manages the route from then on.`,
      );
    }
  }
  return found;
}

/** Returns the stack parameters for the witness's VPC endpoint and policy, as far as the account provides them. */
function witnessParameters(survey: Survey, vpc: string, servers: readonly PlannedServer[]) {
  const tables = [
    ...new Map(servers.flatMap(({ instance }) => survey.tableOf(instance.subnetId) ?? []).map((one) => [one.id, one]))
      .values(),
  ];
  const withEndpoint = tables.filter(({ routes }) => routes.some(({ target }) => target.startsWith("vpce-")));
  const roles = [...new Set(servers.flatMap(({ instance }) => instance.profile ?? []))];
  const remarks = withEndpoint.length === 0 ? [] : [
    `A route to a VPC endpoint already exists in ${
      withEndpoint.map(({ id }) => id).join(", ")
    }. If that endpoint is for ` +
    "S3, the route table needs no second one. In that case, leave the table out of `EndpointTables` when you run " +
    "the `aws cloudformation deploy` command that creates the S3 bucket and endpoint for the cluster.",
  ];
  return { place: { vpc, tables: tables.map(({ id }) => id), ...(roles.length > 0 ? { roles } : {}) }, remarks };
}

function split(answer: string): string[] {
  return answer.split(/[\s,]+/).filter((one) => one !== "");
}
