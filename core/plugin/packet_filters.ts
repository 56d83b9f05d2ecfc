/**
 * Determines whether AWS security groups and network ACLs allow the traffic between two servers. Pure.
 *
 * @module
 */
import type { GroupRule, InspectedInterface, NetworkAcl, SecurityGroup } from "../aws/inspection.ts";
import { FAULT_CODES } from "../base/fault.ts";
import { errorFinding, type Finding, okFinding, unknownFinding } from "./finding.ts";
import { cidrContains, hostBlock } from "../base/ip_address.ts";

/** One end of a path. */
export interface PathEnd {
  server: string;
  ip: string;
  port: number;
  eni: Pick<InspectedInterface, "id" | "subnetId" | "securityGroupIds">;
  /** True for an endpoint that AWS manages, and that has none of the account's security groups. */
  managed?: true;
}

/** All rules that apply to the path. */
export interface Filters {
  groups: readonly SecurityGroup[];
  acls: readonly NetworkAcl[];
}

/** Heartbeats use UDP, and the requests between agents TCP. Network ACLs have numbers for the protocols. */
const PROTOCOL_NUMBERS = { UDP: "17", TCP: "6" } as const;
type Protocol = keyof typeof PROTOCOL_NUMBERS;
/** The ephemeral ports of Linux. Network ACLs are stateless, so the responses to these ports need a rule too. */
const CLIENT_PORTS = { fromPort: 32_768, toPort: 60_999 };

/** The traffic that has to get through. */
interface Traffic {
  protocol: Protocol;
  fromPort: number;
  toPort: number;
}

type Answer = "yes" | "no" | "unknown";

/**
 * Checks whether packets get from one end to the other: out of the sender's security groups, through
 * the ACLs of both subnets, and into the receiver's groups.
 */
export function pathFindings(
  from: PathEnd,
  to: PathEnd,
  filters: Filters,
  protocols: readonly Protocol[] = ["UDP", "TCP"],
): Finding[] {
  const subject = `${from.server} -> ${to.server}`;
  const forwardTraffic = protocols.map((protocol) => ({ protocol, fromPort: to.port, toPort: to.port }));
  const groups = forwardTraffic.flatMap((traffic) =>
    [true, false].map((egress) => groupFinding(subject, from, to, traffic, filters.groups, egress))
  );
  // Network ACLs do not apply within a subnet.
  const acls = from.eni.subnetId === to.eni.subnetId ? [] : [true, false].flatMap((egress) => [
    ...forwardTraffic.map((traffic) => aclFinding(subject, from, to, traffic, filters.acls, egress)),
    protocols.includes("TCP")
      ? aclFinding(subject, to, from, { protocol: "TCP", ...CLIENT_PORTS }, filters.acls, egress)
      : undefined,
  ]);
  const found = [...groups, ...acls].filter((finding) => finding !== undefined);
  if (found.length > 0) return found;
  return [okFinding(subject, `security groups and network ACLs allow ${protocols.join(" and ")} ${to.port}`)];
}

function groupFinding(
  subject: string,
  from: PathEnd,
  to: PathEnd,
  traffic: Traffic,
  groups: readonly SecurityGroup[],
  egress: boolean,
): Finding | undefined {
  const [own, peer] = egress ? [from, to] : [to, from];
  if (own.managed) return undefined;
  const ids = own.eni.securityGroupIds;
  const rules = groups.filter(({ id }) => ids.includes(id)).flatMap((group) => group.rules);
  const answers = rules.filter((rule) => rule.egress === egress).map((rule) => groupAnswer(rule, traffic, peer));
  if (answers.includes("yes")) return undefined;
  const names = ids.map((id) => {
    const name = groups.find((group) => group.id === id)?.name;
    return name === undefined || name === "" ? id : `${id} (${name})`;
  }).join(", ") || "none attached";
  if (answers.includes("unknown")) {
    return unknownFinding(
      subject,
      FAULT_CODES.filter,
      `can't determine whether the security groups of ${own.server} (${names}) allow ${shown(traffic)}, because they ` +
        "use prefix lists, which Baton does not read",
    );
  }
  const [direction, towards] = egress ? ["outbound", "to"] : ["inbound", "from"];
  const other = peer.eni.securityGroupIds[0];
  const block = hostBlock(peer.ip);
  return errorFinding(
    subject,
    FAULT_CODES.filter,
    `the security groups of ${own.server} (${names}) have no ${direction} rule that allows ${shown(traffic)} ` +
      `${towards} ${peer.ip} (${peer.server})`,
    `add an ${direction} rule to ${ids[0] ?? own.eni.id}: ${traffic.protocol}, port ${to.port}, ${towards} ` +
      `${other === undefined ? block : `${other} (or ${block})`}`,
  );
}

