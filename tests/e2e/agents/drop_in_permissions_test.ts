import assert from "node:assert/strict";
import { join } from "node:path";
import { withMark } from "../../../core/agent/groups/leftover_processes.ts";
import { cgroupOf, inCgroup, removeEmptyCgroups } from "../../../core/os/linux/cgroups.ts";
import { killMarked } from "../../../core/os/marked_processes.ts";
import { activateContext } from "../../../core/plugin/context.ts";
import { PluginError } from "../../../core/plugin/loader.ts";
import { setEnv } from "../../integration/environment/variables.ts";
import { DropInAgent } from "./drop_in_agent.ts";
import { ON_WINDOWS, SHELL, shellText } from "./system.ts";
import { until } from "../../kit/wait.ts";

const check = (body: string, before = "") =>
  `${before}\nexport default { kind: "monitor", description: "Checks.", options: {}, async check(context) {
    ${body}
  } };`;

/**
 * Leaves a daemon behind that keeps writing to its inherited output streams, and appends a line to the file `$0` each
 * time.
 */
const DAEMON = '(while sleep 0.05; do echo line; echo error >&2; echo . >>"$0"; done) & echo $! >"$0.pid"';

Deno.test("a drop-in's host and its programs get the allowed environment variables, and no secret of the agent", async () => {
  const restore = setEnv({
    AWS_SECRET_ACCESS_KEY: "not for drop-ins",
    PGHOST: "db1",
    HTTPS_PROXY: "http://u:word@127.0.0.1:9",
    PGDATA: "/d",
  });
  try {
    const shows = check(`const { stdout } = await context.exec(${shellText("env", "set")}, { env: { MINE: "1" } });
    return { status: "normal", message: stdout.split(/\\r?\\n/).join(";") };`);
    await DropInAgent.with({ "shows.js": shows }, async (agent) => {
      const plugin = await agent.load("shows", "monitor", { allow: { run: [SHELL], env: ["PGHOST"] } });
      const { status, message } = await agent.check(plugin, 10_000);
      assert.equal(status, "normal", message);
      assert.match(message, /\bPGHOST=db1\b/);
      assert.match(message, /\bMINE=1\b/);
      assert.match(message, /\bPATH=/);
      assert.doesNotMatch(message, /AWS_|not for drop-ins|HTTPS_PROXY|PGDATA/);
      const [state] = agent.dropIns.states();
      if (Deno.build.os !== "linux") return;
      const environment = await Deno.readTextFile(`/proc/${state!.pid}/environ`);
      assert.ok(environment.includes("PGHOST=db1") && !/not for drop-ins|PGDATA/.test(environment));
    });
  } finally {
    restore();
  }
});

Deno.test("the agent receives the last output of a program that a drop-in runs during an activation", async () => {
  const counts = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((number) => `echo ${number}&`).join(" ");
  const line = shellText("seq 9; echo 'no licence' >&2; exit 3", `${counts} (echo no licence) 1>&2 & exit 3`);
  const starts = `export default { kind: "resource", description: "Starts.", options: {},
    async activate({ exec }) { await exec(${line}); },
    async deactivate() {} };`;
  await DropInAgent.with({ "starts.js": starts }, async (agent) => {
    const plugin = await agent.load("starts", "resource", { allow: { run: [SHELL] } });
    const subject = { name: "app1", options: new Map([["server1", {}]]), group: "g" };
    const context = agent.contexts.of(subject, AbortSignal.timeout(20_000));
    await plugin.activate(activateContext(agent.contexts.starts.capturing("app1", context), "start", 1));
    const { program, status, lines } = agent.contexts.starts.view.app1!;
    assert.deepEqual([program, status, lines], [SHELL, 3, ["5", "6", "7", "8", "9", "no licence"]]);
  });
});

