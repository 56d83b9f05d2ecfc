/**
 * Prints the public surface of a source tree, from the tables of that tree. It must run with the `deno.json` of the
 * tree, and in a process of its own, because it captures what commands print.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { DeclaredTypes } from "./declared_types.ts";
import { ANY, DEFAULT, Surface } from "./lines.ts";
import { MOVED, RENAMED } from "./moved.ts";
import { addSample, addSchema } from "./shapes.ts";

const root = pathToFileURL(`${Deno.args[0]}/`);
/** Files have the paths that they had in 0.1.0. */
const at = (file: string) => new URL(existsSync(new URL(file, root)) ? file : MOVED[file] ?? file, root);
const has = (file: string) => existsSync(at(file));
const load = (file: string) => import(at(file).href);
const surface = new Surface();

/** The preview declared neither options nor routes as data. */
const UNDECLARED = !has("core/cli/commands.ts");

const CONTRACT = "core/plugin/contract.ts";

/** Types of the plugin contract that many others use, and their files. They are listed only once. */
const SHARED = { OptionSpec: "core/plugin/options.ts", Finding: "core/plugin/finding.ts", Ec2: "core/aws/ec2.ts" };

/** Documents whose form is a type: path, file, type. A tree has some of the files. */
const TYPED: readonly (readonly [string, string, string])[] = [
  // The preview's `status --json` printed the first, and its `POST /preflight` answered with the `preflight` in it.
  ...UNDECLARED
    ? [
      ["answer GET /status 200", "core/agent/agent_view.ts", "AgentView"],
      ["answer POST /file 200.outcome", "core/agent/apply/coordinator.ts", "ApplyOutcome"],
    ] as const
    : [],
  ["json status", "core/http/status_report.ts", "StatusReport"],
  ["json OPERATION.results[]", "core/cli/result.ts", "Result"],
  ["json FAILURE", "core/cli/result.ts", "Failure"],
  ["json explain NAME[]", "core/explain/explanation.ts", "Explanation"],
  ["json check --here.reports[]", "core/preflight/report.ts", "PreflightReport"],
  ["json check --here.readiness[]", "core/preflight/report.ts", "Readiness"],
  ...UNDECLARED ? [] : [
    ["json health", "core/cli/health.ts", "Health"],
    ["json drill", "core/cli/drill/drill_text.ts", "DrillVerdict"],
    ["json drill", "core/cli/drill/rehearsal.ts", "Rehearsed"],
    ["json debug.lateness", "core/agent/histogram.ts", "HistogramView"],
    ["json debug.lateBy[]", "core/agent/lateness.ts", "LateBy"],
    ["json mirror status", "plugins/lib/drbd/judgement.ts", "Judgement"],
    ["json mirror status.sides[]", "core/cli/mirror/sides.ts", "Side"],
    ["json mirror status.drbd", "plugins/lib/drbd/state.ts", "MirrorState"],
    ["json plugin test.results[]", "core/cli/plugin/conformance.ts", "CaseResult"],
    ["json plugin test.tried[]", "core/cli/plugin/try.ts", "Tried"],
  ] as const,
  ...has("core/compat/status.ts")
    ? [
      ["answer GET /status 200", "core/compat/status.ts", "PreviewStatus"],
      ["json explain NAME[].reasons[]", "core/compat/journal.ts", "PreviewFacts"],
      ["answer POST /file 200", "core/compat/routes.ts", "PreviewApplied"],
      ["plugin PluginContext", "core/compat/plugin_context.ts", "PreviewContext"],
    ] as const
    : [],
];

/** The configuration for the samples. It is the same for all releases, so the same fields are filled. */
const FILE = `cluster: c
state: state
servers: { server1: { interconnect: ["10.0.1.1:7710"] }, server2: { interconnect: ["10.0.2.1:7710"] } }
quorum: { gateway: { type: ping, addresses: [10.0.0.1] } }
groups: { g: { resources: { app: { type: script, start: [/bin/true], stop: [/bin/true] } } } }
monitors: { m: { type: tcp, host: localhost, port: 80 } }
`;

