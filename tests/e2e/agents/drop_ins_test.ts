import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { activatingFor, mustHoldProgram, watchPrograms } from "../../../core/os/programs.ts";
import { createContext, fenceContext } from "../../../core/plugin/context.ts";
import { DropInAgent } from "./drop_in_agent.ts";
import { SHELL, shellText, SYSTEM_FILE } from "./system.ts";
import { exists } from "../../kit/agents.ts";
import { sleep, until } from "../../kit/wait.ts";

/** A check with this body. */
const monitor = (body: string, options = "{}", before = "") =>
  `${before}\nexport default { kind: "monitor", description: "Checks.", options: ${options}, async check(context) {
    ${body}
  } };`;

const FINE = monitor("return { status: 'normal', message: 'fine' };");
/** Spins if its option `spin` is set: at once, or after a wait. */
const SPINNER = monitor(`
  if (context.options.spin === "late") await new Promise((r) => setTimeout(r, 20));
  if (context.options.spin) for (;;);
  return { status: "normal", message: "fine" };`);

const pidsOf = (agent: DropInAgent) => new Map(agent.dropIns.states().map(({ type, pid }) => [type, pid]));

Deno.test("checks with the same permissions share a process; other permissions and other kinds have their own", async () => {
  const fence = `export default { kind: "fence", description: "Stops.", options: {},
    async ready() { return { status: "normal", message: "could" }; },
    async stop({ target, targetOptions }) { return target + " is off: " + targetOptions.plug; } };`;
  await DropInAgent.with({ "a.js": FINE, "b.js": FINE, "c.js": FINE, "f.js": fence }, async (agent) => {
    await agent.load("a", "monitor");
    await agent.load("b", "monitor");
    await agent.load("c", "monitor", { allow: { net: false } });
    const plugin = await agent.load("f", "fence");
    const pids = pidsOf(agent);
    assert.equal(pids.get("a"), pids.get("b"));
    assert.equal(new Set(pids.values()).size, 3);
    assert.ok(!pids.has(String(Deno.pid)));
    const signal = AbortSignal.timeout(30_000);
    const subject = { name: "fence", options: new Map([["server1", {}]]) };
    const context = fenceContext(agent.contexts.of(subject, signal), "server2", { plug: "7" });
    assert.equal(await plugin.stop(context), "server2 is off: 7");
    assert.equal((await plugin.ready(context)).status, "normal");
  });
});

Deno.test("a drop-in that spins is moved to its own process; the others in its process keep working", async () => {
  await DropInAgent.with({ "a.js": FINE, "spinner.js": SPINNER }, async (agent) => {
    const a = await agent.load("a", "monitor");
    const spinner = await agent.load("spinner", "monitor");
    const verdict = await agent.check(spinner, 400, { spin: "now" });
    assert.equal(verdict.status, "unknown");
    await until("it is alone", () => agent.dropIns.states().every(({ alone }) => alone), { withinMs: 60_000 });
    assert.deepEqual(await agent.check(a, 30_000), { status: "normal", message: "fine" });
    assert.deepEqual(await agent.check(spinner, 30_000), { status: "normal", message: "fine" });
    const [stateOfA, state] = agent.dropIns.states();
    assert.equal(stateOfA!.misdeed, null);
    assert.match(state!.misdeed!.reason, /blocked the event loop/);
    assert.ok(agent.notes.some((note) => note.kind === "drop-in-apart" && note.dropIn === "spinner"));
    assert.notEqual(state!.pid, stateOfA!.pid);
  });
});

Deno.test("an unidentified spinning drop-in is found by bisecting those with calls in flight", async () => {
  const names = ["a", "b", "c", "d", "e"];
  const files = Object.fromEntries(names.map((name) => [`${name}.js`, SPINNER]));
  await DropInAgent.with(files, async (agent) => {
    const plugins = new Map<string, Awaited<ReturnType<typeof agent.load<"monitor">>>>();
    for (const name of names) plugins.set(name, await agent.load(name, "monitor"));
    const alone = (name: string) => agent.dropIns.states().find(({ type }) => type === name)!.alone;
    // All wait 20 ms at the same time, then one of them spins, so each is a suspect.
    let rounds = 0;
    for (; rounds < 8 && !agent.dropIns.states().find(({ type }) => type === "d")!.misdeed; rounds++) {
      await Promise.all(
        names.map((name) => agent.check(plugins.get(name)!, 300, name === "d" ? { spin: "late" } : {})),
      );
      await sleep(800);
    }
    assert.ok(alone("d"), `after ${rounds} rounds`);
    for (const name of names.filter((each) => each !== "d")) {
      assert.equal((await agent.check(plugins.get(name)!, 30_000)).status, "normal");
    }
    assert.deepEqual(agent.dropIns.states().filter(({ misdeed }) => misdeed).map(({ type }) => type), ["d"]);
  });
});

