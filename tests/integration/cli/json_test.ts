/** Every command takes `--json`: it prints one JSON document, or one line of JSON per event, even if it fails. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { COMMANDS } from "../../../core/app/commands.ts";
import type { Result } from "../../../core/cli/result.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { baton, type Printed, withAgent } from "./accepting_agent.ts";
import { batonCommand } from "../../kit/baton.ts";
import { inDirectory } from "../../kit/directory.ts";

/**
 * These commands have their own tests, because they need an AWS account or another environment, or run until they are
 * interrupted.
 */
const TESTED_ELSEWHERE = [
  "allow-start",
  "demo",
  "init",
  "install",
  "mirror",
  "restart",
  "rollback",
  "run",
  "selftest",
  "setup",
  "uninstall",
];

async function spawned(args: readonly string[], env: Record<string, string>, cwd: string): Promise<Printed> {
  const { code, stdout, stderr } = await batonCommand(args, {
    env: { ...env, NO_COLOR: "1" },
    cwd,
  }).output();
  const [out, err] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  return { status: code, out: out!, err: err! };
}

/** Checks that a command has failed with the standard error document. */
function assertFailure({ status, out, err }: Printed, what: string): void {
  assert.ok(status > 0, what);
  const { error, explain } = JSON.parse(out);
  assert.match(error, /\(explain [\w-]+\)$/, what);
  assert.ok(error.endsWith(`(explain ${explain})`), what);
  assert.doesNotMatch(err, /error/, what);
}

/** Sample calls of each command, which the fake agent can answer. */
function callsOf(file: string, dir: string): Readonly<Record<string, readonly (readonly string[])[]>> {
  const at = ["-c", file];
  return {
    status: [at],
    health: [at, ["failover1", ...at]],
    why: [at],
    journal: [at],
    explain: [[], ["5"], ["lease-lost"], ["failover1", ...at]],
    report: [["--out", join(dir, "report.txt"), ...at]],
    debug: [["state", ...at]],
    move: [["failover1", "server1", ...at], ["failover1", "server2", "--dry-run", ...at]],
    start: [["failover1", ...at], ["--all", ...at]],
    stop: [["failover1", "--wait", "0", ...at]],
    reset: [["failover1", ...at]],
    drain: [["server2", "--wait", "0", ...at]],
    undrain: [["server2", ...at]],
    "raise-version": [[...at], ["--dry-run", ...at]],
    suspend: [["tcp1", ...at]],
    resume: [["tcp1", ...at]],
    freeze: [["failover1", "--wait", "0", ...at]],
    thaw: [["failover1", ...at]],
    fail: [["tcp1", ...at], ["tcp1", "--clear", ...at]],
    drill: [["failover1", ...at]],
    "confirm-stopped": [["server2", "--yes", ...at]],
    unblock: [["failover1", "--yes", ...at]],
    check: [at, [file], ["--here", ...at], ["--all", ...at]],
    simulate: [["--crash", "server1", ...at]],
    apply: [[file, "--dry-run", ...at], [file, "--wait", "0", ...at], [file, "--wait", "60", ...at]],
    reload: [["--dry-run", ...at], ["--wait", "0", ...at]],
    diff: [[file, file]],
    key: [[], ["--add", ...at], ["--retire", "--yes", ...at]],
    token: [["view", ...at], ["view", "--remove", ...at]],
    notify: [["test", "-c", join(dir, "notify.yaml")]],
    witness: [["--out", join(dir, "witness.yaml"), ...at]],
    cloudformation: [at, ["--network", "existing", ...at], ["--witness", "-c", join(dir, "witness.yaml")]],
    "iam-policy": [at],
    plugin: [["list", ...at], ["types", "--dir", dir], ["new", "mine", "--dir", dir]],
    schema: [[], ["--api"]],
    completion: [["bash"]],
    version: [[]],
    help: [[], ["move"], ["aws-vip"]],
  };
}

Deno.test("--json: every command prints one document", () =>
  withAgent(async (file, dir) => {
    await Deno.writeTextFile(join(dir, "baton.key"), "ab".repeat(32), { mode: 0o600 });
    const receiver = `\nnotify: { log: { command: ${JSON.stringify([Deno.execPath(), "--version"])} } }\n`;
    await Deno.writeTextFile(join(dir, "notify.yaml"), await Deno.readTextFile(file) + receiver);
    const calls = callsOf(file, dir);
    for (const { name } of COMMANDS.filter(({ name }) => !TESTED_ELSEWHERE.includes(name))) {
      const own = calls[name] ?? assert.fail(`baton ${name} has no call here`);
      for (const args of own) {
        const what = `baton ${[name, ...args].join(" ")} --json`;
        const { status, out, err } = await baton([name, ...args, "--json"]);
        assert.ok(status < 2, `${what}: ${status}\n${out}\n${err}`);
        // The journal is a line for each record.
        const documents = name === "journal" ? out.split("\n") : [out];
        for (const text of documents) {
          const document = JSON.parse(text);
          assert.equal(typeof document, "object", what);
          assert.equal("error" in document, false, `${what}: ${out}`);
        }
      }
    }
  }));

