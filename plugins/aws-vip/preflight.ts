/**
 * The preflight of `aws-vip`, which checks whether this server could take over the virtual IP (VIP), and the IAM
 * permissions that the type needs. Covers the prerequisites in chapters 3, 4 and 7 of EXPRESSCLUSTER's AWS guide.
 *
 * @module
 */
import type { AwsVipOptions } from "../lib/aws_options.ts";
import type { InspectedInterface, InspectedTable } from "../../core/aws/inspection.ts";
import { isUnanswered } from "../../core/plugin/cloud_address.ts";
import type { PreflightContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { errorFinding, type Finding, okFinding, warningFinding } from "../../core/plugin/finding.ts";
import { cidrContains, hostBlock } from "../../core/base/ip_address.ts";
import { ec2Arn, onAllResources, type Permission } from "../../core/plugin/permission.ts";
import {
  defaultRouteFinding,
  dryRunFinding,
  inspectEni,
  ownershipAndNicFinding,
  replyFindings,
  runCheck,
} from "../lib/aws_findings.ts";
import { together } from "../../core/base/deadline.ts";
import { isForeignEni } from "../lib/own_eni.ts";
import { hasRoute, stepOf, type TableStep } from "./plan.ts";
import { noTableFault, readVipTables, tableSets, targetOf, type VipTable } from "./tables.ts";
import { rememberRoutes } from "./lost_routes.ts";

/** The maximum number of tables to test with a dry run. A policy that lists tables individually is rarely longer. */
const MAX_DRY_RUNS = 20;

/** `changes` is true for the resource, which needs the permission to change routes, and false for a monitor. */
export async function vipPreflight(
  context: PreflightContext<AwsVipOptions>,
  changes: boolean,
): Promise<Finding[]> {
  const [cidrs, cloudFindings, nicFindings] = await Promise.all([
    runCheck(context.name, () => checkCidrs(context)),
    runCheck(context.name, () => checkCloud(context, changes)),
    runCheck(context.name, () => checkNics(context)),
  ]);
  return [...cidrs, ...cloudFindings, ...nicFindings];
}

async function checkCidrs({ name, options: { ip, vpc }, signal, ...context }: PreflightContext<AwsVipOptions>) {
  const cidrs = await (await context.ec2()).vpcCidrs(vpc, { signal });
  const block = cidrs.find((cidr) => cidrContains(cidr, ip));
  return block === undefined
    ? [okFinding(name, `the VIP ${ip} is outside the address range of ${vpc} (${cidrs.join(", ")}), as required`)]
    : [errorFinding(
      name,
      FAULT_CODES.address,
      `the VIP ${ip} is inside ${block}, a CIDR block of ${vpc}`,
      `choose an address outside ${cidrs.join(", ")}`,
    )];
}

/**
 * Checks that the VIP is not in the operating system's own network configuration, which would put it on every server at
 * once.
 */
async function checkNics({ name, options: { ip }, signal, os }: PreflightContext<AwsVipOptions>): Promise<Finding[]> {
  const host = ip.includes(":") ? 128 : 32;
  for (const nic of await os.nics(signal)) {
    const found = nic.addresses.find((address) => address.ip === ip && address.prefix !== host);
    if (found === undefined) continue;
    return [errorFinding(
      name,
      FAULT_CODES.nicAddress,
      `the VIP ${ip} is already configured on ${nic.name} outside Baton, with the prefix length /${found.prefix}`,
      `remove ${ip} from the network configuration of this server; Baton adds the address on the active server`,
    )];
  }
  return [];
}

async function checkCloud(context: PreflightContext<AwsVipOptions>, changes: boolean): Promise<Finding[]> {
  const { name, options, signal } = context;
  const inspection = await context.inspect();
  const [eni, tables] = await together([
    inspectEni(context, options.eni),
    inspection.tables(options.vpc, { signal }),
  ]);
  rememberRoutes(context, tables);
  const findings = [await ownershipAndNicFinding(context, eni), sourceDestFinding(context, eni)];
  if (eni.vpcId !== options.vpc) {
    findings.push(errorFinding(
      name,
      FAULT_CODES.requestFailed,
      `${eni.id} is in ${eni.vpcId}, not in ${options.vpc}`,
      `correct the option vpc, or the option eni for ${context.server}`,
    ));
  }
  findings.push(...await replyFindings(context, eni));
  findings.push(defaultRouteFinding(name, tables, eni), ...routeFindings(context, eni, tables));
  if (options.assumeRole !== undefined) findings.push(...await runCheck(name, () => roleFindings(context, changes)));
  if (changes) findings.push(...await permissionFindings(context, tables));
  if (changes && eni.sourceDestCheck && options.sourceDestCheck === "disable") {
    findings.push(await dryRunFinding(context, { action: "ModifyNetworkInterfaceAttribute", eniId: eni.id }));
  }
  return findings;
}

function sourceDestFinding({ name, options }: PreflightContext<AwsVipOptions>, eni: InspectedInterface): Finding {
  if (!eni.sourceDestCheck) return okFinding(name, `the source/destination check of ${eni.id} is off`);
  if (options.sourceDestCheck === "disable") {
    return okFinding(
      name,
      `the source/destination check of ${eni.id} is on; Baton will turn it off when it moves the VIP to this server`,
    );
  }
  return errorFinding(
    name,
    FAULT_CODES.sourceDestCheck,
    `the source/destination check of ${eni.id} is on, so EC2 drops packets for ${options.ip}`,
    `turn the check off: aws ec2 modify-network-interface-attribute --network-interface-id ${eni.id} ` +
      "--no-source-dest-check, or set sourceDestCheck: disable so that Baton turns it off",
  );
}

function routeFindings(
  context: PreflightContext<AwsVipOptions>,
  eni: InspectedInterface,
  tables: readonly InspectedTable[],
): Finding[] {
  const { name, options } = context;
  const block = hostBlock(options.ip);
  const rows = tables.flatMap((table) => {
    const route = table.routes.find(({ destination }) => destination === block);
    return route === undefined ? [] : [{ table, route }];
  });
  if (rows.length === 0 && options.createRoute !== true) {
    const { code, message, remedy } = noTableFault(options);
    return [errorFinding(name, code, message, remedy)];
  }
  const findings: Finding[] = [];
  for (const { table, route } of rows) {
    if (route.state === "active" && isForeignEni(route.target, context)) {
      findings.push(errorFinding(
        name,
        FAULT_CODES.foreign,
        `${table.id} routes ${block} to ${route.target || "an unknown target"}, which does not belong to any server ` +
          "of this cluster",
        "check whether another cluster uses the same VIP; if not, point the route to the ENI of one of the servers",
      ));
    } else if (route.state === "blackhole") {
      findings.push(warningFinding(
        name,
        FAULT_CODES.routeRow,
        `the route for ${block} in ${table.id} is a blackhole: ${route.target || "its target"} no longer exists, or ` +
          "its instance is stopped",
        "no action is needed if the route's target is a server that is down on purpose; the next start of the " +
          "group points the route to the active server",
      ));
    } else findings.push(okFinding(name, `${table.id} routes ${block} to ${route.target}`));
  }
  const hasOwnTable = tables.some(({ subnetIds }) => subnetIds.includes(eni.subnetId));
  for (const table of tables) {
    if (hasRoute(table, options.ip)) continue;
    const step = stepOf(options, table, options.tables);
    if (step === "create") {
      findings.push(
        okFinding(
          name,
          `${table.id} has no route for ${block}; Baton will add the route when it moves the VIP to this server`,
        ),
      );
    } else if (step === "refused" && options.createRoute === true) findings.push(gatewayFinding(name, table, block));
    // The activation won't add the route to this table, so warn if clients may need it.
    else if (step === "refused" || mayServeClients(options, table, hasOwnTable)) {
      findings.push(warningFinding(
        name,
        FAULT_CODES.routeRow,
        `${table.id} has no route for ${block}: clients in ${table.subnetIds.join(", ") || "its subnets"} can't ` +
          "reach the VIP",
        `add the route ${block} -> ${options.eni} to ${table.id} if its subnets contain clients`,
      ));
    }
  }
  return findings;
}

/**
 * Returns true if the configuration lists no tables and subnets use this table. `hasOwnTable`: this server's subnet is
 * explicitly associated with a table, and so does not use the main one.
 */
function mayServeClients(
  { tables }: AwsVipOptions,
  { subnetIds, main, gatewayIds }: InspectedTable,
  hasOwnTable: boolean,
) {
  return tables === undefined && gatewayIds.length === 0 && (subnetIds.length > 0 || (main && !hasOwnTable));
}

function gatewayFinding(name: string, { id, gatewayIds }: InspectedTable, block: string): Finding {
  return errorFinding(
    name,
    FAULT_CODES.requestFailed,
    `${id} is a gateway route table (of ${gatewayIds.join(", ")}), in which EC2 does not allow a route for ${block}`,
    `remove ${id} from the option \`tables\`; traffic from a gateway reaches the VIP through the subnets' ` +
      "route tables",
  );
}

/**
 * Checks the tables of other accounts: whether their roles can be assumed, can read the tables, and (with `changes`)
 * may change them.
 */
async function roleFindings(context: PreflightContext<AwsVipOptions>, changes: boolean): Promise<Finding[]> {
  const { name, options } = context;
  const tables = await readVipTables(await context.ec2(), options, context);
  rememberRoutes(context, tables);
  const block = hostBlock(options.ip);
  const found = await Promise.all(
    tableSets(options).map(async ({ role }) => {
      if (role === undefined) return [];
      const accessible = tables.filter((table) => table.role === role);
      const routed = accessible.filter(({ routes }) => routes.some(({ destination }) => destination === block));
      if (routed.length > 0 || (accessible.length > 0 && options.createRoute === true)) {
        const accessFinding = okFinding(name, `${role} has access to ${accessible.map(({ id }) => id).join(", ")}`);
        return changes ? [accessFinding, ...await rolePermissionFindings(context, role, accessible)] : [accessFinding];
      }
      return [errorFinding(
        name,
        FAULT_CODES.requestFailed,
        `there is no route for ${block} in the route tables accessible to the role ${role}`,
        `add the route ${block} -> ${options.eni} to those tables, or set \`createRoute: true\``,
      )];
    }),
  );
  return found.flat();
}

/** Checks the permissions of a role for its tables. Each finding names the role, because it has a policy of its own. */
async function rolePermissionFindings(
  context: PreflightContext<AwsVipOptions>,
  role: string,
  tables: readonly VipTable[],
): Promise<Finding[]> {
  const planned = tables.map((table) => ({
    id: table.id,
    step: stepOf(context.options, table, [table.id]),
    eniId: targetOf(table, context.options.ip),
  }));
  const found = await dryRunFindings(context, planned, { roleArn: role });
  return found.map((finding) => ({ ...finding, message: `${role}: ${finding.message}` }));
}

/** Checks the permissions of this server for the tables of its own account. */
function permissionFindings(
  context: PreflightContext<AwsVipOptions>,
  tables: readonly InspectedTable[],
): Promise<Finding[]> {
  const { options } = context;
  return dryRunFindings(
    context,
    tables.map((table) => {
      const target = table.routes.find(({ destination }) => destination === hostBlock(options.ip))?.target;
      return {
        id: table.id,
        step: stepOf(options, table, options.tables),
        eniId: target?.startsWith("eni-") ? target : undefined,
      };
    }),
  );
}

/**
 * Tests the route changes with dry runs. Each route keeps its target, so nothing changes even if the endpoint ignores
 * DryRun.
 */
async function dryRunFindings(
  context: PreflightContext<AwsVipOptions>,
  tables: readonly { id: string; step: TableStep; eniId: string | undefined }[],
  by: { roleArn?: string } = {},
): Promise<Finding[]> {
  const { ip, eni } = context.options;
  const found: Finding[] = [];
  const changed = tables.filter(({ step }) => step === "replace" || step === "create");
  for (const { id: tableId, step, eniId = eni } of changed.slice(0, MAX_DRY_RUNS)) {
    const action = step === "create" ? "CreateRoute" : "ReplaceRoute";
    const finding = await dryRunFinding(context, { action, tableId, destination: hostBlock(ip), eniId, ...by });
    if (!found.some(({ message }) => message === finding.message)) found.push(finding);
    // The other tables would only add to the load of an API that has trouble.
    if (isUnanswered(finding.symptom)) break;
  }
  return found;
}

/** The permissions for reading. */
export const VIP_READ_PERMISSIONS: readonly Permission[] = [
  onAllResources("ec2:DescribeVpcs", "reading the CIDR blocks of the VPC"),
  onAllResources("ec2:DescribeRouteTables", "reading the routes of the VIP"),
  onAllResources("ec2:DescribeNetworkInterfaces", "reading the ENI"),
];

/** Returns the permissions for moving the VIP. */
export function vipWritePermissions(
  { vpc, tables, assumeRole, createRoute, sourceDestCheck, eni }: AwsVipOptions,
): Permission[] {
  const resources = (tables ?? ["*"]).map((id) => ec2Arn(`route-table/${id}`));
  const roles = (assumeRole ?? []).map((text) => text.split(/ +/)[0] ?? "");
  // Without a list of tables, all tables of the VPC and no others.
  const only = tables === undefined ? { condition: { ArnEquals: { "ec2:Vpc": ec2Arn(`vpc/${vpc}`) } } } : {};
  return [
    { action: "ec2:ReplaceRoute", resources, purpose: "moving the VIP", ...only },
    ...(createRoute === true
      ? [{ action: "ec2:CreateRoute", resources, purpose: "creating the route of the VIP", ...only }]
      : []),
    ...(sourceDestCheck === "disable"
      ? [{
        action: "ec2:ModifyNetworkInterfaceAttribute",
        resources: [ec2Arn(`network-interface/${eni}`)],
        purpose: "switching the source/destination check off",
      }]
      : []),
    ...(roles.length > 0
      ? [{ action: "sts:AssumeRole", resources: roles, purpose: "accessing route tables in other accounts" }]
      : []),
  ];
}
