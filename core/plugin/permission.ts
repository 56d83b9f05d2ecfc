/**
 * The AWS permissions of a type. `baton iam-policy` builds the policy for a `cluster.yaml` from them.
 *
 * @module
 */

/** One AWS action that a type calls. */
export interface Permission {
  /** The IAM name of the action, such as `ec2:ReplaceRoute`. */
  action: string;
  /**
   * The ARNs of the AWS resources. The placeholders `{partition}`, `{region}` and `{account}` are replaced by the
   * cluster's values. Use `*` for actions without resource-level permissions, such as `ec2:Describe*`.
   */
  resources: readonly string[];
  /** IAM condition operators with their keys and values. The same placeholders apply as in `resources`. */
  condition?: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** Why the permission is needed, in two or three words. */
  purpose: string;
}

/** Returns the permission for an action that AWS allows only for all resources. */
export function onAllResources(action: string, purpose: string): Permission {
  return { action, resources: ["*"], purpose };
}

/** Returns the ARN of a resource of EC2, such as `route-table/*`. */
export function ec2Arn(thing: string): string {
  return `arn:{partition}:ec2:{region}:{account}:${thing}`;
}

/** Returns the permission to read a secret of Secrets Manager, by its name or ARN. */
export function secretPermission(id: string, purpose: string): Permission {
  // Secrets Manager adds six characters to a name, and takes an ARN with or without them.
  const resources = id.startsWith("arn:")
    ? [id, `${id}-??????`]
    : [`arn:{partition}:secretsmanager:{region}:{account}:secret:${id}-??????`];
  return { action: "secretsmanager:GetSecretValue", resources, purpose };
}
