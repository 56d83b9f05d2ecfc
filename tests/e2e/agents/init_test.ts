import assert from "node:assert/strict";
import { join } from "node:path";
import { eipTopology, startSandbox, type Topology, vipTopology } from "../../../sandbox/mod.ts";
import { tooWide } from "../../unit/cli/too_wide.ts";
import { BATON } from "../../kit/baton.ts";
import { inDirectory } from "../../kit/directory.ts";

interface InitFixture {
  directory: string;
  topology: Topology;
  /** Runs `baton init` on server1, in the directory. With `typed`, it runs on a terminal and gets that input. */
  init(args: string[], typed?: string): Promise<{ status: number; out: string; err: string }>;
  baton(args: string[]): Promise<{ status: number; out: string; err: string }>;
  calls(): string[];
}

async function withAccount(topology: Topology, work: (fixture: InitFixture) => Promise<void>): Promise<void> {
  await inDirectory(async (directory) => {
    const sandbox = await startSandbox(topology);
    const run = async (command: string, args: string[], typed?: string) => {
      const env = { ...sandbox.env("server1"), NO_COLOR: "1" };
      const options = { args, env, cwd: directory, stdout: "piped", stderr: "piped" } as const;
      const process = new Deno.Command(command, { ...options, stdin: typed === undefined ? "null" : "piped" }).spawn();
      if (typed !== undefined) {
        const writer = process.stdin.getWriter();
        await writer.write(new TextEncoder().encode(typed));
        await writer.close();
      }
      const { code, stdout, stderr } = await process.output();
      const decoder = new TextDecoder();
      return { status: code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
    };
    const baton = (args: string[]) => run(BATON[0], [...BATON.slice(1), ...args]);
    try {
      await work({
        directory,
        topology,
        baton,
        init: (args, typed) => {
          if (typed === undefined) return baton(["init", ...args]);
          // A terminal, as far as the program can tell.
          const words = [...BATON, "init", ...args];
          return run("script", ["-qec", words.join(" "), "/dev/null"], typed);
        },
        calls: () => sandbox.calls.list().map(({ action }) => action),
      });
    } finally {
      await sandbox.close();
    }
  });
}

Deno.test("init: without a terminal, the defaults from the AWS account give the guide's VIP cluster, which loads", () =>
  withAccount(vipTopology(), async ({ directory, init, baton, calls }) => {
    const { status, out, err } = await init(["--yes", "--bucket", "votes-of-mine"]);
    assert.equal(status, 0, err);
    const text = await Deno.readTextFile(join(directory, "cluster.yaml"));
    for (
      const line of [
        /^ {2}server1: 10\.0\.110\.100 # i-\w+, ap-northeast-1a$/m,
        /^ {2}server2: 10\.0\.120\.100 # i-\w+, ap-northeast-1b$/m,
        /^ {2}witness: \{ type: s3, bucket: votes-of-mine, region: ap-northeast-1 \}$/m,
        /^ {8}ip: 10\.1\.0\.20 # outside 10\.0\.0\.0\/16/m,
        /^ {6}server2: \{ zone: ap-northeast-1b \}$/m,
      ]
    ) assert.match(text, line);
    const key = await Deno.stat(join(directory, "baton.key"));
    if (Deno.build.os !== "windows") assert.equal(key.mode! & 0o777, 0o600);
    const nowhere = await init(["--yes", "--out", "gone/cluster.yaml"]);
    assert.equal(nowhere.status, 1);
    assert.match(nowhere.err, /^(?:.+\n)?error: gone\/cluster\.yaml .*directory.* \(explain 314\)\n$/);
    assert.match(out, /baton check cluster\.yaml/);
    assert.deepEqual(tooWide(out), []);
    const checked = await baton(["check", "cluster.yaml"]);
    assert.equal(checked.status, 0, checked.err);
    assert.match(checked.out, /2\s+servers,\s+1\s+group,\s+1\s+resource,\s+2\s+monitors/);
    assert.match(checked.out, /witness prevents split brain/);
    // The command that creates the bucket, the endpoint and the policy is printed with the account's values, but not
    // run.
    assert.match(out, /:\n {2}baton cloudformation --witness -c cluster\.yaml > cluster-witness\.yaml\n/);
    assert.match(out, /VpcId=vpc-1234abcd \\\n {4}EndpointTables=rtb-\w+,rtb-\w+ \\\n {4}ServerRoles=\S+\n/);
    assert.deepEqual(calls().filter((action) => !action.startsWith("Describe")), []);
    const template = await baton(["cloudformation", "--witness", "-c", "cluster.yaml"]);
    assert.equal(template.status, 0, template.err);
    assert.match(template.out, /^ {6}BucketName: votes-of-mine$/m);
    assert.deepEqual((await Array.fromAsync(Deno.readDir(directory))).map(({ name }) => name).sort(), [
      "baton.key",
      "cluster.yaml",
    ]);

    const again = await init(["--yes"]);
    assert.equal(again.status, 1);
    assert.match(again.err, /cluster\.yaml already exists/);
    assert.equal(await Deno.readTextFile(join(directory, "cluster.yaml")), text);
  }));

Deno.test("init: the guide's tie-breaker can be chosen, and check ends with the command that replaces it with a witness", () =>
  withAccount(vipTopology(), async ({ directory, init, baton }) => {
    const { status, err } = await init(["--yes", "--quorum", "ping:10.0.10.100,10.0.20.100"]);
    assert.equal(status, 0, err);
    const text = await Deno.readTextFile(join(directory, "cluster.yaml"));
    assert.match(text, /^ {2}nat: \{ type: ping, addresses: \[10\.0\.10\.100, 10\.0\.20\.100\] \}/m);
    assert.match(text, /^ {4}recovery: \{ target: LocalServer, finalAction: shutdown \}$/m);
    const weak = await baton(["check", "cluster.yaml"]);
    const [, command] = /:\n {2}baton (witness -c \S+)\n.*\n$/.exec(weak.out) ?? assert.fail(weak.out);
    const made = await baton(command!.split(" "));
    assert.equal(made.status, 0, made.err);
    const withWitness = await baton(["check", "cluster.witness.yaml"]);
    assert.equal(withWitness.status, 0, withWitness.err);
    assert.match(withWitness.out, /witness prevents split brain/);
    assert.doesNotMatch(withWitness.out, /baton witness/);
  }));

Deno.test("init: the guide's EIP cluster, with custom server names, and warnings about the account", () => {
  const topology = eipTopology();
  topology.region.instances[1]!.state = "stopped";
  return withAccount(topology, async ({ directory, init, topology }) => {
    const [first, second] = topology.servers;
    const args = [
      "--quorum",
      "tcp",
      "--topology",
      "eip",
      "--servers",
      `a=${first!.instanceId},b=${second!.instanceId}`,
      "--out",
      "eip.yaml",
    ];
    const { status, err } = await init(args);
    assert.equal(status, 0, err);
    const text = await Deno.readTextFile(join(directory, "eip.yaml"));
    assert.match(text, /endpoint: \{ type: tcp, host: ec2\.ap-northeast-1\.amazonaws\.com, port: 443 \}/);
    assert.match(
      text,
      /allocation: eipalloc-1234abcd # 203\.0\.113\.10\n\n/,
    );
    assert.match(err, /warning: b \(i-\w+\) is stopped; start it\./);

    const alone = await init([...args.slice(2, -1), "alone.yaml", "--quorum", "none"]);
    assert.equal(alone.status, 0, alone.err);
    const lines = (await Deno.readTextFile(join(directory, "alone.yaml"))).split("\n");
    const servers = lines.findIndex((line) => line.startsWith("servers:")) + 1;
    assert.ok(servers > 0);
    assert.match(alone.err, new RegExp(`^warning: alone\\.yaml:${servers}: quorum: only the 2 servers vote`, "m"));
  });
});

Deno.test("init: a wrong or missing answer is named with its option, and nothing is written", () =>
  withAccount(vipTopology(), async ({ directory, init }) => {
    for (
      const [args, expected] of [
        [["--ip", "10.0.99.1"], /--ip 10\.0\.99\.1: the address is inside 10\.0\.0\.0\/16 of vpc-1234abcd/],
        [["--servers", "server1,server9"], /there is no instance server9; available instances: server1, server2/],
        [["--servers", "server1"], /--servers server1: .*\btwo\b/],
        [["--topology", "eip"], /--servers is required/],
        [["--vpc", "vpc-99"], /--vpc vpc-99: .*ap-northeast-1/],
        [["--quorum", "ping"], /--quorum ping: .*s3.*ping:ADDRESS,ADDRESS.*tcp.*none/],
        [["--bucket", "UP"], /--bucket UP: .*3 to 63/],
      ] as const
    ) {
      const { status, err } = await init(["--yes", ...args]);
      assert.equal(status, 2, args.join(" "));
      assert.match(err, expected);
    }
    assert.deepEqual(await Array.fromAsync(Deno.readDir(directory)), []);
  }));

Deno.test({
  name: "init: on a terminal it asks in the order of the guide's wizard, and asks again after a wrong answer",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    withAccount(vipTopology(), async ({ directory, init }) => {
      // topology, name, vpc, servers, timing, interconnect, quorum, bucket (twice), group, ip (twice)
      const typed = ["", "my-cluster", "", "server2 server1", "fast", "", "", "No", "", "web", "", "10.0.0.9", ""];
      const { status, out } = await init([], typed.map((line) => `${line}\n`).join(""));
      assert.equal(status, 0, out);
      const prompts = [
        "Location of the clients",
        "Name of the cluster",
        "VPC of the servers",
        "Servers, as instance names",
        "Failure detection time",
        "Interconnect (heartbeat) addresses of the servers",
        "Additional vote for quorum. Enter s3",
        "S3 bucket for the witness",
        "a bucket name must have 3 to 63",
        "S3 bucket for the witness",
        "Name of the failover group",
        "Virtual IP address",
        "the address is inside 10.0.0.0/16",
        "Virtual IP address",
        "Wrote cluster.yaml",
      ];
      let at = 0;
      for (const text of prompts) {
        const found = out.indexOf(text, at);
        assert.ok(found >= 0, `${text} does not come after ${out.slice(Math.max(0, at - 80), at)} in:\n${out}`);
        at = found + text.length;
      }
      const text = await Deno.readTextFile(join(directory, "cluster.yaml"));
      assert.match(text, /^cluster: my-cluster$[^]*^timing: fast$[^]*^ {2}server2: [^]*^ {2}server1: [^]*^ {2}web:/m);
      assert.doesNotMatch(text, /eni:/);
      assert.match(text, /bucket: baton-my-cluster-[0-9a-f]{10},/);
    }),
});
