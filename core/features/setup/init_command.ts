/**
 * `baton init`: writes a cluster.yaml for the resources of an AWS account.
 *
 * @module
 */
import { basename } from "node:path";
import { defined } from "../../base/defined.ts";
import { readAccount } from "../../aws/account.ts";
import { Ec2Sdk } from "../../aws/ec2_sdk.ts";
import { createImds } from "../../aws/imds_client.ts";
import { Fault } from "../../base/fault.ts";
import { type Command, printMessage, UsageError } from "../../cli/command.ts";
import { openConfig, warningLines } from "../../cli/config_file.ts";
import { usesAws } from "../preflight/plugins.ts";
import { fileText } from "./init/file_text.ts";
import { LinePrompter, OptionPrompter, type Prompter } from "./init/prompter.ts";
import { askPlan } from "./init/questions.ts";
import { askRecipeValues } from "./init/recipe_questions.ts";
import { fillRecipe, recipeNamed, RECIPES } from "./init/recipes.ts";
import { Survey } from "./init/survey.ts";
import type { InitPlan } from "./init/plan.ts";
import { refuseExisting, writeCluster, type Written } from "./init/write.ts";
import { type Options, readOptions } from "../../cli/options.ts";
import { printResult, printStep } from "../../cli/result.ts";
import { WaitReporter } from "../../cli/waiting.ts";
import { scriptData, stackCommands } from "./witness_stack.ts";
import { folded } from "../../base/style.ts";

/** Options that answer a question. */
const ANSWERS = [
  "topology",
  "name",
  "vpc",
  "servers",
  "timing",
  "interconnect",
  "quorum",
  "bucket",
  "group",
  "mirror",
  "ip",
  "final-action",
] as const;

/** The timeout for reading the account. */
const ACCOUNT_TIMEOUT_MS = 60_000;
/** The timeout of one call, long enough for a slow connection. */
const CALL_TIMEOUT_MS = 20_000;
/** The timeout for reading this machine's instance ID. */
const IMDS_TIMEOUT_MS = 3_000;

/** The command. */
export const init: Command = {
  help: `baton init [--topology vip|eip] [--out FILE] [--yes] [...] [--json]
baton init --recipe NAME [--servers a=IP,b=IP] [--ip ADDRESS] [...] [--json]

Generates a commented cluster.yaml and, in the same directory, the cluster key
baton.key. The command reads your AWS account (VPCs, subnets, route tables,
instances, Elastic IPs) without changing it, and prompts for the other values.
With --yes, or without a terminal, it does not prompt: it uses the options and
its defaults, and reports the first required option that is missing.

With --recipe, no AWS account is needed. A recipe is a complete configuration
for a common service; its opening comments explain how to prepare the servers.
A recipe accepts these options: --name, --servers, --ip, --quorum (also
etcd:URL), --bucket, --mirror (also a single device), and --topology (also
subnet, for servers in one subnet of a VPC; or lan, outside EC2).

  --recipe NAME           postgresql, patroni, mysql, redis, nginx, haproxy,
                          samba, container; for Windows: iis or sql-server
  --topology vip|eip      vip: a virtual IP for clients in the VPC; eip: an
                          Elastic IP for clients on the Internet
  --name NAME             name of the cluster
  --vpc VPC               VPC of the servers
  --servers A,B           instance names or IDs, the preferred server first;
                          NAME=i-... sets the server name for an instance
  --timing WORD           failure detection time: fast, standard or relaxed
  --interconnect IP,IP    addresses for heartbeats, in the order of the servers
  --quorum HOW            the additional quorum vote. s3: a witness, the default
                          for an even number of servers. Tie-breakers, which
                          can't rule out split brain: ping:IP,IP (NAT instances)
                          or tcp (port 443 of the regional EC2 endpoint).
                          none: no additional vote
  --bucket NAME           S3 bucket of the witness; default: a generated name.
                          init does not create the bucket, but prints the
                          commands that do
  --group NAME            name of the failover group
  --mirror VOLUME,VOLUME  one empty EBS volume per server, for data that a
                          mirror disk replicates; default: none
  --ip ADDRESS            the virtual IP, or the address or allocation ID of the
                          Elastic IP
  --final-action ACTION   what a server does when it can't reach the ping
                          targets outside its subnet; only with --quorum ping
  --region REGION         default: the AWS SDK's configured region; on EC2, the
                          region of this instance
  --out FILE              file to write; default: cluster.yaml
  --yes                   do not prompt
  --json                  print the result as JSON

Exit status: 0 success, 1 failure, 2 a value is missing or invalid.`,
  options: { string: [...ANSWERS, "recipe", "region", "out"], boolean: ["yes"] },

  async run(argv) {
    const options = readOptions("init", argv, init.options);
    const path = options.string("out") ?? "cluster.yaml";
    await refuseExisting(path);
    const recipe = options.string("recipe");
    if (recipe !== undefined) return await fromRecipe(recipe, path, options);
    const waiting = new WaitReporter(options.boolean("json"));
    const survey = await waiting.for("the inventory of your AWS account", () => surveyAccount(options));
    const plan = await withPrompter(options, (prompter, show) => askPlan(prompter, survey, show));
    const text = fileText(plan);
    const written = await writeCluster(path, text, openConfig);
    printNextSteps(options, written, text, plan);
    return 0;
  },
};

