/**
 * Builds the least-privilege IAM policy for a `cluster.yaml`: only the actions that its plugins call, on the AWS
 * resources that it names.
 *
 * @module
 */
import { AUTO_ENI, AUTO_VPC } from "../../aws/own_interfaces.ts";
import { partitionOf } from "../../aws/region.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { secretsOf } from "../../config/receiver.ts";
import { onAllResources, type Permission, secretPermission } from "../../plugin/permission.ts";
import { isLoopback } from "../../base/ip_address.ts";
import { allPermissions } from "../preflight/plugins.ts";

/** The region and account for the ARNs. Missing values remain placeholders. */
export interface ArnScope {
  region?: string;
  /** The account id, twelve digits. */
  account?: string;
}

/** A statement of a policy. */
export interface PolicyStatement {
  Sid: string;
  Effect: "Allow";
  Action: string[];
  Resource: string | string[];
  Condition?: Permission["condition"];
}

/** A policy in the format of IAM. */
export interface PolicyDocument {
  Version: "2012-10-17";
  Statement: PolicyStatement[];
}

/** A policy, with the reason for each action. */
export interface ExplainedPolicy {
  document: PolicyDocument;
  /** One entry for each action, in the order of the document. */
  actions: { action: string; purposes: string[]; resourceLevel: boolean }[];
}

/** Returns the policy. It has no statements when the configuration uses no AWS types. */
export function iamPolicy(config: ClusterConfig, scope: ArnScope): ExplainedPolicy {
  const permissions = [
    ...allPermissions(config),
    ...clusterPermissions(config),
    ...notifyPermissions(config),
    ...kmsPermissions(config),
  ];
  const actions = new Map<
    string,
    { resources: Set<string>; purposes: Set<string>; condition: Permission["condition"] }
  >();
  for (const { action, resources, purpose, condition } of permissions) {
    // The same action with another condition is another permission.
    const key = `${action} ${JSON.stringify(condition ?? null)}`;
    const known = actions.get(key) ?? { resources: new Set(), purposes: new Set(), condition };
    for (const resource of resources) known.resources.add(fillArn(resource, scope));
    known.purposes.add(purpose);
    actions.set(key, known);
  }
  const byResources = new Map<string, { actions: string[]; resources: string[]; condition: Permission["condition"] }>();
  for (const [key, { resources, condition }] of [...actions].sort(([a], [b]) => a.localeCompare(b))) {
    // With `*` among them, the other resources are redundant.
    const list = resources.has("*") ? ["*"] : [...resources].sort();
    const together = `${list.join(" ")} ${JSON.stringify(condition ?? null)}`;
    const statement = byResources.get(together) ?? { actions: [], resources: list, condition };
    statement.actions.push(key.split(" ")[0]!);
    byResources.set(together, statement);
  }
  const statements = [...byResources.values()].map(({ actions, resources, condition }, index): PolicyStatement => ({
    Sid: `Baton${index + 1}`,
    Effect: "Allow",
    Action: actions,
    Resource: resources.length === 1 ? resources[0]! : resources,
    ...(condition === undefined ? {} : { Condition: fillCondition(condition, scope) }),
  }));
  return {
    document: { Version: "2012-10-17", Statement: statements },
    actions: statements.flatMap(({ Action, Resource }) =>
      Action.map((action) => ({
        action,
        purposes: [...new Set(permissions.filter((one) => one.action === action).map(({ purpose }) => purpose))],
        resourceLevel: Resource !== "*",
      }))
    ),
  };
}

/** Returns the permissions that preflights need besides those of the types; see `core/features/preflight/cloud.ts`. */
function clusterPermissions({ servers, ...config }: ClusterConfig): Permission[] {
  const uses = allPermissions({ servers, ...config }).some(({ action }) => action.startsWith("ec2:"));
  const spansMachines = servers.length > 1 &&
    servers.some(({ interconnect }) => interconnect.some(({ host }) => !isLoopback(host)));
  if (!uses || !spansMachines) return [];
  return [
    onAllResources("ec2:DescribeNetworkInterfaces", "preflight: finding the interface of each interconnect address"),
    onAllResources("ec2:DescribeSecurityGroups", "preflight: detecting blocked traffic between the servers"),
    onAllResources("ec2:DescribeNetworkAcls", "preflight: detecting blocked traffic between the servers"),
  ];
}

/**
 * Returns the permissions on KMS keys. S3, SNS and Secrets Manager use data keys, and EC2 creates a grant for a volume.
 */
function kmsPermissions({ aws: { kmsKeys: resources } }: ClusterConfig): Permission[] {
  if (resources === undefined) return [];
  const purpose = "using the KMS keys in aws.kmsKeys";
  const actions = ["kms:Decrypt", "kms:GenerateDataKey*", "kms:ReEncrypt*", "kms:DescribeKey"];
  const condition = { Bool: { "kms:GrantIsForAWSResource": "true" } };
  return [
    ...actions.map((action) => ({ action, resources, purpose })),
    { action: "kms:CreateGrant", resources, purpose, condition },
  ];
}

/** Returns the permissions that receivers of notifications need. */
function notifyPermissions({ notify }: ClusterConfig): Permission[] {
  return notify.flatMap(({ name, to }) => {
    const secrets = secretsOf(to).flatMap((source) => "aws" in source ? [source.aws] : []).map((id) =>
      secretPermission(id, `reading a secret of the notification receiver ${name}`)
    );
    return to.kind === "sns"
      ? [{ action: "sns:Publish", resources: [to.topic], purpose: `sending notifications to ${name}` }]
      : secrets;
  });
}

function fillCondition(condition: NonNullable<Permission["condition"]>, scope: ArnScope) {
  return Object.fromEntries(
    Object.entries(condition).map(([operator, keys]) => [
      operator,
      Object.fromEntries(Object.entries(keys).map(([key, value]) => [key, fillArn(value, scope)])),
    ]),
  );
}

/**
 * Fills in the placeholders of an ARN. An unknown value becomes a placeholder that IAM rejects, so that an incomplete
 * policy can't be used.
 */
function fillArn(arn: string, { region, account }: ArnScope): string {
  return arn
    // IAM has a policy variable for the calling instance's VPC, but none for its network interfaces.
    .replace(`/${AUTO_VPC}`, () => "/${aws:Ec2InstanceSourceVpc}")
    .replace(new RegExp(`/${AUTO_ENI}$`), "/*")
    .replaceAll("{partition}", partitionOf(region ?? ""))
    .replaceAll("{region}", region ?? "REGION")
    .replaceAll("{account}", account ?? "ACCOUNT");
}