// On Windows the pipes of a daemon end with the process that has started it (docs/windows.md).
Deno.test(
  "a daemon that the program of a drop-in leaves behind outlives the process of the drop-in, and may go on writing",
  { ignore: ON_WINDOWS },
  async () => {
    const starts = `export default { kind: "resource", description: "Starts.",
    options: { file: { type: "string", description: "Where it shows that it lives." } },
    async activate({ exec, options }) { await exec(["sh", "-c", ${JSON.stringify(DAEMON)}, options.file]); },
    async deactivate() {} };`;
    await DropInAgent.with({ "starts.js": starts }, async (agent) => {
      const plugin = await agent.load("starts", "resource", { allow: { run: ["sh"], env: true } });
      const file = join(agent.directory, "lives");
      const subject = { name: "app1", options: new Map([["server1", { file }]]), group: "g" };
      const mark = `:${crypto.randomUUID()}:`;
      const context = withMark(agent.contexts.of(subject, AbortSignal.timeout(20_000)), mark, "app1");
      await plugin.activate(activateContext(context, "start", 1));
      const daemon = Number(await Deno.readTextFile(`${file}.pid`));
      try {
        assert.equal(inCgroup(mark).includes(daemon), cgroupOf(mark) !== undefined, "it is a member");
        // Resolves when the host has exited, along with everything that exits with it.
        await agent.dropIns.close();
        await Deno.writeTextFile(file, "");
        await until("it writes on", async () => (await Deno.readTextFile(file)).length > 10, { withinMs: 60_000 });
      } finally {
        try {
          Deno.kill(daemon, "SIGKILL");
        } catch {
          // It has already exited, which the test checks above.
        }
        await killMarked(mark, AbortSignal.timeout(20_000));
        await removeEmptyCgroups(mark);
      }
    });
  },
);

const PACKAGES = ["npm:yaml@2.9.1", "yaml", "jsr:@std/yaml", "https://deno.land/x/yaml/mod.ts"];
for (const name of PACKAGES) {
  Deno.test(`a drop-in can't import a package when Baton runs from source either: ${name}`, async () => {
    const staticImport = check("return { status: 'normal', message: typeof all };", `import * as all from "${name}";`);
    const late = check(`return { status: "normal", message: typeof await import("${name}") };`);
    const hidden = check(`const of = ["${name}"]; return { status: "normal", message: typeof await import(of[0]) };`);
    await DropInAgent.with({ "said.js": staticImport, "late.js": late, "hidden.js": hidden }, async (agent) => {
      await assert.rejects(agent.load("said", "monitor"), new RegExp(`said`));
      for (const type of ["late", "hidden"] as const) {
        const plugin = await agent.load(type, "monitor").catch(() => undefined);
        // The first may be refused before it is called.
        if (plugin === undefined) continue;
        const { status, message } = await agent.check(plugin, 10_000);
        assert.equal(status, "unknown", message);
      }
    });
  });
}

Deno.test("an untrusted import of a drop-in is refused before it runs, also when a new version adds it", async () => {
  const trust = (type: string, files: readonly string[]) => {
    const file = files.find((one) => one.endsWith("theirs.js"));
    return file === undefined
      ? Promise.resolve()
      : Promise.reject(new PluginError(type, `${file} is everybody's`, { file }));
  };
  const healthy = check("return { status: 'normal', message: 'fine' };");
  await DropInAgent.with({ "mine.js": `import "./theirs.js";${healthy}`, "later.js": healthy }, async (agent) => {
    const ran = join(agent.directory, "ran");
    const run = `const [program, ...args] = ${shellText(`echo >'${ran}'`, `echo.>${ran}`)};
      new Deno.Command(program, { args }).outputSync();`;
    await agent.write("theirs.js", run);
    const settings = { allow: { run: [SHELL] } };
    await assert.rejects(agent.load("mine", "monitor", settings), /theirs\.js is everybody's/);
    await agent.load("later", "monitor", settings);
    agent.dropIns.watch(50);
    await agent.write("later.js", `import "./theirs.js";\n${healthy}`);
    await until("the new version is refused", () => agent.notes.some(({ kind }) => kind === "drop-in-outdated"), {
      withinMs: 60_000,
    });
    assert.equal(await Deno.stat(ran).catch(() => "never"), "never", "theirs.js has run");
  }, { trust });
});
