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
import { type Bootstrap, refuseUnbootable, withOwnPrefix } from "./bootstrap.ts";
import { layoutOf } from "./layout.ts";
import { likelySystem, type System, SYSTEMS } from "./systems.ts";
import { networkTemplate } from "./template.ts";
import { witnessTemplate } from "./witness.ts";
import { type Template, templateData, templateText } from "./yaml.ts";

/** The number of route tables in the guide's VPC. */
const TABLES = 3;
const MAX_TABLES = 50;

/** The command. */
export const cloudformation: Command = {
  help: `baton cloudformation [-c FILE] [--network new|existing] [--tables N]
                     [--instances] [--install URL --sha256 HEX] [--os SYSTEM]
                     [--json]
baton cloudformation [-c FILE] --witness [--json]

Prints a CloudFormation template with:
- VPC, subnets, gateways, NATs, and route tables with a route for each VIP;
- security groups with only the rules that are needed;
- network interfaces (for a VIP without source/destination check), Elastic IPs;
- the VPC Route Server of a bgp resource, with its endpoints and peers;
- the bucket of an S3 witness, with an endpoint in the VPC;
- a role with the policy of \`baton iam-policy\`.
If the file has ids, the outputs of the stack are those to write there.

${CONFIG_HELP}
                     Only its addresses count; its ids may still be invented
  --network HOW      new (default): create everything; existing: take VPC,
                     subnets and route tables as parameters
  --tables N         with --network existing: number of route tables that get
                     the route; default ${TABLES}
  --instances        create the servers too, with shells by Session Manager
  --os SYSTEM        of these servers: amazon-linux, debian or windows; default:
                     windows for an .exe or paths of Windows, debian for a
                     mirror disk, else amazon-linux
  --install URL      also let them download this executable (s3:// or https://),
                     get a new key and the file, and form the cluster. The stack
                     succeeds when the service is served. The parameter Packages
                     names what the service needs
  --sha256 HEX       the checksum of that executable
  --witness          only what an S3 witness needs, for servers that exist:
                     bucket, endpoint and policy
  --json             print the template as JSON; CloudFormation takes both

Exit status: 0 success, 1 the file needs nothing in AWS, 2 usage error.`,
  options: {
    string: ["config", "network", "tables", "install", "sha256", "os"],
    boolean: ["instances", "witness"],
  },

  async run(argv) {
    const options = readOptions("cloudformation", argv, cloudformation.options);
    if (options.boolean("witness")) {
      const odd = ["network", "tables", "install", "sha256", "os"].find((name) => options.string(name) !== undefined) ??
        (options.boolean("instances") ? "instances" : undefined);
      if (odd !== undefined) {
        throw new UsageError(`--${odd} can't be used with --witness, which creates only the witness`);
      }
      printTemplate(options, witnessTemplate(await openConfig(options.string("config"))));
      return 0;
    }
    const network = options.string("network") ?? "new";
    if (network !== "new" && network !== "existing") {
      throw new UsageError(`--network ${network}: give new or existing`);
    }
    const tables = Number(options.string("tables") ?? TABLES);
    if (!Number.isInteger(tables) || tables < 1 || tables > MAX_TABLES) {
      throw new UsageError(`--tables ${options.string("tables")}: give a number from 1 to ${MAX_TABLES}`);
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

/** The values go into a script, so they must mean nothing to a shell or to CloudFormation. */
async function bootstrapOf(options: Options, config: ClusterConfig): Promise<Bootstrap | undefined> {
  const [url, sha256] = [options.string("install"), options.string("sha256")?.toLowerCase()];
  if (url === undefined && sha256 === undefined) return undefined;
  if (!/^(?:https:\/\/[\w.:/%+~=-]+|s3:\/\/[a-z0-9.-]+\/[\w./+=-]+)$/.test(url ?? "")) {
    throw new UsageError(
      "--install: give the executable as s3://BUCKET/KEY, or https:// without a password or a query",
    );
  }
  if (!/^[0-9a-f]{64}$/.test(sha256 ?? "")) {
    throw new UsageError("--sha256: give what sha256sum prints for the executable");
  }
  return { url: url!, sha256: sha256!, file: withOwnPrefix(await readConfigText(config.path), config) };
}

function systemOf(options: Options, config: ClusterConfig, hasInstances: boolean): System {
  const [named, url] = [options.string("os"), options.string("install")];
  if (named !== undefined && !hasInstances) throw new UsageError("--os needs --instances or --install");
  if (named !== undefined && !Object.hasOwn(SYSTEMS, named)) {
    throw new UsageError(`--os ${named}: give one of ${Object.keys(SYSTEMS).join(", ")}`);
  }
  const system = named as System | undefined ?? likelySystem(config, url);
  if (url !== undefined && /\.exe$/i.test(url) !== (system === "windows")) {
    throw new UsageError(`--install: the servers run ${system}, and only Windows takes an .exe; give another, or --os`);
  }
  return system;
}

/** CloudFormation takes templates as YAML and as JSON. */
function printTemplate(options: Options, template: Template): void {
  printResult(options, templateData(template), () => templateText(template).trimEnd());
}