/** Gets answers from a person at a terminal, or else from the options. */
function withPrompter<Answers>(
  options: Options,
  ask: (prompter: Prompter, show: (text: string) => void) => Promise<Answers>,
): Promise<Answers> {
  const option = (name: string) => options.string(name);
  if (!Deno.stdin.isTerminal() || options.boolean("yes")) return ask(new OptionPrompter(option), () => {});
  const lines = new LinePrompter(option, Deno.stdin.readable);
  return ask(lines, printMessage).finally(() => lines.close());
}

async function fromRecipe(name: string, path: string, options: Options): Promise<number> {
  const recipe = recipeNamed(name);
  if (recipe === undefined) {
    throw new UsageError(`there is no recipe ${name}; specify one of ${Object.keys(RECIPES).join(", ")}`);
  }
  const conflicting = ["vpc", "timing", "interconnect", "group", "final-action", "region"].find((one) =>
    options.string(one)
  );
  if (conflicting !== undefined) {
    throw new UsageError(`--${conflicting} can't be used with --recipe; edit the generated file instead`);
  }
  const text = fillRecipe(recipe, await withPrompter(options, (prompter) => askRecipeValues(prompter, recipe)));
  const { file, key, keptKey, config } = await writeCluster(path, text, openConfig);
  const warnings = warningLines(file, text, config.warnings);
  printStep(options, `Wrote ${file} and ${keptKey ? "kept the existing" : "a new"} cluster key ${key}.`);
  for (const line of warnings) printMessage(`warning: ${line}`);
  const onAws = step(`baton cloudformation -c ${file}`, "prints a template for the required AWS resources");
  printResult(options, { file, key, keptKey, warnings }, () =>
    [
      `\n${text}\nNext:`,
      ...usesAws(config) ? onAws : [],
      folded(`  copy ${file} and ${key} to the other servers, and prepare the servers as the comments above describe`),
      ...step(
        `baton install --now${basename(file) === "cluster.yaml" ? "" : ` -c ${basename(file)}`}`,
        "as root on each server, in the files' directory",
      ),
      ...step("baton status", "shows the cluster status"),
    ].join("\n"));
  return 0;
}

/** Reads the account, and finds out which of its instances this machine is. */
async function surveyAccount(options: Options): Promise<Survey> {
  const region = options.string("region");
  const sdk = new Ec2Sdk({ callTimeoutMs: CALL_TIMEOUT_MS, ...defined({ region }) });
  try {
    const own = createImds().instanceId({ signal: AbortSignal.timeout(IMDS_TIMEOUT_MS) }).catch(() => undefined);
    const account = await readAccount(sdk, { signal: AbortSignal.timeout(ACCOUNT_TIMEOUT_MS) });
    return new Survey(account, await own);
  } catch (error) {
    // The original message refers to a cluster.yaml, which does not exist yet.
    if (error instanceof Fault && error.symptom === "region-unknown") {
      throw new UsageError("the AWS region can't be determined; specify --region");
    }
    throw error;
  } finally {
    sdk.close();
  }
}

function printNextSteps(
  options: Options,
  { file, key, keptKey, config }: Written,
  text: string,
  { remarks, servers, cluster, witness }: InitPlan,
): void {
  const warnings = [...warningLines(file, text, config.warnings), ...remarks];
  printStep(options, `Wrote ${file} and ${keptKey ? "kept the existing" : "a new"} cluster key ${key}.`);
  for (const line of warnings) printMessage(`warning: ${line}`);
  const names = servers.map(({ name }) => name).join(", ");
  const commands = witness === undefined ? [] : stackCommands(file, cluster, witness);
  const store = witness === undefined ? [] : [
    "",
    "The witness needs an S3 bucket, a VPC endpoint (so that no NAT is required) and",
    "an IAM policy. Nothing has been created yet. To create them, run:",
    ...commands,
  ];
  printResult(options, { file, key, keptKey, warnings, ...scriptData(commands) }, () =>
    [
      ...store,
      "",
      "Next:",
      ...step(`baton check ${file}`, "shows the failover behavior and times"),
      ...step(`baton iam-policy -c ${file}`, "prints the IAM policy for the servers' role"),
      folded(`  copy ${file} and ${key} to ${names}, and run chmod 600 on the key`),
      ...step("baton check --here", "on each server: checks failover readiness"),
      ...step("baton install --now", "on each server, as root"),
    ].join("\n"));
}

/** Returns a command and what it does: on one line if both fit. */
function step(command: string, does: string): string[] {
  const line = `  ${command.padEnd(30)}  ${does}`;
  return line.length <= 80 ? [line] : [`  ${command}`, `      ${does}`];
}
