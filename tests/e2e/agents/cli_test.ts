import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { batonCommand } from "../../kit/baton.ts";
import { inDirectory } from "../../kit/directory.ts";

const VIP = fileURLToPath(new URL("../../../examples/guide-vip.yaml", import.meta.url));

/** Runs `baton` as a process of its own. */
async function baton(args: string[], env: Record<string, string> = {}) {
  const output = await batonCommand(args, {
    env: { NO_COLOR: "1", ...env },
    stdin: "null",
  }).output();
  const decoder = new TextDecoder();
  return { status: output.code, out: decoder.decode(output.stdout), err: decoder.decode(output.stderr) };
}

Deno.test("baton without a command prints its usage to standard error and exits with 2", async () => {
  const { status, out, err } = await baton([]);
  assert.equal(status, 2);
  assert.equal(out, "");
  assert.match(err, /baton run +run this server's agent/);
});

Deno.test("baton help NAME explains every command that baton help lists", async () => {
  const { out } = await baton(["help"]);
  const names = [...out.matchAll(/^ {2}baton ([\w-]+)/gm)].map((match) => match[1]!);
  assert.ok(names.length >= 9, out);
  const helps = await Promise.all(names.map((name) => baton(["help", name])));
  for (const [index, { status, out }] of helps.entries()) {
    assert.equal(status, 0, names[index]);
    assert.match(out, new RegExp(`^baton ${names[index]}`));
  }
});

Deno.test("a mistyped command or option gets a suggestion", async () => {
  const [command, option] = await Promise.all([baton(["staus"]), baton(["status", "--jsom"])]);
  assert.equal(command.status, 2);
  assert.match(command.err, /unknown command staus; did you mean status\?/);
  assert.equal(option.status, 2);
  assert.match(option.err, /no option --jsom; did you mean --json\?/);
});

Deno.test("baton check prints the derived times and whether the extra vote prevents split brain", async () => {
  const { status, out } = await baton(["check", "--verbose", VIP]);
  assert.equal(status, 0);
  assert.match(out, /^ok .*vip\.yaml: 2\s+servers,\s+1\s+group,\s+2\s+resources,\s+4\s+monitors/);
  assert.match(out, /safety: .*(?:\n {2}.*)?<=\s+detection\s+10 s/);
  assert.match(out, /The tie-breaker does not prevent split brain/);
  assert.match(out, /:\n {2}baton witness -c \S+guide-vip\.yaml\n$/);
  const withWitness = await baton(["check", VIP.replace("guide-", "")]);
  assert.equal(withWitness.status, 0);
  assert.match(withWitness.out, /witness prevents split brain/);
  assert.doesNotMatch(withWitness.out, /does not prevent split brain|Fencing\s+prevents\s+split\s+brain|baton witness/);
});

Deno.test("check, apply and run print the configuration's warnings with line numbers; check prints them right after its first line", () =>
  inDirectory(async (dir) => {
    const path = join(dir, "cluster.yaml");
    await Deno.writeTextFile(
      path,
      `cluster: c
key: baton.key
state: state
servers:
  server1: { interconnect: 10.0.0.1 }
  server2: { interconnect: 10.0.0.2 }
groups:
  g:
    servers: [server1]
    resources:
      app: { type: script, start: ["true"], stop: ["true"], individually: { server2: { start: ["false"] } } }
`,
    );
    await Deno.writeTextFile(join(dir, "baton.key"), `${"ab".repeat(32)}\n`, { mode: 0o600 });
    const { status, out, err } = await baton(["check", path]);
    assert.equal(status, 0, err);
    const lines = out.replaceAll(/\n {2}(?=\S)/g, " ").split("\n");
    assert.match(lines[0]!, /^ok /);
    assert.ok(lines[1]!.startsWith(`warning: ${path}:4: quorum: only the 2 servers vote`), out);
    assert.ok(lines[2]!.startsWith(`warning: ${path}:11: groups.g.resources.app`), out);
    assert.ok(lines[3]!.startsWith(`warning: ${path}:8: groups.g: `), out);
    // No message announces a pause on Windows.
    assert.match(lines[3]!, Deno.build.os === "windows" ? /^(?!.*paused).*"app".*pausable: true/ : /"app".*paused/);
    assert.ok(!lines.slice(4).some((line) => line.startsWith("warning")), out);

    const warningsIn = (err: string) => err.split("\n").filter((line) => line.startsWith("warning: "));
    const warnings = lines.slice(1, 3);
    const [applied, ran] = await Promise.all([
      baton(["apply", path, "-c", path, "--dry-run"]),
      baton(["run", "--no-power", "-c", path, "--server", "nobody"]),
    ]);
    assert.deepEqual([applied.status, warningsIn(applied.err)], [0, warnings], applied.err);
    assert.deepEqual([ran.status, warningsIn(ran.err)], [2, warnings], ran.err);
  }));

Deno.test("a wrong option is refused before an agent starts, and before an operation is requested", () =>
  inDirectory(async (dir) => {
    const requests: string[] = [];
    const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, (request) => {
      requests.push(request.url);
      return Response.json({});
    });
    try {
      const path = join(dir, "cluster.yaml");
      await Deno.writeTextFile(
        path,
        `cluster: c
key: baton.key
state: state
servers: { server1: { interconnect: 127.0.0.1 } }
groups: { g: { startup: manual, resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
`,
      );
      await Deno.writeTextFile(join(dir, "baton.key"), `${"ab".repeat(32)}\n`, { mode: 0o600 });
      const ran = await baton(["run", "--no-power", "-c", path, "--server", "server1", "--status", "nonsense"]);
      assert.equal(ran.status, 2, ran.err);
      assert.match(ran.err, /--status nonsense: .*HOST:PORT/);
      assert.deepEqual((await Array.fromAsync(Deno.readDir(dir))).map(({ name }) => name).sort(), [
        "baton.key",
        "cluster.yaml",
      ]);

      await Deno.mkdir(join(dir, "state"));
      await Deno.writeTextFile(join(dir, "state", "operator.token"), "token\n");
      const url = `http://127.0.0.1:${server.addr.port}`;
      for (const wait of ["soon", "-1"]) {
        const moved = await baton(["move", "g", "server1", "-c", path, "--url", url, `--wait=${wait}`]);
        assert.equal(moved.status, 2, moved.err);
        assert.match(moved.err, new RegExp(`--wait ${wait}: .*seconds`));
      }
      assert.deepEqual(requests, []);
      assert.equal((await baton(["move", "g", "server1", "-c", path, "--url", url, "--wait", "0"])).status, 0);
      assert.match(requests.join(), /\/api\/v1\/operations\/move$/);
    } finally {
      await server.shutdown();
    }
  }));

