/** The output of `baton explain` and `baton help TYPE`. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { COMMANDS } from "../../../../core/app/commands.ts";
import { typeNames } from "../../../../core/cli/help_type.ts";
import { causesOf, CODES, meaningOf } from "../../../../core/explain/codes.ts";
import { REASONS } from "../../../../core/explain/reasons.ts";
import { endpointOf } from "../../../unit/http/endpoint.ts";
import { builtIns } from "../../../../plugins/mod.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { onGuide, vip } from "../explain/guide_bench.ts";
import { masked } from "../../messages.ts";
import { wordingOf } from "../../../kit/wording.ts";
import { baton } from "../../cli/accepting_agent.ts";

const wording = wordingOf(import.meta);

Deno.test("explain lists and explains every numeric code and its warning variant, without a cluster", async () => {
  const list = await baton(["explain"]);
  assert.equal(list.status, 0);
  for (const { code, title, meaning, causes } of CODES) {
    assert.match(list.out, new RegExp(`^ +${code} {2}${title}$`, "m"));
    for (const number of [code, ...(code < 99 ? [code + 100] : [])]) {
      const { status, out } = await baton(["explain", String(number)]);
      assert.equal(status, 0);
      assert.ok(out.startsWith(`${number}: ${title}`), out);
      const flat = out.replace(/\s+/g, " ");
      assert.ok(flat.includes(meaning));
      for (const { what, check, remedy } of causes) {
        for (const text of [what, check, remedy]) assert.ok(flat.includes(text), text);
      }
    }
  }
});

Deno.test("explain describes each journal code, and rejects an unknown numeric code", async () => {
  for (const [word, { meaning }] of Object.entries(REASONS)) {
    const { out } = await baton(["explain", word]);
    assert.ok(out.replace(/\s+/g, " ").startsWith(`${word}: ${meaning}`), out);
  }
  const { status, err } = await baton(["explain", "137"]);
  assert.equal(status, 2);
  assert.match(err, /^error: 137 .*script's exit status/);
});

Deno.test("explain --json has the same content, including the guide's rows", async () => {
  const one = JSON.parse((await baton(["explain", "105", "--json"])).out);
  assert.deepEqual([one.code, one.warning, one.causes.length > 5], [105, true, true]);
  assert.ok(one.guide.some(({ id }: { id: string }) => id === "az-5"));
  const all = JSON.parse((await baton(["explain", "--json"])).out);
  assert.equal(all.codes.length, CODES.length);
  assert.equal(all.reasons["lease-lost"].meaning, REASONS["lease-lost"].meaning);
});

Deno.test("explain 5 groups its causes under headings, and a code with a single area has no headings", async () => {
  const { out } = await baton(["explain", "5"]);
  const at = [
    "Requests to AWS:",
    "Port, HTTP and ping checks:",
    "No program listens on this port",
    "The witness store:",
  ]
    .map((text) => out.indexOf(text));
  assert.ok(at.every((place, index) => place > (at[index - 1] ?? 0)), out);
  assert.ok(!(await baton(["explain", "40"])).out.includes("This server:"));
});

Deno.test("explain without an agent looks a name up in the configuration, and reports an unknown name", (t) =>
  inDirectory(async (dir) => {
    const file = join(dir, "cluster.yaml");
    await Deno.writeTextFile(
      file,
      `cluster: c
state: state
status: 127.0.0.1:9
servers: { server1: { interconnect: "127.0.0.1:7710" } }
groups: { web: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
`,
    );
    const app = await baton(["explain", "app", "-c", file]);
    assert.equal(app.status, 0, app.err);
    assert.match(app.out, /^app is a resource of type script in group web: /);
    assert.match(app.out, /State: not known\s+No agent/);
    for (
      const [name, what] of [["web", /group .*\bapp\b.*\bserver1\b/], [
        "server1",
        /a server/,
      ]] as const
    ) {
      assert.match((await baton(["explain", name, "-c", file])).out, what);
    }
    const none = await baton(["explain", "nonsense", "-c", file]);
    assert.equal(none.status, 1);
    await wording(t, masked(none.err));
    const near = await baton(["explain", "lease-lots", "-c", file]);
    assert.match(near.err, /did you mean lease-lost\?/);
    const word = await baton(["explain", "lease-lost", "-c", file]);
    assert.deepEqual([word.status, word.out.startsWith("lease-lost: ")], [0, true]);
    const number = await baton(["explain", "5", "-c", file]);
    assert.deepEqual([number.status, number.out.startsWith("5: ")], [0, true]);
    for (const argv of [["move", "web", "server1"], ["start", "web"]]) {
      const refused = await baton([...argv, "-c", file]);
      assert.equal(refused.status, 1);
      assert.match(refused.err, /^error: no agent responds at http:\/\/127\.0\.0\.1:9 /);
      assert.ok(!refused.err.includes("operator.token"), refused.err);
    }
  }));

Deno.test("explain NAME asks the agent's status endpoint", () =>
  onGuide(vip({ vpc: "vpc-0000dead" }), async (bench) => {
    await bench.shows("awsvip1", /\(5 : The vpc ID 'vpc-0000dead' does not exist/);
    const server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen: () => {} },
      endpointOf({ view: () => bench.status() }),
    );
    const url = `http://127.0.0.1:${server.addr.port}`;
    try {
      const { status, out } = await baton(["explain", "awsvip1", "--url", url]);
      assert.equal(status, 0);
      assert.match(out, /^awsvip1 .*\baws-vip\b.*\bfailover1\b/m);
      const [cause] = causesOf(meaningOf(5)!.entry, { symptom: "no-vpc" }).shown;
      assert.ok(out.replace(/\s+/g, " ").includes(cause!.what), out);
      assert.match(out, /journal:[\s\S]*awsvip1\. \(5 : /);
      const [json] = JSON.parse((await baton(["explain", "awsvip1", "--url", url, "--json"])).out);
      assert.deepEqual([json.kind, json.failures[0].code, json.codes[0].code], ["resource", 5, 5]);
      const wrong = await baton(["explain", "awsvop1", "--url", url]);
      assert.equal(wrong.status, 1);
      assert.match(wrong.err, /cluster c has nothing named awsvop1; did you mean awsvip1\?/);
    } finally {
      await server.shutdown();
    }
  }));

Deno.test("help TYPE has the description, the kind and every option of each built-in type", async () => {
  for (const type of typeNames()) {
    const { status, out } = await baton(["help", type]);
    assert.equal(status, 0);
    const flat = out.replace(/\s+/g, " ");
    for (const [kind, table] of Object.entries(builtIns)) {
      if (!Object.hasOwn(table, type)) continue;
      const { description, options } = (await table[type]!()).default;
      assert.match(out, new RegExp(`^${type}, a ${kind} type `, "m"));
      assert.ok(flat.includes(description));
      for (const [name, spec] of Object.entries(options)) {
        assert.match(out, new RegExp(`^ {2}${name} +${spec.type}${spec.required ? ", required" : ""}`, "m"), name);
        assert.ok(flat.includes(spec.description), name);
        if (spec.default !== undefined) assert.ok(flat.includes(`default ${spec.default}`), name);
      }
    }
  }
});

Deno.test("help TYPE knows the drop-ins next to cluster.yaml, and suggests the closest match for an unknown type", async () => {
  await inDirectory(async (dir) => {
    await Deno.mkdir(join(dir, "plugins"));
    const example = fileURLToPath(new URL("../../../../examples/plugins/port443.ts", import.meta.url));
    await Deno.copyFile(example, join(dir, "plugins", "port443.ts"));
    const { status, out } = await baton(["help", "port443", "-c", join(dir, "cluster.yaml")]);
    assert.equal(status, 0);
    assert.match(out, /^port443, a monitor type/);
    assert.match(out, /port +integer, default 443, at least 1, at most 65535/);
    await Deno.writeTextFile(join(dir, "plugins", "bad.ts"), "export default { kind: 'monitor' };");
    const bad = await baton(["help", "bad", "-c", join(dir, "cluster.yaml")]);
    assert.equal(bad.status, 2);
    assert.match(bad.err, /bad/);
  });
  const { status, err } = await baton(["help", "aws-vop"]);
  assert.equal(status, 2);
  assert.match(err, /aws-vop; did you mean aws-vip\?/);
});

Deno.test("no type has the name of a command, so help is unambiguous", () => {
  const commands = new Set(COMMANDS.map(({ name }) => name));
  assert.deepEqual(typeNames().filter((type) => commands.has(type)), []);
});