Deno.test("--json: a failure is one document too, with the same exit status as without --json", () =>
  withAgent(async (file, dir) => {
    for (const { name } of COMMANDS.filter(({ name }) => name !== "run")) {
      const args = [name, "--no-such-option"];
      const [asText, asJson] = [await baton(args), await baton([...args, "--json"])];
      assertFailure(asJson, args.join(" "));
      assert.equal(asJson.status, asText.status, name);
    }
    const silent = join(dir, "silent.yaml");
    await Deno.writeTextFile(silent, (await Deno.readTextFile(file)).replace(/^status: .*$/m, "status: 127.0.0.1:1"));
    const broken = join(dir, "broken.yaml");
    await Deno.writeTextFile(broken, "cluster: [");
    const asked = ["move failover1 server2", "stop --all", "drain server2", "check --all", "health", "why", "status"];
    for (const call of asked) assertFailure(await baton([...call.split(" "), "-c", silent, "--json"]), call);
    for (const call of [`check ${broken}`, `diff ${file} ${broken}`, `apply ${broken} -c ${file}`, "nothing"]) {
      const printed = await baton([...call.split(" "), "--json"]);
      assertFailure(printed, call);
      assert.equal(printed.status, 2, call);
    }
    const { problems } = JSON.parse((await baton(["check", broken, "--json"])).out);
    assert.deepEqual([problems[0].file, problems[0].line], [broken, 1]);
  }));

Deno.test("--json: what an operation did before it failed is in the document", () =>
  withAgent(async (file) => {
    const { status, out } = await baton(["stop", "failover1", "-c", file, "--json"]);
    assert.equal(status, 1);
    const { error, results }: { error: string; results: Result[] } = JSON.parse(out);
    const text = "cluster.yaml has started failover1 in the meantime";
    assert.equal(error, `${text} (explain 313)`);
    assert.deepEqual(results.map(({ afterMs: _, ...rest }) => rest), [{ about: "failover1", state: "failed", text }]);
  }));

Deno.test("--json: init names the files that it has written", () =>
  inDirectory(async (directory) => {
    const sandbox = await startSandbox(vipTopology());
    try {
      const args = ["init", "--yes", "--bucket", "votes-of-mine", "--json"];
      const { status, out, err } = await spawned(args, sandbox.env("server1"), directory);
      assert.equal(status, 0, err);
      const { file, key, script } = JSON.parse(out);
      assert.deepEqual([file, key], ["cluster.yaml", "baton.key"]);
      assert.match(script, /^baton cloudformation --witness/);
      assertFailure(await spawned(args, sandbox.env("server1"), directory), "the file exists");
    } finally {
      await sandbox.close();
    }
  }));

Deno.test("--json: a mirror reports its state", () =>
  inDirectory(async (directory) => {
    await Deno.writeTextFile(join(directory, "baton.key"), "ab".repeat(32), { mode: 0o600 });
    await Deno.writeTextFile(
      join(directory, "cluster.yaml"),
      `cluster: c
servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 } }
groups:
  failover1:
    resources:
      md1: { type: mirror-disk, dataPartition: /dev/vdb, device: /dev/drbd0, mountPoint: /data, port: 7788 }
`,
    );
    // Hide DRBD, even if this machine has it, but keep `ip` so that the server's addresses can be read.
    const found = await new Deno.Command("sh", { args: ["-c", "command -v ip"] }).output();
    await Deno.symlink(new TextDecoder().decode(found.stdout).trim(), join(directory, "ip"));
    const none = { PATH: directory };
    const { status, out, err } = await spawned(["mirror", "status", "--server", "server1", "--json"], none, directory);
    assert.equal(status, 0, err);
    const { mirror, peer } = JSON.parse(out);
    assert.deepEqual([mirror, peer], ["md1", "server2"]);
    const doing = ["mirror", "verify", "--server", "server1"];
    assertFailure(await spawned([...doing, "--json"], none, directory), "without --yes");
    assertFailure(await spawned([...doing, "--yes", "--json"], none, directory), "without DRBD");
  }));

Deno.test("--json: an agent logs a line of JSON for each line of its journal", () =>
  inDirectory(async (directory) => {
    const file = join(directory, "cluster.yaml");
    await Deno.writeTextFile(join(directory, "baton.key"), "ab".repeat(32), { mode: 0o600 });
    await Deno.writeTextFile(
      file,
      `cluster: c
state: state
status: 127.0.0.1:${freePort()}
servers: { server1: { interconnect: "127.0.0.1:${freePort()}" } }
groups: { g: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
`,
    );
    await using agent = batonCommand(["run", "-c", file, "--server", "server1", "--no-power", "--json"], {
      stdout: "piped",
      stderr: "null",
    }).spawn();
    const late = setTimeout(() => agent.kill("SIGKILL"), 120_000);
    let text = "";
    for await (const part of agent.stdout.pipeThrough(new TextDecoderStream())) {
      if (!text.includes('"online"') && `${text}${part}`.includes('"online"')) agent.kill("SIGTERM");
      text += part;
    }
    clearTimeout(late);
    const lines = text.trimEnd().split("\n").map((line) => JSON.parse(line));
    assert.ok(lines.length > 3, text);
    for (const line of lines) assert.deepEqual([typeof line.time, typeof line.text], ["string", "string"], text);
    assertFailure(await spawned(["run", "-c", join(directory, "gone"), "--json"], {}, directory), "run");
  }));
