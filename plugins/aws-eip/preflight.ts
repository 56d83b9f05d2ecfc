/**
 * The preflight of `aws-eip`, which checks whether this server could take over the Elastic IP, and the IAM permissions
 * that the type needs. Covers the prerequisites in chapters 5 and 7 of EXPRESSCLUSTER's AWS guide.
 *
 * @module
 */
import type { AwsEipOptions } from "../lib/aws_options.ts";
import type { ElasticIp } from "../../core/aws/ec2.ts";
import type { InspectedInterface } from "../../core/aws/inspection.ts";
import type { PreflightContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { canonicalIp, cidrContains } from "../../core/base/ip_address.ts";
import { errorFinding, type Finding, okFinding } from "../../core/plugin/finding.ts";
import { ec2Arn, onAllResources, type Permission } from "../../core/plugin/permission.ts";
import {
  defaultRouteFinding,
  dryRunFinding,
  inspectEni,
  ownershipFinding,
  runCheck,
  tableOf,
} from "../lib/aws_findings.ts";
import { isForeignEni } from "../lib/own_eni.ts";
import { targetOf } from "./plan.ts";

/** The private addresses of RFC 1918, and the shared ones of RFC 6598, which a VPC may have too. */
const PRIVATE_BLOCKS = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10"];

/** `changes` is true for the resource, which needs the permission to move the address, and false for a monitor. */
export async function eipPreflight(
  context: PreflightContext<AwsEipOptions>,
  changes: boolean,
): Promise<Finding[]> {
  const { name, options, signal } = context;
  const [addresses, interfaces] = await Promise.all([
    runCheck(name, async () => {
      const eip = await (await context.ec2()).elasticIp(options.allocation, { signal });
      const findings = [holderFinding(context, eip)];
      if (changes && eip.associationId !== undefined) {
        const { associationId } = eip;
        findings.push(await dryRunFinding(context, { action: "DisassociateAddress", associationId }));
      }
      return findings;
    }),
    runCheck(name, async () => {
      const eni = await inspectEni(context, options.eni);
      const tables = await (await context.inspect()).tables(eni.vpcId, { signal });
      const defaultRoute = tableOf(tables, eni.subnetId)?.routes.find(({ destination }) => destination === "0.0.0.0/0");
      const findings = [
        await ownershipFinding(context, eni),
        defaultRouteFinding(name, tables, eni),
        ...privateIpFindings(context, eni),
      ];
      if (defaultRoute?.target.startsWith("igw-")) findings.push(await publicFinding(context, eni));
      return findings;
    }),
  ]);
  const found = [...addresses, ...interfaces];
  // An ID that does not exist has already been reported, more clearly than a dry run with both IDs would.
  if (!changes || found.some(({ code, status }) => status === "error" && code === FAULT_CODES.requestFailed)) {
    return found;
  }
  const target = targetOf(options);
  // If an earlier resource of the group assigns the private address, EC2 does not know it on this interface yet.
  const { privateIp: _, ...interfaceOnly } = target;
  const tried = isAssignedByGroup(context) ? interfaceOnly : target;
  return [...found, await dryRunFinding(context, { action: "AssociateAddress", ...tried })];
}

/** Checks that the interface has the target private address, and that no other Elastic IP is associated with it. */
function privateIpFindings(context: PreflightContext<AwsEipOptions>, eni: InspectedInterface): Finding[] {
  const { name, options: { allocation, privateIp }, server } = context;
  const targetIp = privateIp ?? eni.privateIps[0];
  if (privateIp !== undefined && !eni.privateIps.includes(privateIp)) {
    if (isAssignedByGroup(context)) {
      return [
        okFinding(
          name,
          `the private address ${privateIp} is not on ${eni.id} yet, which is expected: an aws-secondary-ip resource ` +
            "will assign the address before Baton associates the Elastic IP",
        ),
      ];
    }
    return [errorFinding(
      name,
      FAULT_CODES.requestFailed,
      `privateIp ${privateIp} is not an address of ${eni.id}, which has ${eni.privateIps.join(", ")}; EC2 will ` +
        "reject the association",
      `correct privateIp for ${server}, or add an aws-secondary-ip resource for that address before this resource in ` +
        "the group",
    )];
  }
  const own = eni.associations.find((one) =>
    one.privateIp === targetIp && one.allocationId !== undefined && one.allocationId !== allocation
  );
  if (own === undefined) return [];
  return [errorFinding(
    name,
    FAULT_CODES.wayOut,
    `this server will lose its own Elastic IP ${own.publicIp} (${own.allocationId}) when the group starts here, ` +
      `and Baton will not restore it. The private address ${targetIp} on ${eni.id} can have only one Elastic IP, ` +
      `and the group's Elastic IP (${allocation}) will take that place`,
    "associate one of the two Elastic IPs with another private address (option `privateIp`), or give this server a " +
      "public address that is not an Elastic IP",
  )];
}

/** Returns true when a resource that is activated before this one adds the private address to the interface. */
function isAssignedByGroup({ options: { privateIp }, below = [] }: PreflightContext<AwsEipOptions>): boolean {
  return privateIp !== undefined &&
    below.some(({ type, options }) => type === "aws-secondary-ip" && options.ip === privateIp);
}

function holderFinding({ name, options, everywhere }: PreflightContext<AwsEipOptions>, eip: ElasticIp): Finding {
  if (eip.eniId === undefined) {
    return okFinding(
      name,
      `${options.allocation} (${eip.publicIp}) is free to use: it is not associated with any network interface`,
    );
  }
  if (!isForeignEni(eip.eniId, { everywhere })) {
    return okFinding(name, `${options.allocation} (${eip.publicIp}) is associated with ${eip.eniId}`);
  }
  return errorFinding(
    name,
    FAULT_CODES.foreign,
    `${options.allocation} (${eip.publicIp}) is associated with ${eip.eniId}, which does not belong to any server of ` +
      "this cluster",
    `find out what uses ${options.allocation}: another cluster (each group needs its own Elastic IP), or a NAT ` +
      "gateway or load balancer (these never release the address)",
  );
}

/**
 * Behind an internet gateway, traffic needs a public address. While another server has the Elastic IP, this server
 * needs another public address or a VPC endpoint, or it can't reach EC2 to take over the Elastic IP.
 */
async function publicFinding(context: PreflightContext<AwsEipOptions>, eni: InspectedInterface): Promise<Finding> {
  const { name, options } = context;
  if (eni.allocationId === options.allocation) {
    return okFinding(
      name,
      `${eni.id} reaches the EC2 API through the Elastic IP. A standby has to reach the API without that address, ` +
        "so repeat this check while this server is a standby",
    );
  }
  if (eni.publicIp !== undefined) {
    return okFinding(name, `${eni.id} reaches the EC2 API through its own public address ${eni.publicIp}`);
  }
  const inside = await privateEndpoint(context);
  if (inside !== undefined) return okFinding(name, `${eni.id} reaches the EC2 API through the VPC endpoint ${inside}`);
  return errorFinding(
    name,
    FAULT_CODES.wayOut,
    `${eni.id} uses an internet gateway but has no public address of its own, so this server can't reach the EC2 API ` +
      `while another server has the Elastic IP ${options.allocation}`,
    "give the instance a public address, route its subnet through a NAT, or add an EC2 endpoint to the VPC",
  );
}

/**
 * Returns the private address to which EC2's host name resolves, as with an interface endpoint; otherwise undefined.
 */
async function privateEndpoint({ inspect, dns, signal }: PreflightContext<AwsEipOptions>): Promise<string | undefined> {
  const { host } = await (await inspect()).endpoint({ signal });
  const addresses = canonicalIp(host) ? [host] : await dns.resolve(host).catch(() => []);
  return addresses.find((ip) => PRIVATE_BLOCKS.some((block) => cidrContains(block, ip)));
}

/** The permissions for reading. */
export const EIP_READ_PERMISSIONS: readonly Permission[] = [
  onAllResources("ec2:DescribeAddresses", "reading the Elastic IP"),
  onAllResources("ec2:DescribeNetworkInterfaces", "reading the ENI"),
  onAllResources("ec2:DescribeRouteTables", "reading the default route of the subnet"),
];

/** Returns the permissions for moving the Elastic IP. Both actions need the address and the interface as resources. */
export function eipWritePermissions({ allocation, eni }: AwsEipOptions): Permission[] {
  const resources = [ec2Arn(`elastic-ip/${allocation}`), ec2Arn(`network-interface/${eni}`)];
  return [
    { action: "ec2:AssociateAddress", resources, purpose: "moving the Elastic IP" },
    { action: "ec2:DisassociateAddress", resources, purpose: "disassociating the Elastic IP when the group stops" },
  ];
}
