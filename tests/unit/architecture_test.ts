import assert from "node:assert/strict";
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { importCycles } from "./import_cycles.ts";
import { deadExports } from "./dead_exports.ts";
import { DIRECTORIES, packageOfFile, violations } from "./architecture_rules.ts";
import { bareCode, importsOf } from "./source_scanner.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));

const packageOf = (path: string) => packageOfFile(path).split("/", 2).join("/");

async function sources(directory: string): Promise<string[]> {
  const found: string[] = [];
  for await (const entry of Deno.readDir(join(ROOT, directory))) {
    const path = directory === "" ? entry.name : `${directory}/${entry.name}`;
    if (entry.isDirectory && !entry.name.startsWith(".")) found.push(...await sources(path));
    else if (entry.isFile && /\.(?:tsx?|js|mjs)$/.test(entry.name)) found.push(path);
  }
  return found;
}

async function allSources(): Promise<string[]> {
  const found: string[] = [];
  for await (const entry of Deno.readDir(ROOT)) {
    if (entry.isFile && entry.name === "main.ts") found.push(entry.name);
    if (entry.isDirectory && DIRECTORIES.includes(entry.name)) {
      found.push(...await sources(entry.name));
    }
  }
  return found.sort();
}

let reading: Promise<ReadonlyMap<string, string>> | undefined;

/** The text of every source file, by path. The files are read once for all tests. */
function allTexts(): Promise<ReadonlyMap<string, string>> {
  return reading ??= allSources().then((paths) =>
    new Map(paths.map((path) => [path, Deno.readTextFileSync(join(ROOT, path))]))
  );
}

Deno.test("architecture: every file follows the rules", async () => {
  const texts = await allTexts();
  for (const known of ["main.ts", "core/cluster/timing.ts", "bench/drop_ins.ts", "tests/unit/architecture_test.ts"]) {
    assert.ok(texts.has(known), known);
  }
  const broken: string[] = [];
  for (const [path, text] of texts) broken.push(...violations(path, text));
  assert.deepEqual(broken, [], broken.join("\n"));
});