function groupAnswer(rule: GroupRule, { protocol, fromPort }: Traffic, peer: PathEnd): Answer {
  if (!["-1", protocol.toLowerCase(), PROTOCOL_NUMBERS[protocol]].includes(rule.protocol)) return "no";
  if (rule.protocol !== "-1" && !portFits(rule, fromPort)) return "no";
  if (rule.blocks.some((block) => cidrContains(block, peer.ip))) return "yes";
  if (rule.groupIds.some((id) => peer.eni.securityGroupIds.includes(id))) return "yes";
  return rule.lists.length > 0 ? "unknown" : "no";
}

function aclFinding(
  subject: string,
  from: PathEnd,
  to: PathEnd,
  traffic: Traffic,
  acls: readonly NetworkAcl[],
  egress: boolean,
): Finding | undefined {
  const [own, peer] = egress ? [from, to] : [to, from];
  const acl = acls.find(({ subnetIds }) => subnetIds.includes(own.eni.subnetId));
  if (acl === undefined) {
    const message = `EC2 reports no network ACL for ${own.eni.subnetId} (${own.server})`;
    return unknownFinding(subject, FAULT_CODES.filter, message);
  }
  const entries = acl.entries.filter((one) =>
    one.egress === egress && ["-1", PROTOCOL_NUMBERS[traffic.protocol]].includes(one.protocol) &&
    cidrContains(one.block, peer.ip)
  );
  const entryFor = (port: number) => entries.find((one) => one.protocol === "-1" || portFits(one, port));
  const denied = rangeStarts(traffic, entries).find((port) => entryFor(port)?.allow !== true);
  if (denied === undefined) return undefined;
  const entry = entryFor(denied);
  const [direction, towards] = egress ? ["outbound", "to"] : ["inbound", "from"];
  const why = entry === undefined ? "no rule allows it" : `rule ${entry.number} denies it`;
  return errorFinding(
    subject,
    FAULT_CODES.filter,
    `the network ACL ${acl.id} of ${own.eni.subnetId} (${own.server}) blocks ${shown(traffic)} ${towards} ${peer.ip} ` +
      `(${peer.server}): ${why}`,
    `add an ${direction} rule to ${acl.id} with a number below ${entry?.number ?? 32_767}: allow ` +
      `${traffic.protocol}, port ${portsOf(traffic)}, ${towards} ${hostBlock(peer.ip)}`,
  );
}

/** Splits the port range where the deciding ACL entry may change, and returns the first port of each part. */
function rangeStarts(
  { fromPort, toPort }: Traffic,
  entries: readonly { fromPort: number; toPort: number }[],
): number[] {
  const starts = [fromPort, ...entries.flatMap((one) => [one.fromPort, one.toPort + 1])];
  return starts.filter((port) => fromPort <= port && port <= toPort).sort((a, b) => a - b);
}

function shown(traffic: Traffic): string {
  return `${traffic.protocol} ${portsOf(traffic)}`;
}

function portsOf({ fromPort, toPort }: Traffic): string {
  return fromPort === toPort ? String(fromPort) : `${fromPort} to ${toPort}`;
}

function portFits({ fromPort, toPort }: { fromPort: number; toPort: number }, port: number): boolean {
  return (fromPort === -1 && toPort === -1) || (fromPort <= port && port <= toPort);
}
