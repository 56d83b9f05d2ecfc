/**
 * `baton cloudformation`: prints a template with the network, the security groups and the role that a cluster.yaml
 * needs.
 *
 * @module
 */
import { type Command, UsageError } from "../../cli/command.ts";
import { openConfig } from "../../cli/config_file.ts";
import { CONFIG_HELP, type Options, readOptions } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { readConfigText } from "../../config/load.ts";
import { type Bootstrap, refuseUnbootable, withStackPrefix } from "./bootstrap.ts";
import { layoutOf } from "./layout.ts";
import { likelySystem, type System, SYSTEMS } from "./systems.ts";
import { networkTemplate } from "./template.ts";
import { witnessTemplate } from "./witness.ts";
import { type Template, templateData, templateText } from "./yaml.ts";

/** The default for `--tables`: the number of route tables in the example VPC of NEC's guide (docs/guide.md). */
const DEFAULT_TABLES = 3;
const MAX_TABLES = 50;

/** The command. */
export const cloudformation: Command = {
  help: `baton cloudformation [-c FILE] [--network new|existing] [--tables N]
                     [--instances] [--install URL --sha256 HEX] [--os SYSTEM]
                     [--json]
baton cloudformation [-c FILE] --witness [--json]

Prints a CloudFormation template for the AWS resources that cluster.yaml needs:
- VPC, subnets, gateways, NATs, and route tables with a route for each VIP;
- security groups with only the required rules;
- network interfaces (source/destination check off for a VIP), Elastic IPs;
- the VPC Route Server of a bgp resource, with its endpoints and peers;
- the bucket of an S3 witness, with a VPC endpoint;
- an IAM role with the policy that \`baton iam-policy\` prints.
If cluster.yaml contains AWS IDs, replace them with the outputs of the stack.

${CONFIG_HELP}
                     The template is derived from its IP addresses; its AWS IDs
                     may be placeholders
  --network HOW      new (default): create the whole network; existing: take the
                     VPC, subnets and route tables as stack parameters
  --tables N         with --network existing: number of route tables that get
                     the route for the virtual IP; default ${DEFAULT_TABLES}
  --instances        also create the EC2 instances, with shell access through
                     Session Manager
  --os SYSTEM        operating system of the instances: amazon-linux, debian or
                     windows; default: windows for an .exe or Windows paths,
                     debian for a mirror disk, otherwise amazon-linux
  --install URL      also have the instances download the Baton executable from
                     URL (s3:// or https://), get cluster.yaml and a new cluster
                     key, and form the cluster. The stack completes when your
                     service is online. List the packages that your service
                     needs in the stack parameter Packages
  --sha256 HEX       SHA-256 checksum of the executable for --install
  --witness          include only what an S3 witness needs, for existing
                     servers: bucket, VPC endpoint and IAM policy
  --json             print the template as JSON instead of YAML

Exit status: 0 success, 1 the configuration needs nothing in AWS, 2 usage error.`,
  options: {
    string: ["config", "network", "tables", "install", "sha256", "os"],
    boolean: ["instances", "witness"],
  },

  async run(argv) {
    const options = readOptions("cloudformation", argv, cloudformation.options);
    if (options.boolean("witness")) {
      const conflicting = ["network", "tables", "install", "sha256", "os"].find((name) =>
        options.string(name) !== undefined
      ) ??
        (options.boolean("instances") ? "instances" : undefined);
      if (conflicting !== undefined) {
        throw new UsageError(`--${conflicting} can't be used with --witness, which creates only the witness`);
      }
      printTemplate(options, witnessTemplate(await openConfig(options.string("config"))));
      return 0;
    }
    const network = options.string("network") ?? "new";
    if (network !== "new" && network !== "existing") {
      throw new UsageError(`--network ${network}: must be new or existing`);
    }
    const tables = Number(options.string("tables") ?? DEFAULT_TABLES);
    if (!Number.isInteger(tables) || tables < 1 || tables > MAX_TABLES) {
      throw new UsageError(`--tables ${options.string("tables")}: must be a number from 1 to ${MAX_TABLES}`);
    }
    const given = await openConfig(options.string("config"));
    const bootstrap = await bootstrapOf(options, given);
    if (bootstrap) await refuseUnbootable(given, layoutOf(given), network === "new");
    const config = bootstrap ? await openConfig(given.path, undefined, { text: bootstrap.file }) : given;
    const instances = options.boolean("instances") || bootstrap !== undefined;
    const system = systemOf(options, config, instances);
    const wanted = { newNetwork: network === "new", instances, tables, system, ...bootstrap && { bootstrap } };
    printTemplate(options, networkTemplate(config, wanted));
    return 0;
  },
};

/**
 * Reads `--install` and `--sha256`. Their values end up in a script, so they must not contain characters that are
 * special to a shell or to CloudFormation.
 */
async function bootstrapOf(options: Options, config: ClusterConfig): Promise<Bootstrap | undefined> {
  const [url, sha256] = [options.string("install"), options.string("sha256")?.toLowerCase()];
  if (url === undefined && sha256 === undefined) return undefined;
  if (!/^(?:https:\/\/[\w.:/%+~=-]+|s3:\/\/[a-z0-9.-]+\/[\w./+=-]+)$/.test(url ?? "")) {
    throw new UsageError(
      "--install: specify the executable as s3://BUCKET/KEY, or as an https:// URL without a password or query string",
    );
  }
  if (!/^[0-9a-f]{64}$/.test(sha256 ?? "")) {
    throw new UsageError("--sha256: specify the SHA-256 checksum of the executable, as printed by sha256sum");
  }
  return { url: url!, sha256: sha256!, file: withStackPrefix(await readConfigText(config.path), config) };
}

function systemOf(options: Options, config: ClusterConfig, hasInstances: boolean): System {
  const [named, url] = [options.string("os"), options.string("install")];
  if (named !== undefined && !hasInstances) throw new UsageError("--os needs --instances or --install");
  if (named !== undefined && !Object.hasOwn(SYSTEMS, named)) {
    throw new UsageError(`--os ${named}: must be one of ${Object.keys(SYSTEMS).join(", ")}`);
  }
  const system = named as System | undefined ?? likelySystem(config, url);
  if (url !== undefined && /\.exe$/i.test(url) !== (system === "windows")) {
    throw new UsageError(
      `--install: the executable does not match the servers' operating system, ${system} (an .exe is for Windows ` +
        "only, and Windows requires one); specify another executable, or change --os",
    );
  }
  return system;
}

/** CloudFormation takes templates as YAML and as JSON. */
function printTemplate(options: Options, template: Template): void {
  printResult(options, templateData(template), () => templateText(template).trimEnd());
}
