import assert from "node:assert/strict";
import { join } from "node:path";
import type { Plugin, PluginKind } from "../../../core/plugin/contract.ts";
import { dropInDirs, PluginError } from "../../../core/plugin/loader.ts";
import { loadPlugin, type PluginTable, yieldsToDropIn } from "../../../core/plugin/registry.ts";
import { inDirectory } from "../../kit/directory.ts";

const builtIns: PluginTable = {
  resource: { "aws-vip": () => import("../../../plugins/aws-vip/resource.ts") },
  monitor: {
    "tcp": () => import("../../../plugins/tcp/monitor.ts"),
    "service": () => import("../../../plugins/service/monitor.ts"),
  },
  quorum: {},
  fence: {},
};

const MONITOR = `export default {
  kind: "monitor",
  description: "Checks something.",
  options: { host: { type: "string", description: "who" } },
  async check() { return { status: "normal", message: "fine" }; },
};`;

/** Writes drop-ins, loads a type, and removes them. */
function load(files: Record<string, string>, type: string, kind: PluginKind = "monitor"): Promise<Plugin> {
  return inDirectory(async (directory) => {
    try {
      for (const [name, text] of Object.entries(files)) {
        await Deno.mkdir(join(directory, name, ".."), { recursive: true });
        await Deno.writeTextFile(join(directory, name), text);
      }
      return await loadPlugin(type, kind, { builtIns, dropInDirs: [directory, join(directory, "second"), "/nowhere"] });
    } catch (error) {
      if (error instanceof PluginError) error.message = error.message.replaceAll(directory, "DIR");
      throw error;
    }
  });
}

for (const extension of ["ts", "js", "mjs"]) {
  Deno.test(`a drop-in with the extension ${extension} is found by its name`, async () => {
    const plugin = await load({ [`port443.${extension}`]: MONITOR }, "port443");
    assert.equal(plugin.description, "Checks something.");
  });
}

Deno.test("a drop-in may be TypeScript with types, and be in the second directory", async () => {
  const text = `interface A { signal: AbortSignal }\n${MONITOR.replace("check()", "check(a: A): Promise<unknown>")}`;
  assert.equal((await load({ "second/mine.ts": text }, "mine")).kind, "monitor");
});

Deno.test("a built-in is loaded from the table", async () => {
  const plugin = await load({}, "aws-vip", "resource");
  assert.ok(plugin.kind === "resource" && plugin.address);
});

Deno.test("a drop-in keeps a name that a later release has given to a built-in", async () => {
  assert.equal((await load({ "service.js": MONITOR }, "service")).description, "Checks something.");
  assert.match((await load({}, "service")).description, /systemd unit/);
  assert.equal((await load({ "redis.js": MONITOR }, "redis")).description, "Checks something.");
  assert.equal((await load({ "sql-server.js": MONITOR }, "sql-server")).description, "Checks something.");
});

Deno.test("every type that the preview lacked yields to a drop-in, also a future one", () => {
  for (const type of ["postgresql", "mysql", "filesystem", "bgp", "redis", "sql-server", "future"]) {
    assert.ok(yieldsToDropIn("monitor", type) && yieldsToDropIn("resource", type), type);
  }
  assert.ok(!yieldsToDropIn("resource", "service"));
});

Deno.test("an edited drop-in is reloaded", () =>
  inDirectory(async (directory) => {
    const file = join(directory, "mine.js");
    const descriptions: string[] = [];
    for (const [index, message] of ["Old.", "New."].entries()) {
      await Deno.writeTextFile(file, MONITOR.replace("Checks something.", message));
      await Deno.utime(file, 1_000 + index, 1_000 + index);
      descriptions.push((await loadPlugin("mine", "monitor", { builtIns, dropInDirs: [directory] })).description);
    }
    assert.deepEqual(descriptions, ["Old.", "New."]);
  }));