/** Commands that need no agent, by the name of their document. */
const SAMPLED: Readonly<Record<string, string>> = {
  "explain": "explain",
  "explain NUMBER": "explain 5",
  "explain WORD": "explain monitor",
  "simulate": `simulate --cut server1,server2 --heal 60s ${
    UNDECLARED || has("core/compat/commands.ts") ? "--story" : "--trace"
  }`,
  "plugin list": "plugin list",
  ...UNDECLARED ? {} : {
    "check": "check",
    "completion": "completion bash",
    "diff": "diff cluster.yaml other.yaml",
    "help": "help",
    "help COMMAND": "help status",
    "key": "key",
    "plugin new": "plugin new mine",
    "plugin types": "plugin types",
    "version": "version",
    "notify": "notify test -c notify.yaml",
    "token": "token view",
    "witness": "witness --bucket votes",
  },
};

/**
 * Commands that need an agent, a mirror or a cloud, and their files. The names of the outer fields are read from the
 * objects that they print; `TYPED` has the rest. `apply` also prints the fields of `diff` and of its route.
 */
const PRINTING: Readonly<Record<string, string>> = UNDECLARED ? {} : {
  "apply": "core/cli/apply.ts",
  "debug": "core/cli/debug.ts",
  "drill": "core/cli/drill.ts",
  "health": "core/cli/health.ts",
  "init": "core/cli/init.ts",
  "mirror": "core/cli/mirror.ts",
  "mirror status": "core/cli/mirror/status.ts",
  "plugin test": "core/cli/plugin/test.ts",
  "report": "core/cli/report/report.ts",
};
const PRINTED_OBJECT =
  /(?:print(?:Result|Whole|FinalJson)\(\s*options,\s*|\b(?:show|done)\(|const data = )\{([^{}]*)\}/g;

/** The files that give variables to programs of users. */
const SCRIPTS: Readonly<Record<string, readonly string[]>> = {
  resource: ["plugins/resources/script_events.ts"],
  monitor: ["plugins/monitors/script.ts"],
  exec: [
    "plugins/lib/exec_program.ts",
    "plugins/exec_program.ts",
    "plugins/monitors/exec.ts",
    "plugins/lib/option_variables.ts",
  ],
  fence: ["plugins/fence/script.ts"],
  recovery: ["core/agent/monitors/recovery_scripts.ts", "core/agent/recovery_scripts.ts"],
  notify: ["core/notify/senders/command.ts"],
};

async function printed(command: string): Promise<unknown> {
  const { main } = await load("core/cli/main.ts");
  const { log } = console;
  let text = "";
  console.log = (line) => text += line;
  const status = await main(command.split(" ")).finally(() => console.log = log);
  if (status > 1) throw new Error(`baton ${command} has ended with ${status}: ${text}`);
  return JSON.parse(text);
}

async function addCommands(): Promise<void> {
  const { COMMANDS } = await load(UNDECLARED ? "core/cli/main.ts" : "core/cli/commands.ts");
  for (const listed of COMMANDS) {
    const { help, options } = await listed.load?.() ?? listed;
    const path = `command ${listed.name}`;
    const statuses = /^Exit status:(.*)/ms.exec(help)?.[1]?.match(/(?<=(?:^|[:;,])\s)\d(?=\s)/g) ?? [];
    surface.add(path, "command");
    for (const status of statuses) surface.add(`${path} exit`, status);
    for (const [, word] of help.matchAll(new RegExp(`^baton ${listed.name} ([a-z]+)(?: |$)`, "gm"))) {
      surface.add(`${path} ${word}`, "command");
    }
    if (UNDECLARED) {
      for (const [option] of help.matchAll(/(?<!baton check )--[a-z][a-z-]+|(?<=^baton check )--[a-z]+/gm)) {
        surface.add(`${path} ${option}`, ANY);
      }
      continue;
    }
    const { COMMON_OPTIONS } = await load("core/cli/command.ts");
    const { string = [], list = [], boolean = [], args = [] } = options;
    for (const name of [...boolean, ...COMMON_OPTIONS]) surface.add(`${path} --${name}`, "flag");
    for (const name of [...string, ...list]) surface.add(`${path} --${name}`, "value");
    for (const name of list) surface.add(`${path} --${name}`, "values");
    args.forEach((name, index) =>
      surface.add(`${path} (${index + 1})`, "value", ...name.endsWith("?") ? ["absent"] : [])
    );
  }
  if (!has("core/compat/commands.ts")) return;
  for (const [command, options] of Object.entries((await load("core/compat/commands.ts")).OPTIONS)) {
    for (const [old, name] of Object.entries(options!)) {
      surface.add(`command ${command} --${old}`, ...surface.get(`command ${command} --${name}`)!);
    }
  }
}

async function addRoutes(): Promise<void> {
  const { createApp } = await load("core/http/app.ts");
  const agent = { apply: () => {}, preflight: () => {}, journal: {} };
  const features = has("core/http/feature.ts") ? [(await load("core/features/registry.ts")).FEATURES] : [];
  for (const { method, path } of (await createApp(agent, "", "", ...features)).routes) {
    const [, before = path, words = ""] = /^(.*):\w+\{([\w|]+)\}$/.exec(path) ?? [];
    if (method === "ALL" || path.startsWith("/console")) continue;
    for (const word of words.split("|")) surface.add(`route ${method} ${before.replace(/:\w+/g, "*")}${word}`, "route");
  }
  if (UNDECLARED) return;
  const api = await printed("schema --api");
  for (const [path, methods] of Object.entries(api.paths)) {
    for (const [method, { parameters = [], requestBody, responses }] of Object.entries(methods)) {
      const route = `${method.toUpperCase()} ${path.replace(/\{\w+\}/g, "*")}`;
      for (const { name, in: place, required } of parameters) {
        if (place !== "path") surface.add(`request ${route} ${place}.${name}`, "string", ...required ? [] : ["absent"]);
      }
      addSchema(surface, `request ${route} body`, requestBody?.content["application/json"].schema, api);
      for (const [status, { content = {} }] of Object.entries(responses)) {
        // Refusals have one form.
        const answer = /^(?:2|503)/.test(status) ? `answer ${route} ${status}` : "answer REFUSAL";
        for (const { schema } of Object.values(content)) addSchema(surface, answer, schema, api);
      }
    }
  }
  // Each of them is the answer of /api/v1/status.
  for (const path of surface.keys()) if (path.includes(".statuses.*.")) surface.delete(path);
}

async function addMetrics(): Promise<void> {
  const view = UNDECLARED
    ? {
      view: {
        votes: { visible: [], majority: 1 },
        servers: [{ name: "s", silentMs: 1 }],
        groups: [{ name: "g", epoch: 1, resources: [{ name: "r" }] }],
      },
      cluster: "c",
      server: "s",
      checks: { m: { elapsedMs: 1, verdict: { measurements: { tookMs: 1 } } } },
      modules: [],
      devices: [{ name: "d", reached: true }],
      dropIns: [{ type: "t", memoryMb: 1, failures: 1 }],
    }
    : (await load("tests/unit/http/measured_view.ts")).measuredView();
  // A metric without a sample is not on the page.
  view.tieBreakers = [{ name: "t", reached: true }];
  view.file = { generation: 1, others: [], waits: null, ...view.file };
  view.view.servers[0].unclear = { cause: "key", message: "" };
  const page = (await load("core/http/metrics.ts")).metrics(view, "1");
  const source = await Deno.readTextFile(new URL("core/http/metrics.ts", root));
  const missing = source.match(/(?<=")baton_\w+(?=")/g)!.filter((name) => !page.includes(`# TYPE ${name} `));
  if (missing.length > 0) throw new Error(`tests/unit/http/measured_view.ts has no sample of ${missing.join(", ")}`);
  for (const [, name, type] of page.matchAll(/^# TYPE (\S+) (\S+)/gm)) surface.add(`metric ${name}`, type);
  for (const [, name, labels] of page.matchAll(/^(\w+)\{(.*)\}/gm)) {
    for (const [, label] of labels.matchAll(/(\w+)="/g)) surface.add(`metric ${name}{${label}}`, "label");
  }
}

async function addVariables(): Promise<void> {
  for (const [script, files] of Object.entries(SCRIPTS)) {
    for (const file of files.filter(has)) {
      const source = await Deno.readTextFile(at(file));
      for (const [, name] of source.matchAll(/\b((?:BATON|CLP)_[A-Z_]+)(?=: |\$\{)/g)) {
        surface.add(`variable ${script} ${name!.replace(/_$/, "_*")}`, "string");
      }
    }
  }
}

async function addPrintedFields(): Promise<void> {
  for (const [command, file] of Object.entries(PRINTING)) {
    const objects = [...(await Deno.readTextFile(at(file))).matchAll(PRINTED_OBJECT)];
    if (objects.length === 0) throw new Error(`${file} prints no object`);
    for (
      const [name] of objects.flatMap(([, fields]) => [...fields!.matchAll(/(?<=(?:^|,)\s*)\w+(?=\s*(?:[,:]|$))/g)])
    ) {
      if (!surface.has(`json ${command}.${name}`)) surface.add(`json ${command}.${name}`, ANY);
    }
  }
}

function addTypes(types: DeclaredTypes): void {
  const contract = new URL(CONTRACT, root);
  const names = types.exported(contract);
  const named = [...names.filter((name) => /Context$|Plugin$|Reason$|^Verdict$/.test(name)), ...Object.keys(SHARED)];
  for (const [name, file] of Object.entries(SHARED)) {
    types.add(surface, `plugin ${name}`, at(file), name, named);
  }
  for (const name of names) types.add(surface, `plugin ${name}`, contract, name, named);
  // The other contexts extend this one, so its fields are listed only once.
  for (const path of surface.keys()) {
    const [, field] = /^plugin (?!Plugin)\w+Context(\.\w+)/.exec(path) ?? [];
    if (field !== undefined && surface.has(`plugin PluginContext${field}`)) surface.delete(path);
  }
  for (const [path, file, name] of TYPED) {
    if (has(file)) types.add(surface, path, at(file), types.has(at(file), name) ? name : RENAMED[name] ?? name);
  }
}

const declared = DeclaredTypes.read(root, [
  CONTRACT,
  ...Object.values(SHARED),
  ...TYPED.map(([, file]) => file).filter(has).map((file) => at(file).href),
]);
const directory = await Deno.makeTempDir();
try {
  Deno.chdir(directory);
  await Deno.writeTextFile(join(directory, "cluster.yaml"), FILE);
  await Deno.writeTextFile(join(directory, "other.yaml"), FILE.replace("port: 80", "port: 81"));
  const receiver = "notify: { n: { command: [/bin/true] } }\n";
  await Deno.writeTextFile(join(directory, "notify.yaml"), FILE + receiver);
  await Deno.mkdir(join(directory, "state"), { mode: 0o700 });
  await addCommands();
  await addRoutes();
  await addMetrics();
  await addVariables();
  const schema = await printed("schema");
  addSchema(surface, "file ", schema, schema);
  for (const [old, key] of has("core/compat/keys.ts") ? (await load("core/compat/keys.ts")).KEYS : []) {
    const path = `file .${old.replace(/\w+$/, key)}`;
    for (const part of ["", DEFAULT]) {
      if (surface.has(path + part)) surface.add(`file .${old}${part}`, ...surface.get(path + part)!);
    }
  }
  for (const [name, command] of Object.entries(SAMPLED)) {
    addSample(surface, `json ${name}`, await printed(`${command} --json`), /\.(?:reasons|options)$/);
  }
  addTypes(await declared);
  // The commands don't print these two fields.
  for (const path of surface.keys()) {
    if (/^json (?:health\.exit|drill\.(?:told|whyReport))\b/.test(path)) surface.delete(path);
  }
  await addPrintedFields();
} finally {
  Deno.chdir(root);
  await Deno.remove(directory, { recursive: true });
}
console.log(surface.toString().trimEnd());
