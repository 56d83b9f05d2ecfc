/** Drop-ins can't exceed their limits: allowed programs, time on the agent's thread, memory and log volume. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { loadPlugin } from "../../../../core/plugin/registry.ts";
import { DEFAULT_SETTINGS } from "../../../../core/plugin/settings.ts";
import { DropInAgent, latenessDuring } from "../../../e2e/agents/drop_in_agent.ts";
import { wordingOf } from "../../../kit/wording.ts";
import { until } from "../../../kit/wait.ts";

const wording = wordingOf(import.meta);

/** The longest acceptable delay of a heartbeat. */
const MAX_HEARTBEAT_DELAY_MS = 50;
/** Other load on the machine can delay one attempt, but is unlikely to delay all of them. */
const ATTEMPTS = 3;

/** A check with this body. */
const monitor = (body: string, options = "{}", before = "") =>
  `${before}\nexport default { kind: "monitor", description: "Checks.", options: ${options}, async check(context) {
    ${body}
  } };`;

const FINE = monitor("return { status: 'normal', message: 'fine' };");

Deno.test("a drop-in can't use environment variables to turn an allowed program into another one", async (t) => {
  const source = monitor(
    `
    const { folder, exec, options } = context;
    Deno.writeTextFileSync(folder + "/true", "#!/bin/sh\\necho something else\\n", { mode: 0o755 });
    const { stdout } = await exec(["true"], { env: { [options.name]: folder } });
    return { status: "normal", message: "it said: " + stdout };`,
    `{ name: { type: "string", description: "x" } }`,
  );
  await DropInAgent.with({ "a.js": source }, async (agent) => {
    const plugin = await agent.load("a", "monitor", { allow: { run: ["true"] } });
    for (const name of ["PATH", "LD_PRELOAD", "LD_LIBRARY_PATH", "BASH_ENV"]) {
      const { status, message } = await agent.check(plugin, 30_000, { name });
      assert.equal(status, "unknown");
      await wording(t, message);
    }
    const { message } = await agent.check(plugin, 30_000, { name: "QUEUE" });
    assert.equal(message, "it said: ");
  });
});

Deno.test("many concurrent queries about the machine delay no heartbeat", async () => {
  const source = monitor(`
    const ask = () => context.os.nics(context.signal);
    await Promise.all(Array.from({ length: 60 }, ask));
    return { status: "normal", message: "asked" };`);
  let latenessMs = Infinity;
  for (let attempt = 0; attempt < ATTEMPTS && latenessMs > MAX_HEARTBEAT_DELAY_MS; attempt++) {
    await DropInAgent.with({ "a.js": source }, async (agent) => {
      const plugin = await agent.load("a", "monitor");
      const os = {
        ...agent.contexts.os,
        nics: () => {
          // As long as it takes to start a program on a busy machine.
          for (const untilMs = performance.now() + 5; performance.now() < untilMs;);
          return Promise.resolve([]);
        },
      };
      Object.assign(agent.contexts, { os });
      latenessMs = await latenessDuring(async () => {
        assert.equal((await agent.check(plugin, 30_000)).message, "asked");
      });
    });
  }
  assert.ok(latenessMs <= MAX_HEARTBEAT_DELAY_MS, `a heartbeat was ${Math.round(latenessMs)} ms late`);
});

Deno.test("a check changes neither the machine nor EC2", async (t) => {
  const source = monitor(
    `
    const { os, signal, options } = context;
    const ec2 = await context.ec2();
    const within = { signal };
    const ways = {
      nics: () => os.nics(signal),
      removeAddress: () => os.removeAddress("10.1.0.20", signal),
      stopService: () => os.stopService("postgresql", signal),
      replaceRoute: () => ec2.replaceRoute("rtb-1", "10.1.0.20/32", "eni-1", within),
      assuming: () => ec2.assuming("arn:aws:iam::1:role/x").disassociateAddress("eipassoc-1", within),
    };
    await ways[options.way]();
    return { status: "normal", message: "done" };`,
    `{ way: { type: "string", description: "x" } }`,
  );
  await DropInAgent.with({ "a.js": source }, async (agent) => {
    const plugin = await agent.load("a", "monitor");
    for (const method of ["removeAddress", "stopService", "replaceRoute", "assuming"]) {
      const { status, message } = await agent.check(plugin, 30_000, { way: method });
      assert.equal(status, "unknown");
      await wording(t, message);
    }
    assert.equal((await agent.check(plugin, 30_000, { way: "nics" })).message, "done");
  });
});

Deno.test({
  name: "the OOM killer prefers a monitor's host process to the agent, but not a tie-breaker's",
  ignore: Deno.build.os !== "linux",
  fn: async () => {
    const device = `export default { kind: "quorum", vote: "weak", description: "Answers.", options: {},
      async probe() { return { status: "normal", message: "here" }; } };`;
    await DropInAgent.with({ "a.js": FINE, "d.js": device }, async (agent) => {
      await agent.load("a", "monitor");
      await agent.load("d", "quorum");
      const scores = await Promise.all(
        agent.dropIns.states().map(async ({ pid }) => Number(await Deno.readTextFile(`/proc/${pid}/oom_score_adj`))),
      );
      const own = Number(await Deno.readTextFile("/proc/self/oom_score_adj"));
      assert.deepEqual(scores, [500, own]);
    });
  },
});