Deno.test("architecture: every property test is awaited, so that its failure belongs to its test", async () => {
  const floating = [...await allTexts()].filter(([, text]) => /(?<!await )\bfc\.assert\(/.test(text));
  assert.deepEqual(floating.map(([path]) => path), []);
});

Deno.test("architecture: every dependency has a documented reason, one exact version, and a user", async () => {
  const { imports } = JSON.parse(await Deno.readTextFile(join(ROOT, "deno.json"))) as {
    imports: Record<string, string>;
  };
  const page = await Deno.readTextFile(join(ROOT, "docs/decisions.md"));
  const [, used = ""] = /\n### Used\n(.*?)\n### /s.exec(page) ?? [];
  const reasons = [...used.matchAll(/^\| `([^`]+)`/gm)].map((row) => row[1] ?? "");
  assert.deepEqual(reasons.toSorted(), Object.keys(imports).toSorted(), "docs/decisions.md does not say why");
  for (const [name, target] of Object.entries(imports)) {
    assert.match(target, /^(?:npm:\/?(?:@[\w-]+\/)?[\w-]+@\d+\.\d+\.\d+(?:\/\w*)?$|\.\/)/, `${name} is not pinned`);
  }
  const specifiers = new Set<string>();
  for (const text of (await allTexts()).values()) {
    for (const { specifier } of importsOf(text)) specifiers.add(specifier);
  }
  const idle = Object.keys(imports).filter((name) =>
    ![...specifiers].some((one) => one === name || one.startsWith(name.endsWith("/") ? name : `${name}/`))
  );
  assert.deepEqual(idle, [], "nobody imports it");
});

Deno.test("architecture: docs/architecture.md has a row for every package, and names only files that exist", async () => {
  const page = await Deno.readTextFile(join(ROOT, "docs/architecture.md"));
  const paths = [...(await allTexts()).keys()];
  const packageNames = new Set(paths.filter((path) => path !== "main.ts").map(packageOf));
  const rows = [...page.matchAll(/^\| `([\w/]+)`/gm)].map((row) => row[1] ?? "");
  assert.deepEqual(rows.toSorted(), [...packageNames].toSorted());
  const named = [...page.matchAll(/`([\w./-]+\.ts)`/g)].map((file) => file[1] ?? "");
  assert.ok(named.length > 20, "the page names no files");
  assert.deepEqual(named.filter((name) => !paths.some((path) => path === name || path.endsWith(`/${name}`))), []);
});

Deno.test("architecture: every export is used, and not only by tests", async () => {
  const dead = deadExports(await allTexts());
  assert.deepEqual(dead, [], dead.join("\n"));
});

Deno.test("architecture: no two files import each other, not even for types", async () => {
  assert.deepEqual(importCycles(await allTexts()), []);
});

Deno.test("architecture: no two packages import each other, and no two features", async () => {
  const sources = new Map([...await allTexts()].filter(([path]) => !/^(?:tests|bench)\//.test(path)));
  assert.deepEqual(importCycles(sources, packageOf), []);
  const features = [...sources].filter(([path]) => /^core\/features\/\w+\//.test(path));
  assert.deepEqual(importCycles(new Map(features), (path) => path.split("/")[2]!), []);
});

Deno.test("architecture: each package imports only from the layers that docs/architecture.md draws below it", async () => {
  const page = await Deno.readTextFile(join(ROOT, "docs/architecture.md"));
  const rows = /layers below it:\n\n```text\n(.*?)\n```/s.exec(page)[1].split("\n");
  const depth = new Map(
    rows.flatMap((row, index) =>
      row.slice(0, 40).replace(/\(.*\)/, "").trim().split(/ +/).map((name) => [`core/${name}`, index])
    ),
  );
  const wrong = new Set();
  for (const [path, text] of await allTexts()) {
    const from = packageOf(path);
    if (!from.startsWith("core/") || from === "core/console") continue;
    for (const { specifier } of importsOf(text)) {
      const to = packageOf(posix.join(posix.dirname(path), specifier));
      if (!specifier.startsWith(".") || to === from || !to.startsWith("core/")) continue;
      if (!(depth.get(to) > depth.get(from))) wrong.add(`${from} -> ${to}`);
    }
  }
  assert.deepEqual([...wrong], []);
});

Deno.test("architecture: a cycle between packages is found although no files form one", () => {
  const sources = new Map(Object.entries({
    "core/os/a.ts": `import { b } from "../base/b.ts";`,
    "core/base/b.ts": "",
    "core/base/c.ts": `import type { D } from "../os/windows/d.ts";`,
    "core/os/windows/d.ts": "",
  }));
  assert.deepEqual(importCycles(sources), []);
  assert.deepEqual(importCycles(sources, packageOf), [["core/base", "core/os"]]);
});

Deno.test("architecture: an import cycle is found, even if it is indirect or only for types", () => {
  const sources = new Map(Object.entries({
    "core/os/a.ts": `import { b } from "./b.ts";`,
    "core/os/b.ts": `import type { C } from "../aws/c.ts";`,
    "core/aws/c.ts": `import { a } from "../os/a.ts";\nimport { d } from "./d.ts";`,
    "core/aws/d.ts": "",
    "core/aws/e.ts": `import { c } from "./c.ts";`,
  }));
  assert.deepEqual(importCycles(sources), [["core/aws/c.ts", "core/os/a.ts", "core/os/b.ts"]]);
});

Deno.test("architecture: a dead export is distinguished from one that is used in its own file, elsewhere, or through a namespace import", () => {
  const sources = new Map(Object.entries({
    "core/os/a.ts": "export const used = 1;\nexport function home() {}\nhome();\nexport type Dead = 1;\n// Dead",
    "core/os/b.ts": `import { used as x } from "./a.ts";\nexport const tested = x;\nexport class Whole {}`,
    "core/os/c.ts": `import * as b from "../os/d.ts";\nconst text = "export const quoted = 1";\nconsole.log(b, text);`,
    "core/os/d.ts": "export const either = 1;\nexport interface Or {}",
    "core/os/e.ts": `const { Whole } = await import("./b.ts");`,
    "core/os/f.ts": "export const onlyTested = 1;",
    "tests/a_test.ts": `import { onlyTested } from "../core/os/f.ts";\nimport { help } from "./help.ts";`,
    "tests/help.ts": "export const help = 1;\nexport const more = 2;",
  }));
  assert.deepEqual(deadExports(sources), ["core/os/a.ts: Dead", "core/os/f.ts: onlyTested", "tests/help.ts: more"]);
});

const BROKEN: readonly (readonly [path: string, source: string, rule: RegExp])[] = [
  ["core/cluster/a.ts", `import { x } from "../plugin/fault.ts";`, /may not import core\/plugin\/fault\.ts/],
  ["core/cluster/a.ts", `import type { x } from "../os/os.ts";`, /may not import/],
  ["core/cluster/a.ts", `import { x } from "node:crypto";`, /engine imports node:crypto/],
  ["core/cluster/a.ts", `const now = Date.now();`, /Date has no place/],
  ["core/cluster/a.ts", `const x = \`\${Math.random()}\`;`, /Math\.random/],
  ["core/cluster/a.ts", `setTimeout(f, 1);`, /setTimeout/],
  ["core/cluster/a.ts", `const id = crypto.randomUUID();`, /crypto/],
  ["core/cluster/a.ts", `export class A {\n  #sinceMs = 0;\n}`, /#sinceMs = 0; is lost when an engine is forked/],
  ["core/cluster/a.ts", `export class A {\n  b(): void {}\n\n  readonly known = new Map();\n}`, /a\.ts:4: .*is lost/],
  ["core/cluster/a.ts", `export class A {\n  reached: boolean | null;\n}`, /is lost/],
  ["core/cluster/a.ts", `export class A {\n  constructor(public spec: Spec) {}\n}`, /is lost/],
  ["core/simulation/a.ts", `const now = Date.now();`, /Date has no place/],
  ["core/simulation/a.ts", `import { x } from "node:crypto";`, /engine imports node:crypto/],
  ["core/simulation/a.ts", `import type { x } from "../os/os.ts";`, /may not import/],
  ["core/cluster/a.ts", `import { World } from "../simulation/world.ts";`, /may not import/],
  ["core/os/a.ts", `import { loadPlugin } from "../plugin/registry.ts";`, /may not import/],
  ["core/plugin/a.ts", `import { Linux } from "../os/linux.ts";`, /only types of core\/os/],
  ["core/config/a.ts", `import { x } from "../../plugins/mod.ts";`, /may not import plugins/],
  ["core/agent/a.ts", `const x = await import("../cli/check.ts");`, /may not import core\/cli/],
  ["core/cli/a.ts", `import { FEATURES } from "../features/registry.ts";`, /may not import core\/features/],
  ["core/http/a.ts", `import { FEATURES } from "../features/registry.ts";`, /may not import core\/features/],
  ["core/agent/a.ts", `import type { x } from "../features/drill/drills.ts";`, /may not import core\/features/],
  ["core/cli/a.ts", `const x = await import("../features/drill/command.ts");`, /may not import core\/features/],
  ["core/features/notify/a.ts", `import { x } from "../drill/drills.ts";`, /may not import core\/features\/drill/],
  ["core/console/a.ts", `import type { x } from "../http/source.ts";`, /may not import core\/http/],
  ["core/agent/a.ts", `export * from "../http/app.ts";`, /may not import core\/http/],
  ["core/http/a.ts", `import { Agent } from "../agent/agent.ts";`, /only types of core\/agent/],
  ["plugins/a.ts", `import type { ClusterConfig } from "../core/config/config.ts";`, /may not import core\/config/],
  ["plugins/a.ts", `import { exec } from "../core/os/exec.ts";`, /only types of core\/os/],
  ["sandbox/a.ts", `import type { Os } from "../core/os/os.ts";`, /may not import core\/os\/os\.ts/],
  ["core/http/a.ts", `import { type A, b } from "../agent/agent.ts";`, /only types/],
  ["core/cli/a.ts", `import { startSandbox } from "../../sandbox/mod.ts";`, /may not import sandbox/],
  ["core/agent/a.ts", `import { x } from "./b";`, /has no extension/],
  ["core/agent/a.ts", `import "npm:left-pad";`, /import map/],
  ["core/config/a.ts", `import { Hono } from "hono";`, /imports the package hono/],
  ["core/agent/a.ts", `// ${"TO" + "DO"}: later`, /unfinished/],
  ["core/agent/a.ts", "const text = `within ${waitMs / 1_000} s`;", /has its own units/],
  ["plugins/a.ts", "const text = `after ${Math.round(tookMs)} ms`;", /has its own units/],
  ["core/agent/a.ts", "const text = `not written within ${DISK_MS} ms`;", /has its own units/],
  ["core/base/durations.ts", `const now = Date.now();`, /Date has no place/],
  ["core/features/whatif/model/a.ts", `import { pause } from "../../../base/pause.ts";`, /may not import/],
  ["core/agent/a.ts", `console.log("x");`, /use the log/],
  ["core/agent/a.ts", `timer = setTimeout(() => f(), 1);`, /without a name/],
  ["core/os/a.ts", `setInterval(f, 1);`, /without a name/],
  ["core/agent/a.ts", `queueMicrotask(f);`, /without a name/],
  ["core/aws/a.ts", `signal.addEventListener("abort", f);`, /without a name/],
  ["core/base/deadline.ts", `setTimeout(f, 1);`, /without a name/],
  ["core/drop_ins/drop_ins.ts", `setInterval(f, 1);`, /without a name/],
  ["core/http/a.ts", `setTimeout(f, 1);`, /without a name/],
  ["core/features/preflight/a.ts", `signal.addEventListener("abort", f);`, /without a name/],
  ["core/agent/a.ts", `  send(x).then(done);`, /nobody waits/],
  ["core/agent/a.ts", `  void send(x)\n    .catch(warn)\n    .then((y) => y);`, /nobody waits/],
  ["core/agent/a.ts", `await exec(["systemctl", "poweroff"]);`, /ask for it with Os\.power/],
  ["core/os/linux/mod.ts", `await exec(["reboot", "-f"]);`, /ask for it with Os\.power/],
  ["plugins/a.ts", `new Deno.Command("shutdown.exe", { args: ["/s"] });`, /turns a machine off/],
  ["sandbox/a.ts", `Deno.writeTextFileSync("/proc/sysrq-trigger", "b");`, /turns a machine off/],
  ["core/agent/agent.ts", `await this.parts.os.power("reboot", "why", 1);`, /power_actions\.ts only/],
  ["plugins/a.ts", `await context.os.power("reboot", "why", 1);`, /power_actions\.ts only/],
  ["core/cli/a.ts", `const answer = await fetch(url);`, /obeys HTTP_PROXY/],
  ["core/cli/a.ts", `const answer = await globalThis.fetch(url);`, /obeys HTTP_PROXY/],
  ["plugins/a.ts", `import { Agent, request as ask } from "node:https";`, /obeys HTTP_PROXY/],
  ["core/aws/a.ts", `import http from "node:http";`, /obeys HTTP_PROXY/],
  ["core/aws/a.ts", `const http = await import("node:http");`, /obeys HTTP_PROXY/],
  ["sandbox/demo/a.ts", `import { get } from "node:http";`, /obeys HTTP_PROXY/],
  ["core/agent/a.ts", `  tell?(text: string): void;`, /takes a sentence; give the reason a kind/],
  ["core/drop_ins/a.ts", `  note: (message: string) => void;`, /takes a sentence/],
  ["core/agent/a.ts", `record([warning({ kind: "said", message })]);`, /takes a sentence/],
  ["core/agent/a.ts", "return { why: `${server} comes first` };", /is a sentence; give the reason a kind/],
  ["core/agent/a.ts", `return { waits: "no majority is in sight" };`, /is a sentence/],
  ["core/agent/a.ts", `  waits: string | null;`, /is a sentence/],
  ["core/cluster/a.ts", "problems.push({ key, message: `${key} is too long` });", /is a sentence/],
  ["core/agent/a.ts", `/** ${"What"} was seen, in one word. */`, /What begins a docstring/],
  ["plugins/a.ts", `/**\n * What a mirror needs.\n */`, /What begins a docstring/],
  ["tests/lab/network/a.ts", `// ${"Who"}ever comes first, carries.`, /names nobody/],
  ["sandbox/a.ts", `const os = new LinuxOs();`, /core\/os\/mod\.ts only/],
  ["tests/unit/os/a_test.ts", `await new Deno.Command("ls").output();`, /is not for tests\/unit/],
  ["tests/unit/aws/helpers.ts", `const sandbox = await startSandbox(vip);`, /is not for tests\/unit/],
  ["tests/integration/os/a_test.ts", `Deno.env.set("PATH", "");`, /one for all tests at once/],
  ["tests/integration/os/a_test.ts", `import { withEnv } from "../environment/variables.ts";`, /for themselves/],
  ["tests/e2e/agents/a.ts", `export async function until<T>(poll) {}`, /function until repeats the kit/],
  ["tests/lab/network/a.ts", `const eventually = async (holds) => {};`, /const eventually repeats the kit/],
  ["tests/kit/a.ts", `const sleep = (ms) => delay(ms);`, /const sleep repeats the kit/],
  ["tests/unit/a_test.ts", `function inDirectory(work) {}`, /function inDirectory repeats the kit/],
];

Deno.test("architecture: each rule detects a violation", () => {
  for (const [path, source, rule] of BROKEN) {
    const found = violations(path, source);
    assert.equal(found.length, 1, `${path}: ${source.slice(0, 80)} -> ${found.join("; ")}`);
    assert.match(found[0] ?? "", rule);
  }
});

Deno.test("architecture: allowed code is not flagged", () => {
  const fine: readonly (readonly [path: string, source: string])[] = [
    [
      "core/cluster/a.ts",
      `// Date.now() would be wrong here\nconst text = "fetch(x) Deno.exit";\nconst r = /Deno\\./;`,
    ],
    [
      "core/cluster/a.ts",
      `export class A {\n  readonly #b: B;\n\n  constructor(private readonly c: C) {\n    this.c.d = 1;\n  }\n\n  get e(): F {\n` +
      `    return this.c.e;\n  }\n}\n\nexport interface G {\n  h: number;\n}`,
    ],
    ["core/http/a.ts", `import type { Agent } from "../agent/agent.ts";\nimport { Hono } from "hono";`],
    ["core/http/a.ts", `import { type Agent, type B } from "../agent/agent.ts";`],
    [
      "core/agent/a.ts",
      `const p = send(x).then(done);\nreturn send(y).then(done);\nawait load(p, { a: 1 }).then(done);\nawait all([send(z).then(done)]);`,
    ],
    ["core/os/a.ts", `await device.setTimeout(1);\nasync setTimeout(ms) {}\nlet t: ReturnType<typeof setTimeout>;`],
    ["core/drop_ins/worker.ts", `self.addEventListener("message", f);`],
    ["core/cli/a.ts", `console.log(1);\nimport { table } from "../../plugins/mod.ts";`],
    ["plugins/quorum/a.ts", `import { Fault } from "../../core/base/fault.ts";`],
    ["core/agent/a.ts", `export const text = "from './nothing'";`],
    ["sandbox/a.ts", `import { createServer, type IncomingMessage } from "node:http";\nprefetch(x); this.#fetch(y);`],
    ["core/aws/a.ts", `import type { IncomingMessage } from "node:http";`],
    ["core/agent/a.ts", `const verdict = {\n  status: "error",\n  message: "no monitor has it as target",\n};`],
    ["core/agent/a.ts", `record([warning({ kind: "key-unusable", message: wordsOf(error) })]);`],
    ["tests/integration/os/a_test.ts", `await new Deno.Command("ls").output();`],
    ["tests/integration/environment/os/a_test.ts", `import { withEnv } from "../variables.ts";`],
    ["tests/kit/wait.ts", `export function sleep(ms) {}`],
    ["tests/sim/a.ts", `function until(world, isTrue) {}`],
    ["tests/lab/network/a.ts", `const until = toMs ?? 0;\nfunction untilClosed(port) {}`],
  ];
  for (const [path, source] of fine) assert.deepEqual(violations(path, source), []);
});

Deno.test("architecture: imports are parsed in all their forms", () => {
  const source = [
    `import a from "a";`,
    `import {`,
    `  type B,`,
    `  c,`,
    `} from "./b.ts";`,
    `export type { D } from "./d.ts";`,
    `import "./side.ts";`,
    `/* import x from "./comment.ts"; */`,
    `const late = await import("./late.ts");`,
  ].join("\n");
  assert.deepEqual(importsOf(source), [
    { specifier: "a", typeOnly: false, line: 1 },
    { specifier: "./b.ts", typeOnly: false, line: 2 },
    { specifier: "./d.ts", typeOnly: true, line: 6 },
    { specifier: "./side.ts", typeOnly: false, line: 7 },
    { specifier: "./late.ts", typeOnly: false, line: 9 },
  ]);
});

Deno.test("architecture: strings and comments are blanked, and code in templates stays", () => {
  assert.equal(bareCode('a("x\\"y", `b ${c({ d: `e` })} f`); // g'), 'a("    ", `  ${c({ d: ` ` })}  `);     ');
  assert.equal(bareCode("const r = /[/'\"]/g; b"), "const r =        g; b");
});