Deno.test("a drop-in whose call never returns is moved without failing another drop-in's call in flight", async () => {
  const slow = monitor("await new Promise((r) => setTimeout(r, 1_500)); return { status: 'normal', message: 'slow' };");
  const never = monitor("await new Promise(() => setInterval(() => {}, 1_000));");
  await DropInAgent.with({ "slow.js": slow, "never.js": never }, async (agent) => {
    const [slowly, nothing] = [await agent.load("slow", "monitor"), await agent.load("never", "monitor")];
    const working = agent.check(slowly, 30_000);
    assert.equal((await agent.check(nothing, 200)).code, 6);
    await until("it is alone", () => agent.dropIns.states().every(({ alone }) => alone), { withinMs: 60_000 });
    assert.deepEqual(await working, { status: "normal", message: "slow" });
  });
});

Deno.test("a drop-in that modifies a shared prototype is moved to its own process", async () => {
  const polluter = monitor("Array.prototype.map = () => []; return { status: 'normal', message: 'done' };");
  await DropInAgent.with({ "a.js": FINE, "polluter.js": polluter }, async (agent) => {
    const [a, bad] = [await agent.load("a", "monitor"), await agent.load("polluter", "monitor")];
    await agent.check(bad, 2_000);
    await until("it is alone", () => agent.dropIns.states().every(({ alone }) => alone), { withinMs: 60_000 });
    assert.match(agent.dropIns.states()[1]!.misdeed!.reason, /modified Array\.prototype\.map\b/);
    assert.equal((await agent.check(a, 30_000)).status, "normal");
  });
});

Deno.test("a host that has to be killed repeatedly is restarted with a growing delay", async () => {
  await DropInAgent.with({ "exits.js": monitor("Deno.exit(1);") }, async (agent) => {
    const plugin = await agent.load("exits", "monitor");
    const messages: string[] = [];
    for (let index = 0; index < 4; index++) messages.push((await agent.check(plugin, 2_000)).message);
    assert.match(messages[0]!, /called exit/);
    assert.match(messages[1]!, /called exit/);
    assert.match(messages[2]!, /restarts in 2\d\d ms|restarts in 250 ms/);
  });
});

const LIMITS = monitor(
  `const tried = {};
  const attempt = async (what, work) => {
    try { tried[what] = String(await work() ?? "yes"); } catch (error) { tried[what] = error.name + " " + error.message; }
  };
  await attempt("own", () => Deno.readTextFileSync(new URL("./beside.txt", import.meta.url)));
  await attempt("read", () => Deno.readTextFileSync("${SYSTEM_FILE}"));
  await attempt("folder", () => Deno.writeTextFileSync(context.folder + "/x", "1"));
  await attempt("write", () => Deno.writeTextFileSync("/tmp/baton-must-not-exist", "1"));
  await attempt("run", async () => (await context.exec(${shellText("echo hello")})).stdout.trim());
  await attempt("other", () => context.exec(["hostname"]));
  await attempt("spawn", () => new Deno.Command("hostname").outputSync().code);
  await attempt("env", () => Deno.env.get("PATH"));
  await attempt("sys", () => Deno.osRelease());
  await attempt("net", () => context.tcp.connect("127.0.0.1", 1, { signal: context.signal }));
  await attempt("power", () => context.os.power("shutdown", "x", 1));
  return { status: "normal", message: JSON.stringify(tried) };`,
);