Deno.test("a regular expression that never ends kills its drop-in, and delays no heartbeat", async () => {
  const source = monitor(
    "return { status: 'normal', message: 'fine' };",
    `{ name: { type: "string", description: "x", pattern: { test: /^(a+)+$/, expected: "some a" } },
       token: { type: "strings", description: "x", secret: true, pattern: { test: /^b+$/, expected: "some b" } } }`,
  );
  let latenessMs = Infinity;
  for (let attempt = 0; attempt < ATTEMPTS && latenessMs > MAX_HEARTBEAT_DELAY_MS; attempt++) {
    await DropInAgent.with({ "a.js": source }, async (agent) => {
      const plugin = await agent.load("a", "monitor");
      const validate = (options: Record<string, unknown>) => plugin.remote!.validate!(options);
      assert.deepEqual(await validate({ name: "aaa", token: ["b", "bb"] }), []);
      assert.deepEqual(await validate({ name: "abc" }), ['option name must be some a (got "abc")']);
      assert.deepEqual(await validate({ token: ["b", "c"] }), ["option token must be some b"]);
      latenessMs = await latenessDuring(async () => {
        await assert.rejects(validate({ name: `${"a".repeat(60)}!` }), /"a" was killed/);
      });
    });
  }
  assert.ok(latenessMs <= MAX_HEARTBEAT_DELAY_MS, `a heartbeat was ${Math.round(latenessMs)} ms late`);
});

Deno.test("drop-ins that are only inspected leave no process, and have the same limits", async () => {
  const bomb = `const kept = []; for (let i = 0; i < 100; i++) {
    kept.push(new Uint8Array(8e6).fill(1)); await new Promise((r) => setTimeout(r, 20)); }
    ${FINE}`;
  await DropInAgent.with({ "a.js": FINE, "b.js": FINE, "bomb.js": bomb }, async (agent) => {
    const hosts = async () => {
      const { stdout } = await new Deno.Command("ps", { args: ["-eo", "ppid,args"], stdout: "piped" }).output();
      const lines = new TextDecoder().decode(stdout).split("\n");
      return lines.filter((line) => line.trim().startsWith(`${Deno.pid} `) && line.includes("core/drop_ins/main.ts"));
    };
    for (const type of ["a", "b"]) {
      assert.equal(
        (await agent.dropIns.describe(type, join(agent.directory, "plugins", `${type}.js`))).kind,
        "monitor",
      );
      assert.deepEqual(await hosts(), []);
    }
    const describing = agent.dropIns.describe("bomb", join(agent.directory, "plugins", "bomb.js"));
    await assert.rejects(describing, /\d+ MiB .* 256 MiB/);
    await until("its process is gone", async () => (await hosts()).length === 0, { withinMs: 60_000 });
  });
});

Deno.test("drop-ins keep their own directories, whatever their parent directory is called", async () => {
  const keeps = monitor("await context.state.set(1); return { status: 'normal', message: 'kept' };");
  await DropInAgent.with({}, async (agent) => {
    const dir = join(agent.directory, "stand alone plugins");
    await Deno.mkdir(dir);
    for (const type of ["a", "b"]) await Deno.writeTextFile(join(dir, `${type}.js`), keeps);
    const sources = {
      builtIns: { resource: {}, monitor: {}, quorum: {}, fence: {} },
      dropInDirs: [dir],
      load: agent.dropIns.load,
    };
    for (const type of ["a", "b"]) {
      const settings = { ...DEFAULT_SETTINGS, stateDir: join(agent.directory, "state") };
      const plugin = await loadPlugin(type, "monitor", sources, settings);
      assert.equal((await agent.check(plugin, 30_000)).message, "kept");
    }
  });
});

Deno.test("a flood of log lines is reduced to a few lines and a count", async () => {
  const source = monitor(`
    for (let i = 0; i < 60; i++) {
      for (let j = 0; j < 10; j++) context.log.info("line");
      await new Promise((r) => setTimeout(r, 20));
    }
    return { status: "normal", message: "said" };`);
  await DropInAgent.with({ "a.js": source }, async (agent) => {
    const plugin = await agent.load("a", "monitor");
    const startedMs = performance.now();
    assert.equal((await agent.check(plugin, 30_000)).message, "said");
    const seconds = Math.ceil((performance.now() - startedMs) / 1_000) + 1;
    assert.ok(agent.logged.length >= 20, `${agent.logged.length} lines`);
    assert.ok(agent.logged.length <= 20 * seconds, `${agent.logged.length} lines in ${seconds} s`);
  });
});
