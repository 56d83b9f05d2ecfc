/**
 * Templates of `baton cloudformation`, and their stacks on moto.
 *
 * @module
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { batonCommand } from "../../kit/baton.ts";
import { AwsCli } from "./aws_cli.ts";
import { type Moto, startMoto } from "./moto.ts";

/** Moto's Tokyo region, like that of newer accounts, has no zone b. */
export const ZONES = { Zone2: "ap-northeast-1c" };

/** Writes the template for a `cluster.yaml`, and returns its path. */
export async function template(directory: string, name: string, text: string, ...options: string[]): Promise<string> {
  const file = join(directory, `${name}.yaml`);
  await Deno.writeTextFile(file, text);
  const { code, stdout, stderr } = await batonCommand(["cloudformation", "-c", file, ...options], {
    env: { NO_COLOR: "1" },
    stdin: "null",
  }).output();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
  const path = join(directory, `${name}.template.yaml`);
  await Deno.writeFile(path, stdout);
  return path;
}

/** A stack on moto: its outputs, and a client of its EC2 and IAM. */
export async function deployed(
  path: string,
  parameters: Record<string, string>,
  work: (outputs: Record<string, string>, cli: AwsCli, id: (logical: string) => string, moto: Moto) => Promise<void>,
  before: (cli: AwsCli) => Promise<Record<string, string>> = () => Promise.resolve({}),
): Promise<void> {
  await using moto = await startMoto();
  const cli = new AwsCli(moto.url, moto.env);
  // Moto takes no image from a launch template.
  const images = (await Deno.readTextFile(path)).match(/\w*ImageId(?=IsFixed)/g) ?? [];
  const all = {
    ...Object.fromEntries(images.map((name) => [name, "ami-12c6146b"])),
    ...parameters,
    ...await before(cli),
  };
  const words = Object.entries(all).map(([key, value]) => `ParameterKey=${key},ParameterValue=${value}`);
  const created = await cli.run(
    "cloudformation",
    "create-stack",
    "--stack-name",
    "cluster",
    "--template-body",
    `file://${path}`,
    "--capabilities",
    "CAPABILITY_IAM",
    ...(words.length === 0 ? [] : ["--parameters", ...words]),
  );
  assert.equal(created.status, 0, created.error);
  const { output } = await cli.run("cloudformation", "describe-stacks", "--stack-name", "cluster");
  const [stack] = output.Stacks;
  assert.equal(stack.StackStatus, "CREATE_COMPLETE", JSON.stringify(stack));
  type Output = { OutputKey: string; OutputValue: string };
  const outputs = Object.fromEntries(stack.Outputs.map((one: Output) => [one.OutputKey, one.OutputValue]));
  const { output: listed } = await cli.run("cloudformation", "list-stack-resources", "--stack-name", "cluster");
  type Resource = { LogicalResourceId: string; PhysicalResourceId: string };
  const ids = new Map<string, string>(
    listed.StackResourceSummaries.map((one: Resource) => [one.LogicalResourceId, one.PhysicalResourceId]),
  );
  await work(outputs, cli, (logical) => {
    const id = ids.get(logical);
    assert.ok(id !== undefined, `there is no ${logical} among ${[...ids.keys()].join(", ")}`);
    return id;
  }, moto);
}
