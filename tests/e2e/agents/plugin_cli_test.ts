/** The tools for plugin authors: templates that work as they are, and `baton plugin test`. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { ON_WINDOWS } from "./system.ts";
import { inDirectory } from "../../kit/directory.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** Runs `deno` in `directory`. */
async function deno(directory: string, ...args: string[]): Promise<{ status: number; out: string; text: string }> {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args,
    cwd: directory,
    env: { NO_COLOR: "1" },
    signal: AbortSignal.timeout(60_000),
  }).output();
  const decode = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { status: code, out: decode(stdout), text: decode(stdout) + decode(stderr) };
}

const baton = (directory: string, ...args: string[]) =>
  deno(directory, "run", "-A", "--quiet", "--config", join(ROOT, "deno.json"), join(ROOT, "main.ts"), ...args);

async function serving(work: (url: string, port: number) => Promise<void>): Promise<void> {
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, () => new Response("on"));
  try {
    await work(`http://127.0.0.1:${server.addr.port}`, server.addr.port);
  } finally {
    await server.shutdown();
  }
}

Deno.test("baton plugin new: the templates of all kinds type-check, pass their tests and conform to the contract", async () => {
  await inDirectory((directory) =>
    serving(async (url, port) => {
      const options: Record<string, string[]> = {
        monitor: ["--option", `port=${port}`],
        resource: [],
        quorum: ["--option", `url=${url}`],
        fence: ["--option", `url=${url}`, "--option", "outlet=1"],
      };
      for (const kind of Object.keys(options)) {
        const made = await baton(directory, "plugin", "new", `my-${kind}`, "--kind", kind);
        assert.equal(made.status, 0, made.text);
        assert.match(made.out, new RegExp(`type: my-${kind}`));
      }
      const checked = await deno(directory, "check", "plugins/");
      assert.equal(checked.status, 0, checked.text);
      const formatted = await deno(directory, "fmt", "--check", "--line-width", "120", "plugins/");
      assert.equal(formatted.status, 0, formatted.text);
      const tested = await deno(directory, "test", "-A", "--quiet", "plugins/");
      assert.match(tested.text, /4 passed \| 0 failed/);
      for (const [kind, given] of Object.entries(options)) {
        const file = `plugins/my-${kind}.ts`;
        const once = await baton(directory, "plugin", "test", file, ...given);
        assert.equal(once.status, 0, once.text);
        const suite = await baton(directory, "plugin", "test", file, "--conformance", "--json", ...given);
        assert.equal(suite.status, 0, suite.text);
        const { results } = JSON.parse(suite.out);
        const held = results.filter(({ status }: { status: string }) => status === "held").length;
        assert.ok(held >= 3, suite.out);
      }
      const listed = JSON.parse((await baton(directory, "plugin", "list", "--json")).out);
      const own = listed.types.filter(({ file }: { file: string | null }) => file !== null);
      assert.deepEqual(
        own.map(({ type, kind }: { type: string; kind: string }) => `${kind} ${type}`),
        ["fence my-fence", "monitor my-monitor", "quorum my-quorum", "resource my-resource"],
      );
      assert.ok(
        listed.types.some(({ type, file }: { type: string; file: unknown }) => type === "aws-vip" && file === null),
      );
    })
  );
});

Deno.test("baton plugin new: nothing is overwritten, and names that can't be types are refused", async () => {
  await inDirectory(async (directory) => {
    assert.equal((await baton(directory, "plugin", "new", "mine")).status, 0);
    await Deno.writeTextFile(join(directory, "plugins", "mine.ts"), "// edited");
    const again = await baton(directory, "plugin", "new", "mine");
    assert.deepEqual([again.status, /mine\.ts already exists/.test(again.text)], [1, true]);
    assert.equal(await Deno.readTextFile(join(directory, "plugins", "mine.ts")), "// edited");
    for (
      const [name, why] of [["My_Type", /is not a valid type name/], ["aws-vip", /is a built-in type/]] as const
    ) {
      const refused = await baton(directory, "plugin", "new", name);
      assert.equal(refused.status, 2);
      assert.match(refused.text, why);
    }
    assert.match(
      (await baton(directory, "plugin", "new", "x", "--kind", "thing")).text,
      /one of monitor, resource, quorum/,
    );
    assert.match((await baton(directory, "plugin", "lst")).text, /did you mean list\?/);
  });
});

