/**
 * The preflight of `aws-secondary-ip`, which checks whether this server could take over the address, and the IAM
 * permissions that the type needs.
 *
 * @module
 */
import type { AwsSecondaryIpOptions } from "../lib/aws_options.ts";
import type { PreflightContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { errorFinding, type Finding, okFinding } from "../../core/plugin/finding.ts";
import { cidrContains } from "../../core/base/ip_address.ts";
import { ec2Arn, onAllResources, type Permission } from "../../core/plugin/permission.ts";
import { inspectEni, ownershipAndNicFinding, runCheck } from "../lib/aws_findings.ts";
import { isForeignEni } from "../lib/own_eni.ts";

/**
 * Used by both the resource and the monitor. The permission to move the address is not checked: EC2 has no dry run for
 * that, and a real assignment would take the address from the active server.
 */
export function secondaryIpPreflight(context: PreflightContext<AwsSecondaryIpOptions>): Promise<Finding[]> {
  const { name, options: { ip, eni: eniId }, signal } = context;
  return runCheck(name, async () => {
    const eni = await inspectEni(context, eniId);
    const findings = [await ownershipAndNicFinding(context, eni)];
    const cidrs = await (await context.ec2()).subnetCidrs(eni.subnetId, { signal });
    if (eni.privateIps[0] === ip || !cidrs.some((cidr) => cidrContains(cidr, ip))) {
      const isPrimary = eni.privateIps[0] === ip;
      return [
        ...findings,
        errorFinding(
          name,
          FAULT_CODES.address,
          isPrimary
            ? `${ip} is the primary address of ${eni.id}, and a primary address can't be moved`
            : `${ip} is outside ${eni.subnetId} (${cidrs.join(", ")}), the subnet of ${eni.id}`,
          "choose another address in the subnet that all servers share, or use the type aws-vip",
        ),
      ];
    }
    findings.push(okFinding(name, `${ip} is in ${eni.subnetId}, the subnet of ${eni.id}`));
    findings.push(await holderFinding(context, eni.vpcId));
    return findings;
  });
}

async function holderFinding(
  { name, options: { ip }, everywhere: all, signal, ...context }: PreflightContext<AwsSecondaryIpOptions>,
  vpcId: string,
): Promise<Finding> {
  const holder = await (await context.ec2()).interfaceWithAddress({ vpcId, ip }, { signal });
  if (holder === null) {
    return okFinding(
      name,
      `the secondary IP address ${ip} is free to use: no network interface (ENI) in the VPC has it`,
    );
  }
  if (!isForeignEni(holder.id, { everywhere: all })) return okFinding(name, `${ip} is assigned to ${holder.id}`);
  return errorFinding(
    name,
    FAULT_CODES.foreign,
    `${ip} is assigned to ${holder.id}, which does not belong to any server of this cluster`,
    "check whether another cluster or instance uses the address, and choose an unused address",
  );
}

/** The permissions for reading. */
export const SECONDARY_IP_READ_PERMISSIONS: readonly Permission[] = [
  onAllResources("ec2:DescribeNetworkInterfaces", "finding the ENI with the address"),
  onAllResources("ec2:DescribeSubnets", "reading the CIDR blocks of the subnet"),
];

/**
 * Returns the permissions for moving the address. An IPv6 address first has to be removed from its current ENI, with
 * other actions.
 */
export function secondaryIpWritePermissions({ ip, eni }: AwsSecondaryIpOptions): Permission[] {
  const resources = [ec2Arn(`network-interface/${eni}`)];
  const actions = ip.includes(":")
    ? ["ec2:AssignIpv6Addresses", "ec2:UnassignIpv6Addresses"]
    : ["ec2:AssignPrivateIpAddresses", "ec2:UnassignPrivateIpAddresses"];
  return actions.map((action) => ({ action, resources, purpose: "moving the secondary address" }));
}