const withMember = (member: string, value: string) => MONITOR.replace(/};$/, `  ${member}: ${value},\n};`);
const refusals: [string, Record<string, string>, string, PluginKind, RegExp][] = [
  ["a name that is no type name", {}, "../evil", "monitor", /"\.\.\/evil" .*type name.*lowercase/],
  ["an upper case name", {}, "Tcp", "monitor", /"Tcp" .*type name/],
  [
    "an unknown type, with the nearest",
    {},
    "tpc",
    "monitor",
    /monitor type tpc: .*tcp\?.*tpc\.ts, \.js/,
  ],
  ["an unknown type that is like none", {}, "nothing-like-it", "monitor", /built-in types are service, tcp/],
  ["a built-in of another kind", {}, "aws-vip", "monitor", /aws-vip is a resource type, not a monitor type/],
  ["names of every object", {}, "constructor", "monitor", /no monitor type constructor/],
  [
    "two files of one name",
    { "a.ts": MONITOR, "second/a.js": MONITOR },
    "a",
    "monitor",
    /two files define .*DIR\/a\.ts and DIR\/second\/a\.js/,
  ],
  [
    "a file with the name of a built-in",
    { "tcp.ts": MONITOR },
    "tcp",
    "monitor",
    /built-in monitor type, so DIR\/tcp\.ts is never used/,
  ],
  ["no default export", { "a.ts": "export const x = 1;" }, "a", "monitor", /DIR\/a\.ts has no default export/],
  [
    "a default export that is no object",
    { "a.ts": "export default 7;" },
    "a",
    "monitor",
    /object with kind/,
  ],
  [
    "an unknown kind",
    { "a.ts": MONITOR.replace('"monitor"', '"watcher"') },
    "a",
    "monitor",
    /`kind` is "watcher".*one of/,
  ],
  [
    "another kind than it is used as",
    { "a.ts": MONITOR },
    "a",
    "quorum",
    /"a" .*monitor plugin.*quorum plugin/,
  ],
  [
    "no description",
    { "a.ts": MONITOR.replace("Checks something.", "") },
    "a",
    "monitor",
    /`description` is "".*sentence/,
  ],
  [
    "no function",
    { "a.ts": MONITOR.replace("async check() {", "async chekc() {") },
    "a",
    "monitor",
    /`check` is missing.*function/,
  ],
  [
    "an unknown member",
    { "a.ts": withMember("retries", "3") },
    "a",
    "monitor",
    /`retries` .*monitor plugin.*valid properties/,
  ],
  [
    "a wrong option type",
    { "a.ts": MONITOR.replace('"string"', '"text"') },
    "a",
    "monitor",
    /options\.host\.type is "text".*string/,
  ],
  [
    "an option without description",
    { "a.ts": MONITOR.replace(', description: "who"', "") },
    "a",
    "monitor",
    /options\.host\.description is missing/,
  ],
  [
    "wrong defaults",
    { "a.ts": withMember("defaults", "{ intervalMs: '1s' }") },
    "a",
    "monitor",
    /`defaults\.intervalMs` is "1s".*non-negative integer.*milliseconds/,
  ],
  [
    "a syntax error, with its place",
    { "a.ts": "export default {\n  kind: 'monitor'\n  foo bar };" },
    "a",
    "monitor",
    /^DIR\/a\.ts:3:3 .*TypeScript or JavaScript: [A-Z]/,
  ],
  [
    "a syntax error in JavaScript",
    { "a.mjs": "export default {\n  foo bar\n};" },
    "a",
    "monitor",
    /^DIR\/a\.mjs:2:\d+ is not valid/,
  ],
  [
    "a module that throws, with its place",
    { "a.ts": "\nthrow new TypeError('boom');" },
    "a",
    "monitor",
    /^DIR\/a\.ts:2:7 could not be loaded: boom/,
  ],
  [
    "an import that is not there",
    { "a.ts": `import "./nope.ts";\n${MONITOR}` },
    "a",
    "monitor",
    /^DIR\/a\.ts:1:8 could not be loaded: Module not found/,
  ],
];
for (const [what, files, type, kind, expected] of refusals) {
  Deno.test(`refused: ${what}`, async () => {
    await assert.rejects(load(files, type, kind), (error) => {
      assert.ok(error instanceof PluginError);
      assert.match(error.message, expected);
      assert.equal(error.type, type);
      assert.ok(!error.message.includes("\n") && !error.message.includes("file://"), error.message);
      return true;
    });
  });
}

Deno.test("drop-ins are next to cluster.yaml and next to the executable", () => {
  assert.deepEqual(dropInDirs("/etc/baton/cluster.yaml"), ["/etc/baton/plugins"]);
  assert.deepEqual(dropInDirs("/etc/baton/cluster.yaml", "/usr/bin/baton"), ["/etc/baton/plugins", "/usr/bin/plugins"]);
  assert.deepEqual(dropInDirs("/opt/cluster.yaml", "/opt/baton"), ["/opt/plugins"]);
});