Deno.test("a drop-in can do what it was allowed and nothing else", async () => {
  const files = { "first.js": FINE, "limits.js": LIMITS, "beside.txt": "beside" };
  const tried = async (allow: Record<string, boolean | string[]>) => {
    let answer: Record<string, string> = {};
    await DropInAgent.with(files, async (agent) => {
      // The drop-in under test is loaded into a host that is already running.
      await agent.load("first", "monitor", { allow });
      const plugin = await agent.load("limits", "monitor", { allow });
      await assert.rejects(Deno.stat(join(agent.directory, "state")), "reading a file must not leave anything behind");
      answer = JSON.parse((await agent.check(plugin, 30_000)).message);
    });
    return answer;
  };
  const little = await tried({});
  assert.equal(little.own, "beside");
  assert.equal(little.folder, "yes");
  for (const what of ["read", "write", "spawn", "env", "sys"]) assert.match(little[what]!, /^NotCapable/, what);
  assert.match(little.run!, new RegExp(`not allowed .*\\b${SHELL}\\b`));
  assert.match(little.net!, /refuses connections/);
  assert.match(little.power!, /can't use os\.power/);
  const more = await tried({ net: false, run: [SHELL], read: [SYSTEM_FILE], env: ["PATH"] });
  assert.equal(more.run, "hello");
  assert.match(more.other!, /not allowed .*\bhostname\b/);
  assert.match(more.spawn!, /^NotCapable/);
  assert.match(more.net!, /not allowed .*network/);
  for (const what of ["read", "env"]) assert.doesNotMatch(more[what]!, /^NotCapable/, what);
});

Deno.test("the programs that the agent runs for a drop-in's start are held, and those for its stop are not", async () => {
  const resource = `export default { kind: "resource", description: "Serves.", options: {},
    activate: ({ os, signal }) => os.startService("app", signal),
    deactivate: ({ os, signal }) => os.stopService("app", signal) };`;
  await DropInAgent.with({ "app.js": resource }, async (agent) => {
    const plugin = await agent.load("app", "resource");
    const held: boolean[] = [];
    const record = () => Promise.resolve(void held.push(mustHoldProgram()));
    const context = {
      ...agent.contexts.of({ name: "app", options: new Map() }, AbortSignal.timeout(30_000)),
      os: { startService: record, stopService: record },
    };
    const unwatch = watchPrograms({ begun() {}, ended() {} });
    try {
      await activatingFor(undefined, () => plugin.activate({ ...context, reason: "start", epoch: 1 }));
      await plugin.deactivate({ ...context, reason: "stop" });
    } finally {
      unwatch();
    }
    assert.deepEqual(held, [true, false]);
  });
});

Deno.test("a resource behaves the same in a host as in the agent itself", async () => {
  const resource = `export default {
    kind: "resource", description: "Carries.", address: true, options: { ip: { type: "address", required: true, description: "which" } },
    validate: ({ ip }) => ip === "10.0.0.9" ? ["not that one"] : [],
    companion: ({ ip }, name) => ({ type: "ip", options: { ip, name } }),
    async prepare({ log }) { log.info("prepared"); },
    async activate({ os, options, signal, reason, epoch, exec, log, ec2 }) {
      await os.addAddress("eth0", options.ip, signal);
      log.info([reason, epoch, (await exec(${
    shellText("echo $BATON_TEST_MARK", "echo %BATON_TEST_MARK%")
  })).stdout.trim()].join(" "));
      await (await ec2()).assuming("arn:role").replaceRoute({ tableId: "rtb-1", destination: "x", eniId: "eni-1" }, { signal });
    },
    async deactivate({ os, options, signal }) { await os.removeAddress(options.ip, signal); },
    async guard({ os, options }) { return [os.removeAddressCommand("eth0", options.ip)]; },
    async kill() { return [["true"]]; },
  };`;
  await DropInAgent.with({ "carry.js": resource }, async (agent) => {
    await Deno.mkdir(join(agent.directory, "machine", "nics", "eth0", "addresses"), { recursive: true });
    await Deno.writeTextFile(join(agent.directory, "machine", "nics", "eth0", "mac"), "02:00:00:00:00:01");
    const plugin = await agent.load("carry", "resource", { allow: { run: [SHELL] } });
    assert.equal(plugin.address, true);
    assert.deepEqual(await plugin.remote!.validate!({ ip: "10.0.0.9" }), ["not that one"]);
    assert.deepEqual(await plugin.remote!.companion!({ ip: "10.0.0.8" }, "r1"), {
      type: "ip",
      options: { ip: "10.0.0.8", name: "r1" },
    });
    const { os, imds } = agent.contexts.of({ name: "x", options: new Map() }, AbortSignal.timeout(1));
    const routes: unknown[] = [];
    const logged: string[] = [];
    const ec2 = {
      assuming: (role: string) => ({
        replaceRoute: (route: unknown) => Promise.resolve(void routes.push([role, route])),
      }),
    };
    const log = { debug: () => {}, info: (text: string) => void logged.push(text), warn: () => {} };
    const context = {
      ...createContext({
        options: { ip: "10.0.0.8" },
        name: "r1",
        server: "server1",
        group: "g",
        signal: AbortSignal.timeout(30_000),
        log,
        os,
        ec2: () => Promise.resolve(ec2 as never),
        imds,
      }),
      environment: { BATON_TEST_MARK: "marked" },
    };
    await plugin.prepare!(context);
    await plugin.activate({ ...context, reason: "failover", epoch: 7 });
    assert.deepEqual((await os.nics(context.signal))[0]!.addresses.map(({ ip }) => ip), ["10.0.0.8"]);
    assert.deepEqual(await plugin.guard!(context), [os.removeAddressCommand("eth0", "10.0.0.8")]);
    assert.deepEqual(await plugin.kill!(context), [["true"]]);
    await plugin.deactivate({ ...context, reason: "stop" });
    await plugin.deactivate({ ...context, reason: "stop" });
    assert.deepEqual((await os.nics(context.signal))[0]!.addresses, []);
    assert.deepEqual(logged, ["prepared", "failover 7 marked"]);
    assert.deepEqual(routes, [["arn:role", { tableId: "rtb-1", destination: "x", eniId: "eni-1" }]]);
  });
});

const refusals: [string, string, RegExp][] = [
  ["a syntax error", "export default {\n  kind: = 1 };\n", /bad\.ts:2:9 .*TypeScript/],
  ["no default export", "export const a = 1;", /bad\.ts has no default export/],
  [
    "another contract",
    FINE.replace("kind:", "api: 2, kind:"),
    /`api` is 2\b.*version 1\b/,
  ],
  ["a wrong kind", FINE.replace('"monitor"', '"quorum"'), /"bad".*quorum plugin.*monitor plugin/],
  ["an import that fails", 'import "./nowhere.js";\n' + FINE, /bad\.ts.*could not be loaded: .*nowhere\.js/],
  ["a file that throws", "throw new Error('no way');", /bad\.ts:1:7 could not be loaded: no way/],
  ["a file that ends the program", "Deno.exit(0);", /bad\.ts:1:6 could not be loaded: it called exit|called exit\(0\)/],
  ["a file that never ends", "for (;;);", /blocked the event loop|did not return/],
  [
    "a file that never has loaded",
    "await new Promise(() => setInterval(() => {}, 999));",
    /`load`.*did not return/,
  ],
];

for (const [what, text, message] of refusals) {
  Deno.test(`a drop-in is refused by its host: ${what}`, async () => {
    await DropInAgent.with({ "bad.ts": text, "a.js": FINE }, async (agent) => {
      const a = await agent.load("a", "monitor");
      await assert.rejects(agent.load("bad", "monitor"), message);
      assert.equal((await agent.check(a, 30_000)).status, "normal");
      // The timeout is short only for a load that never ends, because on a busy machine a host starts slowly.
    }, { loadMs: /never/.test(what) ? 5_000 : 60_000 });
  });
}

Deno.test("a host exits with its agent, also while its code spins", async () => {
  await DropInAgent.with({ "spinner.js": SPINNER }, async (agent) => {
    const child = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "-q", fileURLToPath(new URL("./doomed_agent.ts", import.meta.url)), agent.directory],
      stdout: "piped",
      stderr: "inherit",
    }).spawn();
    const reader = child.stdout.getReader();
    try {
      const { value } = await reader.read();
      const pid = Number(new TextDecoder().decode(value));
      assert.ok(pid > 1 && exists(pid));
      child.kill("SIGKILL");
      await until("the host has ended", () => !exists(pid), { withinMs: 60_000 });
    } finally {
      await reader.cancel();
      await child.status;
    }
  });
});

Deno.test("the dead man's switch also kills the hosts of resources, which could act while the agent hangs", async () => {
  const resource = `export default { kind: "resource", description: "x", options: {},
    async activate() {}, async deactivate() {} };`;
  const programs = new Set<number>();
  const unwatch = watchPrograms({ begun: (pid) => void programs.add(pid), ended: (pid) => void programs.delete(pid) });
  try {
    await DropInAgent.with({ "a.js": FINE, "r.js": resource }, async (agent) => {
      await agent.load("a", "monitor");
      await agent.load("r", "resource");
      assert.deepEqual([...programs], [pidsOf(agent).get("r")]);
    });
    assert.equal(programs.size, 0);
  } finally {
    unwatch();
  }
});
