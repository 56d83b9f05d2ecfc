/**
 * `baton witness`: writes a copy of `cluster.yaml` with an S3 witness (a strong vote), which replaces any tie-breakers
 * (a weak vote).
 *
 * @module
 */
import { AUTO_VPC } from "../../aws/own_interfaces.ts";
import { defined } from "../../base/defined.ts";
import { dirname, join } from "node:path";
import type { ClusterConfig } from "../../config/config.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { type Command, UsageError, WorkError } from "../../cli/command.ts";
import { configPath, openConfig } from "../../cli/config_file.ts";
import { bucketNameProblem, newBucketName } from "./init/plan.ts";
import { refuseExisting } from "./init/write.ts";
import { CONFIG_HELP, JSON_HELP, readOptions } from "../../cli/options.ts";
import { printResult } from "../../cli/result.ts";
import { scriptData, stackCommands, type StackParameters } from "./witness_stack.ts";
import { folded } from "../../base/style.ts";
import { withVote, witnessLines } from "../../config/quorum.ts";

/** The command. */
export const witness: Command = {
  help: `baton witness [-c FILE] [--bucket NAME] [--out FILE] [--json]

Writes a copy of cluster.yaml with an S3 witness, which replaces any
tie-breakers. The command also prints what the witness needs in AWS, and how to
apply the new configuration to a running cluster. It changes nothing else and
creates nothing in AWS.

With two servers and a tie-breaker, both sides of a network partition may reach
the tie-breaker and run the group (split brain). Only one side can win the vote
of a witness.

${CONFIG_HELP}
  --bucket NAME      S3 bucket, which several clusters may share; default: a
                     generated name that contains the cluster name
  --out FILE         file to write; default: NAME.witness.yaml next to the
                     original NAME.yaml
${JSON_HELP}

Exit status: 0 success, 1 failure, 2 usage error.`,
  options: { string: ["config", "bucket", "out"] },

  async run(argv) {
    const options = readOptions("witness", argv, witness.options);
    const path = await configPath(options.string("config"));
    const config = await openConfig(path);
    refuseNeedless(config, path);
    const bucket = options.string("bucket") ?? newBucketName(config.cluster);
    const wrong = bucketNameProblem(bucket);
    if (wrong !== undefined) throw new UsageError(`--bucket ${bucket}: ${wrong}`);
    const text = await Deno.readTextFile(config.path);
    const { region } = config.aws;
    const entry = { name: freeName(config), bucket, ...defined({ region }) };
    const out = options.string("out") ?? siblingPath(path, "witness");
    const lines = witnessLines(entry);
    await writeChecked(out, withVote(text, lines) ?? refuseForm(path, lines));
    // A running cluster changes only one voter at a time, so the tie-breaker is removed before the witness is added.
    const intermediateFile = config.quorum.length === 0 ? undefined : siblingPath(path, "without-vote");
    if (intermediateFile !== undefined) await writeChecked(intermediateFile, withVote(text)!);
    const script = stackCommands(out, config.cluster, stackParametersOf(config));
    const apply = intermediateFile === undefined ? [out] : [intermediateFile, out];
    const data = { file: out, bucket, apply, ...scriptData(script) };
    printResult(options, data, () => nextSteps(config, out, intermediateFile, script));
    return 0;
  },
};

/** Rejects a configuration that has no use for a witness. */
function refuseNeedless({ witness, servers }: ClusterConfig, path: string): void {
  if (witness !== undefined) {
    throw new WorkError(
      `${path} already has a witness (the quorum entry "${witness.name}", of type ${witness.type})`,
      FAULT_CODES.output,
    );
  }
  if (servers.length % 2 === 1) {
    throw new WorkError(
      `${path} has ${servers.length} servers. An odd number of votes can't tie, so the cluster needs no witness or ` +
        "other additional vote. If the file has a `quorum` section, remove that section",
      FAULT_CODES.output,
    );
  }
}

function refuseForm(path: string, lines: string): never {
  throw new WorkError(
    `${path} is not block-style YAML (one key per line), so it can't be edited automatically. Remove the keys ` +
      `\`tieBreaker\` and \`survivor\`, and set the key \`quorum\` to { ${lines.split("\n").at(-2)!.trim()} }`,
    FAULT_CODES.output,
  );
}

/** Returns a name for the witness that the configuration does not use yet. */
function freeName({ groups, monitors }: ClusterConfig): string {
  const taken = new Set([
    ...groups.flatMap(({ name, resources }) => [name, ...resources.map((one) => one.name)]),
    ...monitors.map(({ name }) => name),
  ]);
  const candidates = ["witness", ...Array.from({ length: taken.size + 1 }, (_, at) => `witness${at + 1}`)];
  return candidates.find((name) => !taken.has(name))!;
}

function siblingPath(path: string, word: string): string {
  const name = path.split(/[/\\]/).at(-1)!.replace(/\.ya?ml$/, "");
  return join(dirname(path), `${name}.${word}.yaml`);
}

/**
 * Writes a configuration, and removes it again if it is invalid. It must be written to its directory before it is
 * validated, because drop-ins and the key are found from there.
 */
async function writeChecked(path: string, text: string): Promise<void> {
  await refuseExisting(path);
  try {
    await Deno.writeTextFile(path, text, { createNew: true });
  } catch (error) {
    throw new WorkError(
      `${path} can't be written (${(error as Error).message}); specify another file with --out`,
      FAULT_CODES.output,
    );
  }
  try {
    await openConfig(path);
  } catch (error) {
    await Deno.remove(path).catch(() => {});
    throw error;
  }
}

/** Returns the parameters for the witness's stack that the configuration provides. */
function stackParametersOf({ groups }: ClusterConfig): StackParameters {
  const vip = groups.flatMap(({ resources }) => resources).find(({ type }) => type === "aws-vip");
  const vpc = String([...vip?.options.values() ?? []][0]?.vpc ?? AUTO_VPC);
  return vpc === AUTO_VPC ? {} : { vpc };
}

function nextSteps(
  config: ClusterConfig,
  out: string,
  intermediateFile: string | undefined,
  script: readonly string[],
): string {
  const halves = config.servers.length / 2;
  return [
    folded(`Wrote ${out}: the same configuration with an S3 witness. Nothing else was changed or created.`),
    "",
    "The witness is an extra quorum vote, stored in S3. It needs a bucket, a VPC",
    "endpoint (so that no NAT is required) and an IAM policy. To create them, run:",
    ...script,
    "",
    "Then check on each server that it can use the witness:",
    `  baton check --here -c ${out}`,
    "",
    ...(intermediateFile === undefined ? ["To apply the new configuration to a running cluster:"] : [
      "A running cluster can add or remove only one voter at a time, so first remove",
      "the old tie-breaker (a ping, TCP or HTTP check), and then add the witness (the",
      "vote stored in S3):",
      `  baton apply ${intermediateFile}`,
    ]),
    `  baton apply ${out}`,
    ...(intermediateFile === undefined ? [] : [
      `Between these steps, the cluster can't survive the loss of ${
        halves === 1 ? "one server" : `${halves} servers`
      }.`,
    ]),
  ].join("\n");
}
