/** The dead man's switch deactivates a drop-in resource that has no `guard`. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { Contexts } from "../../../core/agent/contexts.ts";
import { GroupSwitch } from "../../../core/agent/groups/dead_mans_switch.ts";
import { DropIns } from "../../../core/drop_ins/drop_ins.ts";
import { exec } from "../../../core/os/exec.ts";
import type { Os, SwitchPlan } from "../../../core/os/os.ts";
import { DEFAULT_SETTINGS } from "../../../core/plugin/settings.ts";
import { FakeOs, group, quiet, resource } from "../../unit/agent/helpers.ts";
import { inDirectory } from "../../kit/directory.ts";

const signal = new AbortController().signal;

/** Returns the plan of the switch for a drop-in with these members; undefined if none is armed. */
async function planOf(dir: string, members: string): Promise<SwitchPlan | undefined> {
  const file = relative(".", join(dir, "flag.js"));
  const source = `export default { kind: "resource", description: "A flag.", options: {}, activate() {}, ${members} };`;
  await Deno.writeTextFile(file, source, { mode: 0o600 });
  const [os, dropIns] = [new FakeOs(), new DropIns({ log: () => quiet, loadMs: 60_000 })];
  const contexts = new Contexts("server1", os as unknown as Os, { callTimeoutMs: 1_000 }, () => quiet, () => 500);
  try {
    const plugin = await dropIns.load("flag", "resource", file, { ...DEFAULT_SETTINGS, stateDir: dir });
    const options = new Map([["server1", { password: "hunter2" }]]);
    const more = { type: "flag", options, activateTimeoutMs: 60_000, deactivateTimeoutMs: 60_000 };
    const guard = new GroupSwitch(
      group(resource("app", plugin, more)),
      contexts,
      () => ({ pauseMs: 90, stopMs: 1_000 }),
    );
    await guard.arm(signal);
    await guard.disarm();
    return os.plans[0];
  } finally {
    contexts.close();
    await dropIns.close();
  }
}

async function stopWith(dir: string, body: string) {
  const { stop: [command], input, cwd } = (await planOf(dir, `async deactivate(c) { ${body} }`))!.resources[0]!;
  assert.equal(cwd, Deno.cwd());
  assert.doesNotMatch(command!.join(" "), /hunter2/);
  const env = { BATON_SANDBOX: join(dir, "machine"), AWS_EC2_METADATA_DISABLED: "true" };
  return await exec(command!, { stdin: input!, cwd, env, signal });
}

Deno.test("the switch's command calls deactivate with the options, which are in no argument", () =>
  inDirectory(async (dir) => {
    const body = 'await c.files.write(c.folder + "/said", [c.name, c.reason, c.options.password].join())';
    assert.equal((await stopWith(dir, body)).status, 0);
    assert.equal(await Deno.readTextFile(join(dir, "flag", "said")), "app,emergency-stop,hunter2");
  }));

Deno.test("the drop-in has its usual permissions there, and its failure is that of the command", () =>
  inDirectory(async (dir) => {
    const { status, stderr } = await stopWith(dir, 'await Deno.writeTextFile(c.folder + "/../outside", "")');
    assert.deepEqual([status, existsSync(join(dir, "outside"))], [1, false]);
    assert.match(stderr, /outside/);
  }));

Deno.test("a guard without commands opts out", () =>
  inDirectory(async (dir) => assert.equal(await planOf(dir, "deactivate() {}, guard: () => []"), undefined)));
