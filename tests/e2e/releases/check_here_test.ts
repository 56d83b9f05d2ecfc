/** Before an upgrade, `baton check --here` reports whether this version can use the stored state. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { executableOf, FIRST, LATEST } from "./releases.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { answerOf } from "../../kit/agents.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import type { Machine } from "../../../sandbox/demo/machine.ts";

const WITNESS = `export default {
  kind: "quorum",
  vote: "sound",
  description: "Has one record, of a later version.",
  options: {},
  read: async (_, key) => key === "c/second" ? { version: "1", text: '{"format":99}' } : null,
  write: async () => "conflict",
};
`;

Deno.test("check --here names a record that it can't read, alone and beside the agent of a release", async () => {
  await using cluster = await Cluster.on(loopback);
  const group = (name: string) =>
    `${name}: { resources: { ${name}-app: { type: script, start: ["true"], stop: ["true"] } } }`;
  const file = ({ statusUrl }: Machine) =>
    `cluster: c
state: state
status: ${new URL(statusUrl).host}
servers: { server1: { interconnect: "127.0.0.1:${freePort()}" }, server2: { interconnect: "127.0.0.1:${freePort()}" } }
quorum: { store: { type: later } }
groups: { ${group("first")}, ${group("second")} }
`;
  const env = { AWS_EC2_METADATA_DISABLED: "true" };
  const machine = await cluster.add("server1", file, { env, files: { "plugins/later.js": WITNESS } });
  await Deno.mkdir(join(machine.directory, "state"), { mode: 0o700 });
  const check = async (version: RegExp) => {
    const { status, answer } = await machine.baton("check", "--here", "--server", "server1", "--json");
    const [report] = JSON.parse(answer).reports;
    const findingLines = (report.findings as { status: string; group: string; message: string }[])
      .map(({ status, group, message }) => `${status} ${group}: ${message}`).join("\n");
    assert.equal(status, 2);
    assert.match(report.version, version);
    assert.match(findingLines, /^error second: this Baton version can't read the witness record c\/second /m);
    assert.doesNotMatch(findingLines, /c\/first/);
    return findingLines;
  };

  const torn = join(machine.directory, "state/state.json");
  await Deno.writeTextFile(torn, "{", { mode: 0o600 });
  assert.match(await check(/./), /^warning \*: \S+state\.json is corrupt/m);
  const files = [...Deno.readDirSync(join(machine.directory, "state"))].filter(({ isFile }) => isFile);
  assert.deepEqual(files.map(({ name }) => name), ["state.json"]);
  assert.equal(await Deno.readTextFile(torn), "{");
  await Deno.remove(torn);

  for (const release of [FIRST, LATEST]) {
    machine.startAs([await executableOf(release)]);
    await answerOf(machine);
    await check(new RegExp(`^${release.name}$`));
    await machine.stop();
  }
});