Deno.test("iam-policy and init name the option that supplies a missing value", () =>
  inDirectory(async (dir) => {
    const nowhere = join(dir, "nothing");
    const env = {
      AWS_REGION: "",
      AWS_DEFAULT_REGION: "",
      AWS_CONFIG_FILE: nowhere,
      AWS_SHARED_CREDENTIALS_FILE: nowhere,
      AWS_EC2_METADATA_DISABLED: "true",
    };
    const [without, given, init] = await Promise.all([
      baton(["iam-policy", "-c", VIP]),
      baton(["iam-policy", "-c", VIP, "--account", "123456789012"]),
      baton(["init", "--yes", "--out", join(dir, "cluster.yaml")], env),
    ]);
    assert.match(without.err, /\bACCOUNT\b.*--account/);
    assert.ok(!given.err.includes("ACCOUNT"), given.err);
    assert.equal(init.status, 2);
    assert.match(init.err.trim(), /^error: .*--region \(explain 311\)$/);
  }));

Deno.test("baton simulate exits with 0 if the cluster survives the fault, 1 if it does not, and 2 for a wrong request", async () => {
  const [crash, cut, wrong] = await Promise.all([
    baton(["simulate", "-c", VIP, "--crash", "server1"]),
    baton(["simulate", "-c", VIP, "--cut=server1,server2"]),
    baton(["simulate", "-c", VIP, "--crash", "server9"]),
  ]);
  assert.deepEqual([crash.status, cut.status, wrong.status], [0, 1, 2], crash.err + cut.err);
  assert.match(crash.out, /split brain: never/);
  assert.match(cut.out.replaceAll(/\s+/g, " "), /split brain: for [\d.]+ m?s \([^)]*tie-breaker/);
  assert.match(wrong.err, /there is no server server9/);
});

Deno.test("an invalid configuration makes every command exit with 2 and print one line per problem, and starts no agent", () =>
  inDirectory(async (dir) => {
    const path = join(dir, "cluster.yaml");
    const text = (await Deno.readTextFile(VIP)).replace("ip: 10.1.0.20", "ip: 10.1.0.20/24").replace(
      "timing:",
      "timming:",
    );
    await Deno.writeTextFile(path, text);
    for (
      const { status, out, err } of await Promise.all([
        baton(["check", path]),
        baton(["run", "--no-power", "-c", path]),
      ])
    ) {
      assert.equal(status, 2);
      assert.equal(out, "");
      const lines = err.trim().split("\n");
      assert.equal(lines.length, 2, err);
      assert.match(lines[0]!, /cluster\.yaml:\d+:\d+: .*timming.*timing/);
      assert.match(lines[1]!, /failover1.*awsvip1\.ip: .*without a prefix length/);
    }
  }));

Deno.test("status without an agent exits with 1 and names the URL that it tried", async () => {
  const { status, err } = await baton(["status", "--url", "http://127.0.0.1:9"]);
  assert.equal(status, 1);
  assert.match(err, /no agent responds at http:\/\/127\.0\.0\.1:9 /);
});

Deno.test("no colours reach a pipe", async () => {
  const { out, err } = await baton(["check", VIP], { FORCE_COLOR: "1" });
  assert.ok(!(out + err).includes("\u001b["));
});
