import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { batonCommand } from "../../kit/baton.ts";
import { inDirectory } from "../../kit/directory.ts";

const EXAMPLES = fileURLToPath(new URL("../../../examples", import.meta.url));

const WEAK = `cluster: mine
aws: { region: eu-west-1 }
servers: { a: { interconnect: 10.0.0.1 }, b: { interconnect: 10.0.0.2 } }
quorum:
  nat: { type: ping, addresses: [10.0.0.9] }
groups: { witness: { resources: { s: { type: service, service: x } } } }
`;

async function withBaton(
  work: (
    directory: string,
    baton: (...args: string[]) => Promise<{ status: number; out: string; err: string }>,
  ) => Promise<void>,
): Promise<void> {
  await inDirectory(async (directory) => {
    const baton = async (...args: string[]) => {
      const { code, stdout, stderr } = await batonCommand(args, {
        env: { NO_COLOR: "1" },
        cwd: directory,
        stdin: "null",
      }).output();
      const decoder = new TextDecoder();
      return { status: code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
    };
    await work(directory, baton);
  });
}

Deno.test("baton witness: writes two configurations to apply one after the other, and prints what the witness needs", () =>
  withBaton(async (directory, baton) => {
    await Deno.writeTextFile(join(directory, "cluster.yaml"), WEAK);
    const { status, out, err } = await baton("witness", "--bucket", "votes");
    assert.equal(status, 0, err);
    const withWitness = await Deno.readTextFile(join(directory, "cluster.witness.yaml"));
    // A group already has the default name.
    assert.match(withWitness, /^ {2}witness1: \{ type: s3, bucket: votes, region: eu-west-1 \}$/m);
    assert.doesNotMatch(await Deno.readTextFile(join(directory, "cluster.without-vote.yaml")), /quorum|nat/);
    assert.match(out, /baton cloudformation --witness -c cluster\.witness\.yaml/);
    assert.match(
      out,
      /\n {2}baton apply cluster\.without-vote\.yaml\n {2}baton apply cluster\.witness\.yaml\n.* can't survive .*\n$/,
    );
    for (const [from, to] of [["cluster", "cluster.without-vote"], ["cluster.without-vote", "cluster.witness"]]) {
      const diff = await baton("diff", `${from}.yaml`, `${to}.yaml`);
      assert.doesNotMatch(diff.out + diff.err, /only\s+one\s+(?:quorum\s+)?voter/, `${from} to ${to}`);
    }
    const again = await baton("witness");
    assert.equal(again.status, 1);
    assert.match(again.err, /cluster\.witness\.yaml already exists[^\n]*\(explain 314\)/);
  }));

Deno.test("baton witness: refuses a cluster that has a witness, one that needs none, and flow-style YAML", () =>
  withBaton(async (directory, baton) => {
    const refused = async (text: string, expected: RegExp, status: number, ...more: string[]) => {
      await Deno.writeTextFile(join(directory, "c.yaml"), text);
      const end = await baton("witness", "-c", "c.yaml", ...more);
      assert.equal(end.status, status, end.err);
      assert.match(end.err, expected);
    };
    await refused(
      WEAK.replace("type: ping, addresses: [10.0.0.9]", "type: s3, bucket: votes"),
      /already .*"nat".*\bs3\b/,
      1,
    );
    await refused(
      WEAK.replace("b: { int", "c: { interconnect: 10.0.0.3 }, b: { int"),
      /3 servers.*\bodd\b/,
      1,
    );
    await refused(WEAK, /--bucket UP: .*3 to 63/, 2, "--bucket", "UP");
    const braces = "{ cluster: mine, servers: { a: { interconnect: 10.0.0.1 }, b: { interconnect: 10.0.0.2 } }, " +
      "groups: { g: { resources: { s: { type: service, service: x } } } } }\n";
    await refused(
      braces,
      /block-style.*`quorum`.*\{ witness: \{ type: s3, bucket: votes \} \}/,
      1,
      "--bucket",
      "votes",
    );
    assert.deepEqual((await Array.fromAsync(Deno.readDir(directory))).map(({ name }) => name), ["c.yaml"]);
  }));

Deno.test("baton witness: replaces the tie-breaker of the guide's examples", () =>
  withBaton(async (directory, baton) => {
    await Deno.copyFile(join(EXAMPLES, "guide-vip.yaml"), join(directory, "vip.yaml"));
    const { status, err } = await baton("witness", "-c", "vip.yaml");
    assert.equal(status, 0, err);
    assert.match(await Deno.readTextFile(join(directory, "vip.witness.yaml")), /bucket: baton-cluster-[0-9a-f]{10},/);
  }));
