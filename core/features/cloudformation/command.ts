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
import { type Bootstrap, refuseUnbootable } from "./bootstrap.ts";
import { layoutOf } from "./layout.ts";
import { networkTemplate } from "./template.ts";
import { witnessTemplate } from "./witness.ts";
import { type Template, templateData, templateText } from "./yaml.ts";

/** The number of route tables in the guide's VPC. */
const TABLES = 3;
const MAX_TABLES = 50;

/** The command. */
export const cloudformation: Command = {
  help: `baton cloudformation [-c FILE] [--network new|existing] [--tables N]
                     [--instances] [--install URL --sha256 HEX] [--json]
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
  --instances        create the servers too
  --install URL      also let them (Amazon Linux) download this executable, get
                     a new key and the file, and form the cluster. The parameter
                     Packages names what the service needs
  --sha256 HEX       the checksum of that executable
  --witness          only what an S3 witness needs, for servers that exist:
                     bucket, endpoint and policy
  --json             print the template as JSON; CloudFormation takes both

Exit status: 0 success, 1 the file needs nothing in AWS, 2 usage error.`,
  options: {
    string: ["config", "network", "tables", "install", "sha256"],
    boolean: ["instances", "witness"],
  },

  async run(argv) {
    const options = readOptions("cloudformation", argv, cloudformation.options);
    if (options.boolean("witness")) {
      const odd = ["network", "tables", "install", "sha256"].find((name) => options.string(name) !== undefined) ??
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
    const config = await openConfig(options.string("config"));
    const bootstrap = await bootstrapOf(options, config.path);
    if (bootstrap) await refuseUnbootable(config, layoutOf(config), network === "new");
    const instances = options.boolean("instances") || bootstrap !== undefined;
    const wanted = { newNetwork: network === "new", instances, tables, ...bootstrap && { bootstrap } };
    printTemplate(options, networkTemplate(config, wanted));
    return 0;
  },
};

/** The values go into a script, so they must mean nothing to a shell or to CloudFormation. */
async function bootstrapOf(options: Options, path: string): Promise<Bootstrap | undefined> {
  const [url, sha256] = [options.string("install"), options.string("sha256")?.toLowerCase()];
  if (url === undefined && sha256 === undefined) return undefined;
  if (!/^https:\/\/[\w.:/%+~=-]+$/.test(url ?? "")) {
    throw new UsageError("--install: give the URL of the executable, with https and without a password or a query");
  }
  if (!/^[0-9a-f]{64}$/.test(sha256 ?? "")) {
    throw new UsageError("--sha256: give what sha256sum prints for the executable");
  }
  return { url: url!, sha256: sha256!, file: await Deno.readTextFile(path) };
}

/** CloudFormation takes templates as YAML and as JSON. */
function printTemplate(options: Options, template: Template): void {
  printResult(options, templateData(template), () => templateText(template).trimEnd());
}