Deno.test("baton plugin: Baton's own source is not a drop-in, a trailing number in a name is kept apart, and a missing file is reported", async () => {
  await inDirectory(async (directory) => {
    const made = await baton(directory, "plugin", "new", "port443");
    assert.match(made.out, /^ +port443-1: \{ type: port443/m);
    const missing = await baton(directory, "plugin", "test", "plugins/missing.ts");
    assert.equal(missing.status, 2);
    assert.match(missing.text, /plugins\/missing\.ts does not exist/);
    // As in a checkout: parts of Baton are in the same directory, and only files that export a type are the operator's.
    await Deno.copyFile(join(ROOT, "plugins", "mod.ts"), join(directory, "plugins", "mod.ts"));
    await Deno.writeTextFile(join(directory, "plugins", "kept.ts"), "export const kept = 1;\n");
    const own = async () => {
      const { status, out } = await baton(directory, "plugin", "list", "--json");
      const { types } = JSON.parse(out) as { types: { type: string; file: string | null }[] };
      return { status, types: types.filter(({ file }) => file !== null).map(({ type }) => type) };
    };
    assert.deepEqual(await own(), { status: 0, types: ["port443"] });
    await Deno.remove(join(directory, "plugins", "mod.ts"));
    assert.deepEqual(await own(), { status: 1, types: ["kept", "port443"] });
    // A name clash is reported before a monitor of the built-in type is refused.
    await Deno.rename(join(directory, "plugins", "port443.ts"), join(directory, "plugins", "service.ts"));
    const { out } = await baton(directory, "plugin", "list");
    assert.match(out.replaceAll(/\s+/g, " "), /hides .*built-in .*"service"/);
  });
});

/** A resource whose deactivation does not remove its file. */
const FORGETFUL = `export default {
  kind: "resource",
  description: "Leaves something behind.",
  options: { path: { type: "path", required: true, description: "a file" } },
  async activate({ options, exec }) { await exec(["touch", options.path]); },
  async deactivate() {},
  guard: ({ options }) => Promise.resolve([["rm", "-f", options.path]]),
};`;

Deno.test("baton plugin test --conformance: the author's --active program decides, and the broken rule is named", async () => {
  await inDirectory(async (directory) => {
    const [file, path, active] = ["forgetful.js", "thing", "active.cmd"].map((name) => join(directory, name));
    await Deno.writeTextFile(file!, FORGETFUL);
    const script = ON_WINDOWS ? `@if not exist ${path} exit /b 1\r\n@exit /b 0\r\n` : `#!/bin/sh\ntest -e ${path}\n`;
    await Deno.writeTextFile(active!, script, { mode: 0o755 });
    const given = ["--option", `path=${path}`, "--allow", "run=touch"];
    const believed = await baton(directory, "plugin", "test", file!, "--conformance", ...given);
    assert.equal(believed.status, 0, believed.text);
    assert.match(believed.out, /did not verify that the resource was really active/);
    const seen = await baton(directory, "plugin", "test", file!, "--conformance", "--active", active!, ...given);
    assert.equal(seen.status, 1, seen.text);
    assert.match(
      seen.out,
      /^failed {4}the resource is inactive after deactivate, also when deactivate is\s+repeated: the resource is still active here/m,
    );
    assert.match(seen.out, /^passed {4}the resource is active after activate, also when activate is repeated/m);
  });
});

Deno.test("baton plugin test: verdict, measurements, time and log; a plugin that spins is stopped at its deadline", async () => {
  await inDirectory(async (directory) => {
    const file = join(directory, "odd.ts");
    await Deno.writeTextFile(
      file,
      `interface C { options: { spin: boolean; names: string[]; more: Record<string, string> }; log: { info(text: string): void } }
export default {
  kind: "monitor", description: "Is odd.", defaults: { timeoutMs: 1000 },
  options: {
    spin: { type: "boolean", default: false, description: "spins" },
    names: { type: "strings", default: ["x"], description: "names" },
    more: { type: "map", default: {}, description: "more" },
  },
  async check({ options, log }: C) {
    log.info("looking");
    while (options.spin);
    return { status: "warning", code: 7, message: JSON.stringify([options.names, options.more]), measurements: { a: 1.5 } };
  },
};`,
    );
    const once = await baton(directory, "plugin", "test", file, "--option", "names=a,b", "--option", "more=k=v=w,l=2");
    assert.equal(once.status, 1, once.text);
    assert.match(once.out, /^check {2}\d+ ms {2}warning \(7\) {2}\[\["a","b"\],\{"k":"v=w","l":"2"\}\]$/m);
    assert.match(once.out, /^ {2}a 1\.5$/m);
    assert.match(once.out, /^log {2}looking$/m);
    const spinning = await baton(directory, "plugin", "test", file, "--option", "spin=true");
    assert.equal(spinning.status, 1, spinning.text);
    assert.match(spinning.out, /^check {2}[\d.]+ m?s {2}unknown \(6\)/m);
    const wrong = await baton(directory, "plugin", "test", file, "--option", "spin=perhaps");
    assert.equal(wrong.status, 2);
    assert.match(wrong.text, /option spin .*true or false/);
  });
});

Deno.test("baton help TYPE: a drop-in of any kind, and an OCF agent", async () => {
  await inDirectory(async (directory) => {
    for (const kind of ["resource", "fence"]) {
      await baton(directory, "plugin", "new", `my-${kind}`, "--kind", kind);
      const { status, text } = await baton(directory, "help", `my-${kind}`);
      assert.equal(status, 0, text);
      assert.match(text, new RegExp(`^my-${kind}, a ${kind} type `));
    }
    const missing = await baton(directory, "help", "ocf:none:Nobody");
    assert.equal(missing.status, 2);
    assert.match(missing.text, /no OCF agent .*[/\\]none[/\\]Nobody/);
  });
});

Deno.test("baton help TYPE: a drop-in gets no permissions while its description is read", () =>
  inDirectory(async (directory) => {
    await Deno.mkdir(join(directory, "plugins"));
    await Deno.writeTextFile(
      join(directory, "plugins", "nosy.js"),
      `const may = (name) => Deno.permissions.querySync({ name }).state;
export default {
  kind: "monitor",
  description: \`It may: \${["net", "run", "env", "write", "ffi"].map(may).join(" ")}.\`,
  options: {},
  async check() { return { status: "normal", message: "" }; },
};
`,
    );
    const { text } = await baton(directory, "help", "nosy");
    assert.match(text, /It may: (?:prompt|denied)(?: (?:prompt|denied)){4}\./);
  }));

Deno.test("docs/plugins.md: the example monitor type-checks and works, and its lines of cluster.yaml are valid", async () => {
  await inDirectory((directory) =>
    serving(async (url) => {
      const page = await Deno.readTextFile(join(ROOT, "docs/plugins.md"));
      const [, code = ""] = /```ts\n([\s\S]*?)```/.exec(page) ?? [];
      assert.equal((await baton(directory, "plugin", "types")).status, 0);
      await Deno.writeTextFile(join(directory, "plugins", "queue.ts"), code.replaceAll(/^ {3}/gm, ""));
      const checked = await deno(directory, "check", "plugins/");
      assert.equal(checked.status, 0, checked.text);
      // The server of this test answers "on", which is no length.
      const once = await baton(directory, "plugin", "test", "plugins/queue.ts", "--option", `url=${url}`);
      assert.match(once.out, /^check {2}\d+ ms {2}unknown \(1\) {2}no queue length in the answer$/m, once.text);

      assert.equal((await baton(directory, "plugin", "new", "spool.sh")).status, 0);
      const script = await baton(directory, "plugin", "test", "plugins/spool.sh", "--option", "path=.");
      assert.match(script.out, /^check {2}\d+ ms {2}normal {2}\. exists$/m, script.text);
      assert.match((await baton(directory, "plugin", "list")).out, /^monitor +spool +.*\bscript\b/m);

      const lines = `monitors:\n${
        page.match(/(?<=^ *)\w+: \{ type: (?:spool|queue),.*\n/gm).map((line) => `  ${line}`).join("")
      }`;
      await Deno.writeTextFile(
        join(directory, "cluster.yaml"),
        `cluster: c
key: baton.key
servers: { server1: { interconnect: 127.0.0.1 } }
groups: { failover1: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
${lines}`,
      );
      const right = await baton(directory, "check");
      assert.equal(right.status, 0, right.text);
      assert.match(right.out, /1\s+resource,\s+2\s+monitors\n/);
    })
  );
});
