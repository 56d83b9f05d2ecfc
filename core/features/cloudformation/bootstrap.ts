/**
 * Implements `baton cloudformation --install`: the parts of a template with which the instances install Baton, get the
 * cluster key and the configuration, and form the cluster on their own.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { lacksIds } from "../../aws/own_interfaces.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { WorkError } from "../../cli/command.ts";
import { findRelativeFile } from "../../cli/config_file.ts";
import { secretOptions } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { editedText, valuesIn } from "../../config/edited_text.ts";
import { secretsOf } from "../../config/receiver.ts";
import type { Layout } from "./layout.ts";
import { servicesOn, type System, SYSTEMS } from "./systems.ts";
import { ref, type Section, sub, type Value } from "./yaml.ts";

/** The things that the instances install. */
export interface Bootstrap {
  /** The URL of the executable, and its SHA-256 in hex. */
  url: string;
  sha256: string;
  /** The text of `cluster.yaml`. */
  file: string;
}

/** A placeholder that makes the witness prefix unique to a stack. The ID of the servers' security group replaces it. */
export const STACK_PLACEHOLDER = "sg-ofstack";

/** Returns the bucket and the key of an `s3://` address; undefined for any other. */
export function objectOf(url: string): { bucket: string; key: string } | undefined {
  const [, bucket, key] = /^s3:\/\/([^/]+)\/(.+)$/.exec(url) ?? [];
  return bucket && key ? { bucket, key } : undefined;
}

/**
 * Adds a stack-specific prefix to a witness in S3 or DynamoDB. Each stack generates a new cluster key, so without the
 * prefix it would treat the records of an earlier attempt as those of another cluster, and never fail over.
 */
export function withStackPrefix(text: string, { witness }: ClusterConfig): string {
  if (witness?.type !== "s3" && witness?.type !== "dynamodb") return text;
  const values = valuesIn(text) as { quorum: Record<string, object> };
  const [{ prefix = "" } = {}] = [...witness.options.values()];
  const own = { ...values.quorum[witness.name], prefix: `${prefix}${STACK_PLACEHOLDER}/` };
  return editedText(text, { ...values, quorum: { ...values.quorum, [witness.name]: own } });
}

/** Returns the resources for the cluster key, and the policy that allows reading the key and the executable. */
export function keySection({ url }: Bootstrap): Section {
  const object = objectOf(url);
  const allow = (action: string, Resource: Value): Value => ({ Effect: "Allow", Action: [action], Resource });
  const Statement = [
    allow("secretsmanager:GetSecretValue", ref("ClusterKey")),
    ...object ? [allow("s3:GetObject", sub(`arn:\${AWS::Partition}:s3:::${object.bucket}/${object.key}`))] : [],
  ];
  return {
    comment: "The cluster key. Secrets Manager generates it, and the servers' role may read it",
    entries: {
      ClusterKey: {
        Type: "AWS::SecretsManager::Secret",
        Properties: { GenerateSecretString: { PasswordLength: 64, ExcludePunctuation: true } },
      },
      KeyPolicy: {
        Type: "AWS::IAM::Policy",
        Properties: {
          PolicyName: "baton-key",
          Roles: [ref("ServerRole")],
          PolicyDocument: { Version: "2012-10-17", Statement },
        },
      },
    },
  };
}

/** Returns the stack parameter that lists the packages to install for the user's service. */
export function packagesParameter(system: System): Section["entries"] {
  const AllowedPattern = "^([A-Za-z0-9][A-Za-z0-9_.+-]* ?)*$";
  return { Packages: { Type: "String", Default: "", AllowedPattern, Description: SYSTEMS[system].packages } };
}

/** Returns a command that shows the cluster status from any machine, through Session Manager. */
export function statusCommand(instance: string, system: System): Value {
  // The Session Manager agent started before Baton was added to PATH.
  const baton = system === "windows" ? "C:\\Progra~1\\Baton\\baton.exe" : "sudo baton";
  return sub(
    `aws ssm start-session --target \${${instance}} --document-name AWS-StartInteractiveCommand ` +
      `--parameters 'command=${baton} status'`,
  );
}

/** Throws a {@linkcode WorkError} if the instances could not run this configuration without manual steps. */
export async function refuseUnbootable(config: ClusterConfig, layout: Layout, isNewNetwork: boolean): Promise<void> {
  const { groups, monitors, quorum, witness, fence, notify, keyFile, path } = config;
  const things = [...groups.flatMap(({ resources }) => resources), ...monitors, ...quorum, witness ?? [], fence ?? []]
    .flat();
  const all = things.flatMap(({ options }) => [...options.values()]);
  const ids = isNewNetwork ? /^(?:eni|i|vol|rs|vpc|rtb)-[0-9a-z]+$/ : /^(?:eni|i|rs)-[0-9a-z]+$/;
  const id = all.flatMap(Object.values).flat().find((one) =>
    ids.test(String(one)) && !lacksIds({ eni: one, vpc: one })
  );
  if (id !== undefined) {
    refuse(
      `the configuration refers to ${id}, which is not part of the new stack; remove this ID, and add the ` +
        "new one later with `baton apply`",
    );
  }
  const secret = [...secretOptions(config)].find((name) => all.some((options) => options[name] !== undefined));
  if (secret !== undefined) {
    refuse(
      `the option "${secret}" in cluster.yaml holds a secret, which would be exposed in the EC2 user data; ` +
        "remove the option, and add it later with `baton apply`",
    );
  }
  const unsafeReceiver = notify.find(({ to }) =>
    (to.kind === "webhook" && typeof to.url === "string") || secretsOf(to).some((source) => !("aws" in source))
  );
  if (unsafeReceiver !== undefined) {
    refuse(
      `the URL or secrets of notification receiver "${unsafeReceiver.name}" can't be put in EC2 user data; store them in ` +
        "Secrets Manager, and refer to them as aws:NAME in cluster.yaml",
    );
  }
  const extraFile = [join(dirname(path), "plugins")].find(existsSync) ?? await findRelativeFile(config) ??
    (dirname(keyFile) !== dirname(path) || basename(keyFile) !== "baton.key" ? keyFile : undefined);
  if (extraFile !== undefined) {
    refuse(`the configuration needs ${extraFile}, which would not be copied to the instances`);
  }
  const invalidService = config.servers.flatMap(({ name }) => servicesOn(config, name)).find((name) =>
    /[<>\p{C}]/u.test(name)
  );
  if (invalidService !== undefined) refuse(`${JSON.stringify(invalidService)} is not a valid service name`);
  if (layout.dataVolumes.length > 0) {
    refuse(
      "a mirror disk must be set up manually (install DRBD, run `baton mirror create`); use --instances " +
        "instead of --install",
    );
  }
  if (
    isNewNetwork && layout.allocations.length > 0 && layout.servers.some(({ secondaries }) => secondaries.length === 0)
  ) {
    refuse(
      "a server that does not hold the Elastic IP would have no Internet access for downloads. In the " +
        "aws-eip resource, set `privateIp` to a secondary private address of each server. The Elastic IP then " +
        "uses that address, and the template attaches a permanent public IP to each server's primary address",
    );
  }
}

/** Throws a {@linkcode WorkError} about `--install`. */
export function refuse(why: string): never {
  throw new WorkError(`--install: ${why}`, FAULT_CODES.output);
}
