import assert from "node:assert/strict";
import { join } from "node:path";
import { batonCommand } from "../../kit/baton.ts";
import { inDirectory } from "../../kit/directory.ts";

const FILE = `cluster: owned
key: baton.key
state: state
status: 127.0.0.1:9
servers:
  server1: { interconnect: 127.0.0.1:1 }
  server2: { interconnect: 127.0.0.1:2 }
groups:
  failover1:
    resources:
      app1: { type: script, start: ["true"], stop: ["true"] }
monitors:
  mine1: { type: mine }
`;

const DROP_IN = `import { text } from "./lib/text.js";
export default {
  kind: "monitor",
  description: "Says that all is well.",
  options: {},
  async check() { return { status: "normal", message: text }; },
};
`;

const cases: [string, RegExp][] = [
  [
    "cluster.yaml",
    /^error: \S+cluster\.yaml is owned by .* 0666: it is world-writable.*run `chmod go-w \S+cluster\.yaml`.*300\)?\n$/,
  ],
  ["plugins/mine.js", /mine\.js is owned by .* 0666: it is world-writable.*304/],
  ["plugins/lib/text.js", /text\.js is owned by .* 0666: it is world-writable.*304/],
  ["baton.key", /the key file \S+baton\.key is owned by .* 0666: it is world-writable.*306/],
];

/** Runs `work` in a directory with a configuration, a key and a drop-in, where the file `open` is world-writable. */
async function withOpen(
  open: string,
  work: (directory: string, baton: (...argv: string[]) => Promise<{ code: number; output: string }>) => Promise<void>,
): Promise<void> {
  await inDirectory(async (directory) => {
    await Deno.mkdir(join(directory, "machine", "nics"), { recursive: true });
    await Deno.mkdir(join(directory, "plugins", "lib"), { recursive: true });
    await Deno.writeTextFile(join(directory, "cluster.yaml"), FILE);
    await Deno.writeTextFile(join(directory, "plugins", "mine.js"), DROP_IN);
    await Deno.writeTextFile(join(directory, "plugins", "lib", "text.js"), `export const text = "fine";\n`);
    await Deno.writeTextFile(join(directory, "baton.key"), crypto.randomUUID(), { mode: 0o600 });
    await Deno.chmod(join(directory, open), 0o666);
    await work(directory, async (...argv) => {
      const { code, stderr } = await batonCommand([...argv, "-c", join(directory, "cluster.yaml")], {
        env: { NO_COLOR: "1", BATON_SANDBOX: join(directory, "machine") },
        stdin: "null",
        signal: AbortSignal.timeout(60_000),
      }).output();
      const lines = new TextDecoder().decode(stderr).split("\n");
      return { code, output: lines.filter((line) => !line.includes("warning:")).join("\n") };
    });
  });
}

for (const [open, message] of cases) {
  Deno.test({
    name: `an agent does not start when ${open} is world-writable`,
    ignore: Deno.build.os === "windows",
    fn: () =>
      withOpen(open, async (_, baton) => {
        const { code, output } = await baton("run", "--server", "server1");
        assert.equal(code, 2, output);
        assert.match(output, message);
      }),
  });
}

for (const [open, message] of cases.slice(0, 3)) {
  Deno.test({
    name: `a preflight without an agent runs nothing when ${open} is world-writable`,
    ignore: Deno.build.os === "windows",
    fn: () =>
      withOpen(open, async (_, baton) => {
        const { code, output } = await baton("check", "--here", "--server", "server1");
        assert.equal(code, 2, output);
        assert.match(output, message);
      }),
  });
}

Deno.test({
  name: "a command that only reads the configuration grants no permissions to a world-writable drop-in",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withOpen("plugins/mine.js", async (directory, baton) => {
      const ran = join(directory, "ran");
      const run = `new Deno.Command("sh", { args: ["-c", 'echo > "$0"', ${JSON.stringify(ran)}] }).outputSync()`;
      await Deno.writeTextFile(join(directory, "plugins", "mine.js"), `try { ${run}; } catch {}\n${DROP_IN}`);
      await Deno.writeTextFile(join(directory, "cluster.yaml"), `${FILE}plugins: { mine: { allow: { run: [sh] } } }\n`);
      const hasRun = () => Deno.stat(ran).then(() => true, () => false);
      const checked = await baton("check");
      assert.deepEqual([checked.code, await hasRun()], [0, false], checked.output);
      const asked = await baton("status");
      assert.match(asked.output, /^error: no agent responds at/);
      assert.equal(await hasRun(), false);
      await Deno.writeTextFile(join(directory, "plugins", "mine.js"), `${run};\n${DROP_IN}`);
      const refused = (await baton("check")).output;
      assert.match(refused, /"mine".*withheld.*not allowed to run .*mine\.js is owned by/);
      // A drop-in that no other user may change gets the permissions that the configuration grants.
      await Deno.chmod(join(directory, "plugins", "mine.js"), 0o644);
      assert.equal((await baton("check")).code, 0);
      assert.equal(await hasRun(), true);
    }),
});

Deno.test({
  name: "check --here reads a file in the home of a user who may become root, and refuses that of another",
  ignore: Deno.uid() !== 0,
  async fn() {
    await inDirectory(async (directory) => {
      await Deno.mkdir(join(directory, "machine", "nics"), { recursive: true });
      await Deno.writeTextFile(join(directory, "cluster.yaml"), FILE.replace(/monitors:[^]*/, ""));
      await Deno.writeTextFile(join(directory, "baton.key"), crypto.randomUUID().repeat(2), { mode: 0o600 });
      await Deno.writeTextFile(join(directory, "sudo"), '#!/bin/sh\n[ "$*" = "-n -l -U admin /bin/sh" ]\n', {
        mode: 0o755,
      });
      for (const name of ["", "cluster.yaml", "baton.key"]) await Deno.chown(join(directory, name), 4242, 4242);
      const check = async (SUDO_USER: string) => {
        const sudo = { SUDO_USER, SUDO_UID: "4242", SUDO_GID: "4242", PATH: `${directory}:${Deno.env.get("PATH")}` };
        const env = { ...sudo, NO_COLOR: "1", BATON_SANDBOX: join(directory, "machine") };
        const args = ["check", "--here", "--server", "server1", "-c", join(directory, "cluster.yaml")];
        const { stdout, stderr } = await batonCommand(args, { env, stdin: "null" }).output();
        return [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
      };
      const [report, complaints] = await check("admin");
      assert.match(report, /^server1: /);
      assert.doesNotMatch(report + complaints, /owned\s+by/);
      assert.match((await check("limited"))[1], /is owned by uid 4242/);
    });
  },
});
