/** Before an upgrade, `baton check --here` reports whether this version can use the stored state. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { batonCommand } from "../../kit/baton.ts";
import { freePorts } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { executableOf, FIRST, LATEST } from "./releases.ts";

const WITNESS = `export default {
  kind: "quorum",
  vote: "sound",
  description: "Has one record, of a later version.",
  options: {},
  read: async (_, key) => key === "c/second" ? { version: "1", text: '{"format":99}' } : null,
  write: async () => "conflict",
};
`;

Deno.test("check --here names a record that it can't read, alone and beside the agent of a release", () =>
  inDirectory(async (cwd) => {
    const [one, two, status] = freePorts(3);
    const group = (name: string) =>
      `${name}: { resources: { ${name}-app: { type: script, start: ["true"], stop: ["true"] } } }`;
    await Deno.writeTextFile(
      join(cwd, "cluster.yaml"),
      `cluster: c
state: state
status: 127.0.0.1:${status}
servers: { server1: { interconnect: "127.0.0.1:${one}" }, server2: { interconnect: "127.0.0.1:${two}" } }
quorum: { store: { type: later } }
groups: { ${group("first")}, ${group("second")} }
`,
    );
    await Deno.writeTextFile(join(cwd, "baton.key"), "k".repeat(64), { mode: 0o600 });
    for (const directory of ["plugins", "state", "machine/nics"]) {
      await Deno.mkdir(join(cwd, directory), { recursive: true, mode: 0o700 });
    }
    await Deno.writeTextFile(join(cwd, "plugins/later.js"), WITNESS, { mode: 0o600 });
    const env = { BATON_SANDBOX: join(cwd, "machine"), AWS_EC2_METADATA_DISABLED: "true" };
    const check = async (version: RegExp) => {
      const { code, stdout } = await batonCommand(["check", "--here", "--server", "server1", "--json"], { cwd, env })
        .output();
      const [report] = JSON.parse(new TextDecoder().decode(stdout)).reports;
      const findingLines = (report.findings as { status: string; group: string; message: string }[])
        .map(({ status, group, message }) => `${status} ${group}: ${message}`).join("\n");
      assert.equal(code, 2);
      assert.match(report.version, version);
      assert.match(findingLines, /^error second: this Baton version can't read the witness record c\/second /m);
      assert.doesNotMatch(findingLines, /c\/first/);
      return findingLines;
    };

    const torn = join(cwd, "state/state.json");
    await Deno.writeTextFile(torn, "{", { mode: 0o600 });
    assert.match(await check(/./), /^warning \*: \S+state\.json is corrupt/m);
    const files = [...Deno.readDirSync(join(cwd, "state"))].filter(({ isFile }) => isFile);
    assert.deepEqual(files.map(({ name }) => name), ["state.json"]);
    assert.equal(await Deno.readTextFile(torn), "{");
    await Deno.remove(torn);

    for (const release of [FIRST, LATEST]) {
      const executable = await executableOf(release);
      const quiet = { cwd, env, stdin: "null", stdout: "null", stderr: "null" } as const;
      const agent = new Deno.Command(executable, { args: ["run", "--server", "server1"], ...quiet }).spawn();
      try {
        await until(
          "the agent answers",
          () =>
            fetch(`http://127.0.0.1:${status}/api/v1/status`).then(
              async (answer) => await answer.text() !== "",
              () => false,
            ),
        );
        await check(new RegExp(`^${release.name}$`));
      } finally {
        agent.kill("SIGTERM");
        await agent.status;
      }
    }
  }));
