/** OCF support, tested with a purpose-written agent. tests/interop/ocf runs a distribution's real agents. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { loadPlugin } from "../../../core/plugin/registry.ts";
import { bounded } from "../../../core/base/deadline.ts";
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { MONITORS_SHAPE } from "../../../core/config/monitors.ts";
import { RESOURCES_SHAPE } from "../../../core/config/resources.ts";
import { createOs } from "../../../core/os/mod.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { ocfFamily, ocfTypes } from "../../../plugins/ocf/family.ts";
import { parseMetaData } from "../../../plugins/ocf/meta_data.ts";
import { ocfVerdict } from "../../../plugins/ocf/monitor.ts";
import { isSecret, TAKEN_KEYS } from "../../../plugins/ocf/options.ts";
import { createBench, type TestBench } from "../conformance/bench.ts";
import { monitorSuite } from "../conformance/monitor_suite.ts";
import { resourceSuite } from "../conformance/resource_suite.ts";
import { rejectionOf } from "../messages.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const META_DATA = `<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Flag" version="1.0">
<longdesc lang="en">Long.</longdesc><shortdesc lang="de">Fahne</shortdesc><shortdesc lang="en">A flag &amp; no more</shortdesc>
<parameters>
<parameter name="file" required="1"><shortdesc lang="en">Where it is</shortdesc><content type="string"/></parameter>
<parameter name="count"><longdesc lang="en">How many. In pieces.</longdesc><content type="integer" default="3"/></parameter>
<parameter name="timeout"><content type="string"/></parameter>
<parameter name="password"><content type="string" default="sesame"/></parameter>
</parameters>
<actions>
<action name="start" timeout="40"/><action name="stop" timeout="1min"/>
<action name="monitor" depth="0" timeout="5s" interval="15s"/><action name="monitor" depth="10" timeout="90s" interval="60s"/>
<action name="validate-all" timeout="500ms"/>
</actions>
</resource-agent>`;

const AGENT = `#!/bin/sh
f="$OCF_RESKEY_file"
case "$1" in
  meta-data) cat "$OCF_ROOT/flag.xml" ;;
  start) test -e "$f.brake" && sleep 30; env >"$f.env"; touch "$f" ;;
  stop) env >"$f.env"; rm -f "$f" ;;
  monitor) env >"$f.env"; test -e "$f.brake" && sleep 30; test -e "$f.hidden" && exit 3; test -e "$f" || exit 7 ;;
  validate-all) test -n "$f" || exit 6 ;;
  *) exit 3 ;;
esac
`;

async function agents(bench: { directory: string }): Promise<{ root: string; flag: string }> {
  const root = join(bench.directory, "ocf");
  const file = join(root, "resource.d", "own", "Flag");
  await Deno.mkdir(join(root, "resource.d", "own"), { recursive: true });
  await Deno.writeTextFile(join(root, "flag.xml"), META_DATA);
  await Deno.writeTextFile(file, AGENT, { mode: 0o755 });
  return { root, flag: join(bench.directory, "flag") };
}

async function load<Kind extends "resource" | "monitor">(kind: Kind, root: string, type = "ocf:own:Flag") {
  return await loadPlugin(type, kind, {
    builtIns,
    dropInDirs: [],
    families: { ocf: ocfFamily(await createOs(), root) },
  });
}

const touch = (path: string) => Deno.writeTextFile(path, "");
const contextOf = (bench: TestBench) => (options: Record<string, unknown>, signal?: AbortSignal) =>
  bench.context(options, signal === undefined ? {} : { signal });

// The suites need a plugin when they are registered, so its agent exists for as long as this file runs.
const shared = await Deno.makeTempDir({ prefix: "baton-ocf-test-" });
globalThis.addEventListener("unload", () => Deno.removeSync(shared, { recursive: true }));
const { root: shownRoot } = await agents({ directory: shared });
const [flagResource, flagMonitor] = [await load("resource", shownRoot), await load("monitor", shownRoot)];

resourceSuite("ocf:own:Flag", flagResource, async () => {
  const bench = await createBench();
  const flag = join(bench.folder, "flag");
  return {
    options: { file: flag, count: 2 },
    context: contextOf(bench),
    isActive: () => Deno.stat(flag).then(() => true, () => false),
    crashHalfway: () => touch(flag),
    hang: () => touch(`${flag}.brake`),
    localDeactivation: true,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

monitorSuite("ocf:own:Flag", flagMonitor, async () => {
  const bench = await createBench();
  const flag = join(bench.folder, "flag");
  await touch(flag);
  return {
    options: { file: flag },
    context: contextOf(bench),
    breakIt: () => Deno.remove(flag),
    hideIt: () => touch(`${flag}.hidden`),
    hang: () => touch(`${flag}.brake`),
    errorCode: FAULT_CODES.program,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

const resultOf = (status: number, stderr = "") => ({ status, stdout: "", stderr, truncated: false, elapsedMs: 1 });

Deno.test("ocf: meta-data becomes options, defaults and deadlines", () => {
  assert.equal(flagResource.description, "Runs the OCF agent Flag: A flag & no more.");
  assert.deepEqual(flagResource.defaults, {
    activateTimeoutMs: 40_000,
    deactivateTimeoutMs: 60_000,
    activateRetries: 0,
  });
  assert.deepEqual(flagResource.options, {
    file: { type: "string", description: "Where it is", required: true },
    count: { type: "integer", description: "How many; the OCF agent's default: 3" },
    ocf_timeout: { type: "string", description: "the parameter timeout" },
    password: { type: "string", description: "the parameter password", secret: true },
  });
  const { intervalMs, timeoutMs, timing } = flagMonitor.defaults ?? {};
  assert.deepEqual([intervalMs, timeoutMs, timing], [15_000, 5_000, "active"]);
});

Deno.test("ocf: an agent gets the environment that the standard requires, without its own defaults", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "flag");
  const context = bench.context({ file, ocf_timeout: "7" });
  await flagResource.activate({ ...context, reason: "start", epoch: 1 });
  const env = (await Deno.readTextFile(`${file}.env`)).split("\n");
  const wanted = [
    `OCF_ROOT=${shownRoot}`,
    "OCF_RESOURCE_INSTANCE=thing1",
    "OCF_RESOURCE_TYPE=Flag",
    "OCF_RESOURCE_PROVIDER=own",
    "OCF_RA_VERSION_MAJOR=1",
    `OCF_RESKEY_file=${file}`,
    "OCF_RESKEY_timeout=7",
    "OCF_RESKEY_CRM_meta_timeout=40000",
  ];
  assert.deepEqual(wanted.filter((line) => !env.includes(line)), []);
  assert.ok(!env.some((line) => line.startsWith("OCF_RESKEY_count")));
});

Deno.test("ocf: an agent gets its call's timeout, and for a stop the configured one", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "flag");
  const timeoutGiven = async (ms: number, call: (context: ReturnType<typeof bench.context>) => Promise<unknown>) => {
    await bounded(new AbortController().signal, ms, (signal) => call(bench.context({ file }, { signal })));
    return Number(/^OCF_RESKEY_CRM_meta_timeout=(\d+)$/m.exec(await Deno.readTextFile(`${file}.env`))![1]);
  };
  const calls = {
    start: (context) => flagResource.activate({ ...context, reason: "start", epoch: 1 }),
    monitor: (context) => flagMonitor.check(context),
    stop: (context) => flagResource.deactivate({ ...context, reason: "stop" }),
  } satisfies Record<string, Parameters<typeof timeoutGiven>[1]>;
  for (const [action, call] of Object.entries(calls)) {
    const ms = await timeoutGiven(300_000, call);
    assert.ok(ms > 200_000 && ms <= 300_000, `${action}: ${ms}`);
  }
  const deactivation = { timeoutMs: 600_000, keepsLeftovers: false };
  assert.equal(await timeoutGiven(100_000, (context) => calls.stop({ ...context, deactivation })), 600_000);
  const [guard] = (await flagResource.stopPlan!({ ...bench.context({ file }), deactivation })).stop!;
  assert.ok(guard!.includes("OCF_RESKEY_CRM_meta_timeout=600000"));
});

Deno.test("ocf: a start that says degraded has succeeded", async () => {
  await using bench = await createBench();
  const context = { ...bench.context({ file: "/x" }), exec: () => Promise.resolve(resultOf(190)) };
  await flagResource.activate({ ...context, reason: "start", epoch: 1 });
});

Deno.test("ocf: a resource's own monitor checks that resource's instance", () => {
  const companion = flagResource.companion!({ file: "/x" }, "flag1");
  assert.deepEqual(companion, { type: "ocf:own:Flag", options: { file: "/x", instance: "flag1" } });
  assert.ok(Object.hasOwn(flagMonitor.options, "instance"));
});

Deno.test("ocf: a secret reaches the stop of the dead man's switch, and never a command line", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "flag");
  const context = bench.context({ file, password: "a b $(x) 'q'" });
  await touch(file);
  const [command] = (await flagResource.stopPlan!(context)).stop!;
  assert.ok(!command!.join(" ").includes("$(x)"));
  const sealed = command![3]!;
  assert.equal((await Deno.stat(sealed)).mode! & 0o777, 0o600);
  assert.equal((await context.exec(command!)).status, 0);
  await assert.rejects(Deno.stat(file), Deno.errors.NotFound);
  assert.ok((await Deno.readTextFile(`${file}.env`)).includes("OCF_RESKEY_password=a b $(x) 'q'\n"));
  await flagResource.deactivate({ ...context, reason: "stop" });
  await assert.rejects(Deno.stat(sealed), Deno.errors.NotFound);
});

const verdicts: [number, string, number | undefined][] = [
  [0, "normal", undefined],
  [1, "error", FAULT_CODES.program],
  [2, "error", FAULT_CODES.program],
  [3, "unknown", FAULT_CODES.internal],
  [4, "error", FAULT_CODES.program],
  [5, "error", FAULT_CODES.program],
  [6, "error", FAULT_CODES.program],
  [7, "error", FAULT_CODES.program],
  [8, "normal", undefined],
  [9, "error", FAULT_CODES.program],
  [77, "error", FAULT_CODES.program],
  [126, "error", FAULT_CODES.program],
  [127, "error", FAULT_CODES.program],
  [137, "unknown", FAULT_CODES.internal],
  [255, "error", FAULT_CODES.program],
  [190, "warning", FAULT_CODES.program],
];
for (const [status, expected, code] of verdicts) {
  Deno.test(`ocf: a monitor that ends with ${status} is ${expected}`, () => {
    const verdict = ocfVerdict("Flag", resultOf(status, "why\n"));
    assert.deepEqual([verdict.status, verdict.code], [expected, code]);
    assert.match(verdict.message, /^Flag: .+: why$/);
  });
}

Deno.test("ocf: the reason that an agent gives comes before what it logs", () => {
  const result = resultOf(1, "INFO: a\nocf-exit-reason:no disk\nERROR: gone\n");
  assert.equal(ocfVerdict("Flag", result).message, "Flag: generic error: no disk");
});

Deno.test("ocf: stopping a resource that is not running is no failure, but another error is", async () => {
  await using bench = await createBench();
  const stopping = (status: number) => ({
    ...bench.context({ file: "/x" }),
    exec: () => Promise.resolve(resultOf(status)),
  });
  await flagResource.deactivate({ ...stopping(7), reason: "stop" });
  await assert.rejects(flagResource.deactivate({ ...stopping(1), reason: "stop" }), { code: FAULT_CODES.program });
  await assert.rejects(flagResource.deactivate({ ...stopping(5), reason: "stop" }), { code: FAULT_CODES.internal });
});

Deno.test("ocf: names that escape the directory, missing agents and other plugin kinds are refused with a remedy", async (t) => {
  await wording(t, await rejectionOf(load("resource", shownRoot, "ocf:own:../own/Flag")));
  await wording(t, await rejectionOf(load("resource", shownRoot, "ocf:..:Flag")));
  await assert.rejects(load("resource", shownRoot, "ocf:own:Flga"), /did you mean Flag\?/);
  await assert.rejects(load("resource", shownRoot, "ocf:none:Dummy"), /install the package/);
  await wording(t, await rejectionOf(load("fence" as "monitor", shownRoot)));
  await wording(t, await rejectionOf(loadPlugin("ocf:own:Flag", "monitor", { builtIns, dropInDirs: [] })));
  assert.deepEqual(await ocfTypes(shownRoot), ["ocf:own:Flag"]);
});

Deno.test("ocf: invalid meta-data is refused", () => {
  for (const text of ["", "usage: x", "<other/>", "<resource-agent>", META_DATA.replace('name="file"', 'name="a=b"')]) {
    assert.throws(() => parseMetaData(text), Error, text.slice(0, 20));
  }
  const logged = parseMetaData(`some line of a log\n${META_DATA}`);
  assert.equal(logged.parameters.length, 4);
});

Deno.test("ocf: times are in seconds unless they have a unit; missing, zero and invalid ones are ignored", () => {
  const timesOf = (written: string) =>
    parseMetaData(META_DATA.replace('name="start" timeout="40"', `name="start" ${written}`)).actions.get("start");
  assert.deepEqual(timesOf('timeout="40"'), { timeoutMs: 40_000 });
  assert.deepEqual(timesOf('timeout="1.5 min" interval="200ms"'), { timeoutMs: 90_000, intervalMs: 200 });
  for (const none of ["", 'timeout="0"', 'timeout="0s"', 'timeout="soon"', 'timeout="5 moons"']) {
    assert.deepEqual(timesOf(none), {}, none);
  }
});

Deno.test("ocf: all built-in keys of resources and monitors are reserved, so that no parameter can shadow one", () => {
  const taken = new Set(TAKEN_KEYS);
  // A key that a later release added yields to a parameter of the same name.
  const keys = [RESOURCES_SHAPE.of, MONITORS_SHAPE.of]
    .flatMap(({ keys, newerKeys }) => Object.keys(keys).filter((key) => !newerKeys?.includes(key)));
  assert.deepEqual(keys.filter((key) => !taken.has(key)), []);
  assert.deepEqual(["passwd", "password", "OCF_pass", "api_key", "secret"].filter((name) => !isSecret(name)), []);
  assert.deepEqual(["keyfile", "ip", "monkey"].filter(isSecret), []);
});
