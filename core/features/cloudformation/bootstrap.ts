/**
 * Lets the instances of a stack install Baton, get the key and the file, and form the cluster.
 *
 * @module
 */
import { basename, dirname } from "node:path";
import { gzipSync } from "node:zlib";
import { lacksIds } from "../../aws/own_interfaces.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { WorkError } from "../../cli/command.ts";
import { neighbourOf } from "../../cli/config_file.ts";
import { secretOptions } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { secretsOf } from "../../config/receiver.ts";
import type { Layout } from "./layout.ts";
import { ref, type Section, type Value } from "./yaml.ts";

/** The things that the instances install. */
export interface Bootstrap {
  /** The place of the executable, and its SHA-256 in hex. */
  url: string;
  sha256: string;
  /** The text of `cluster.yaml`. */
  file: string;
}

/** EC2 takes 16 KiB of user data, and the script needs its part. */
const MAX_FILE = 14_000;

/** The key of the cluster. */
export const KEY_SECTION: Section = {
  comment: "The key of the cluster. It is made in AWS, and only the servers read it",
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
        PolicyDocument: {
          Version: "2012-10-17",
          Statement: [
            { Effect: "Allow", Action: ["secretsmanager:GetSecretValue"], Resource: ref("ClusterKey") },
            // The servers have no SSH. This is the least that a shell of Session Manager needs.
            {
              Effect: "Allow",
              Action: [
                "ssm:UpdateInstanceInformation",
                ...["Create", "Open"].flatMap((verb) =>
                  ["Control", "Data"].map((one) => `ssmmessages:${verb}${one}Channel`)
                ),
              ],
              Resource: "*",
            },
          ],
        },
      },
    },
  },
};

/** The parameter with the packages of the service. */
export const PACKAGES: Section["entries"] = {
  Packages: {
    Type: "String",
    Default: "",
    AllowedPattern: "^([A-Za-z0-9][A-Za-z0-9_.+-]* ?)*$",
    Description: "Packages of the service for dnf, with blanks between them, such as nginx",
  },
};

/** Returns the script for the first boot of a server, as a text for `Fn::Sub`. */
export function userData(
  { url, sha256, file }: Bootstrap,
  server: { name: string; id: string },
  allocations: readonly string[],
): string {
  const packed = gzipSync(file).toString("base64");
  if (packed.length > MAX_FILE) refuse("the file is too large for the user data of an instance");
  const replacements = allocations.map((id, at) =>
    `sed -i 's/\\b${id}\\b/\${ElasticIp${at + 1}.AllocationId}/g' cluster.yaml\n`
  );
  return `#!/bin/sh
set -eu
PATH=$PATH:/opt/aws/bin
folder=$(mktemp -d -p /root)
cd "$folder"
# Without a signal, the stack fails at its time limit.
trap 'status=$?; rm -r "$folder"; cfn-signal -e $status --stack \${AWS::StackName} --region \${AWS::Region} --resource ${server.id}' EXIT
# At the first boot, the way out, the role or the package manager may not be ready yet.
again() { for attempt in $(seq 30); do "$@" && return; sleep 10; done; return 1; }
key() { aws secretsmanager get-secret-value --region \${AWS::Region} --secret-id '\${ClusterKey}' --query SecretString --output text >baton.key; }
again dnf install -y aws-cfn-bootstrap \${Packages}
again curl -fsSL -o baton '${url}'
echo '${sha256}  baton' | sha256sum -c
chmod 755 baton
again key
echo '${packed}' | base64 -d | gunzip >cluster.yaml
${replacements.join("")}./baton install --now --server ${server.name}
`;
}

/** Returns the command that shows the cluster from anywhere. */
export function statusCommand(instance: string): Value {
  return {
    "Fn::Sub": `aws ssm start-session --target \${${instance}} --document-name AWS-StartInteractiveCommand ` +
      "--parameters 'command=sudo baton status'",
  };
}

/** Throws a {@linkcode WorkError} if instances could not run the file by themselves. */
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
    refuse(`${id} would not exist in the stack; leave it out, and add what needs it with baton apply`);
  }
  const secret = [...secretOptions(config)].find((name) => all.some((options) => options[name] !== undefined));
  if (secret !== undefined) refuse(`${secret} is secret, and user data is not; add it later with baton apply`);
  const told = notify.find(({ to }) =>
    (to.kind === "webhook" && typeof to.url === "string") || secretsOf(to).some((source) => !("aws" in source))
  );
  if (told !== undefined) {
    refuse(`the receiver ${told.name} needs its URL and its secrets from Secrets Manager (aws:NAME)`);
  }
  const other = await neighbourOf(config) ??
    (dirname(keyFile) !== dirname(path) || basename(keyFile) !== "baton.key" ? keyFile : undefined);
  if (other !== undefined) refuse(`the instances would not have ${other}`);
  if (layout.dataVolumes.length > 0) refuse("a mirror disk needs DRBD and baton mirror create; use --instances alone");
  if (
    isNewNetwork && layout.allocations.length > 0 && layout.servers.some(({ secondaries }) => secondaries.length === 0)
  ) {
    refuse(
      "without the Elastic IP a server could download nothing; give aws-eip a second address of each as privateIp",
    );
  }
}

function refuse(why: string): never {
  throw new WorkError(`--install: ${why}`, FAULT_CODES.output);
}
