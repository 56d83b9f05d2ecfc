/**
 * Pausing and killing a systemd unit's processes, on real cgroups. Tests that need systemd itself are in
 * `tests/lab/systemd/service_fence_test.ts`.
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import * as freezer from "../../../core/os/linux/freezer.ts";
import { killFenced, resumeUnits, type UnitFence } from "../../../core/os/linux/unit_fence.ts";
import { until } from "../../kit/wait.ts";
import { DROP_INS, test } from "./fenced_unit.ts";

const WAIT = { withinMs: 60_000 };

const WITH_CLEAN_UP = `${DROP_INS}\nExecStopPost={ path=/bin/true }`;

test("paused processes resume in their own cgroups, whenever the hold is aborted", async (unit) => {
  const { fence, cgroup, signal } = unit;
  await Deno.mkdir(`${cgroup}/own`);
  const worker = unit.spawn(`${cgroup}/own`);
  for (const waits of [false, true, false, true]) {
    fence.freeze();
    assert.ok(existsSync(unit.bar));
    await fence.confirm(signal);
    const holding = new AbortController();
    const held = fence.hold(holding.signal);
    if (waits) await until("the processes are paused", () => freezer.isPopulated(`${cgroup}/own/baton-paused`), WAIT);
    holding.abort();
    fence.thaw();
    await assert.rejects(held, { name: "AbortError" });
    assert.equal(await Deno.readTextFile(`${cgroup}/cgroup.procs`), `${unit.main.pid}\n`);
    assert.equal(await Deno.readTextFile(`${cgroup}/own/cgroup.procs`), `${worker.pid}\n`);
    assert.ok(!existsSync(unit.bar) && !existsSync(`${cgroup}/baton-paused`));
  }
  await unit.ask();
  assert.equal(await unit.answer(), "commit");
});

test("another program that unfreezes the cgroup ends the pause, and a pending request is never answered", async (unit) => {
  unit.fence.freeze();
  const held = unit.fence.hold(unit.signal);
  await unit.secured();
  await unit.ask();
  await Deno.writeTextFile(`${unit.cgroup}/cgroup.freeze`, "0");
  assert.match(await held, /unfroze/);
  await assert.rejects(unit.fence.confirm(unit.signal), /unfroze/);
  assert.equal(unit.fence.kill(), true);
  assert.equal(await unit.answer(), "");
  assert.throws(() => unit.fence.thaw(), /killed/);
});

test("the exit of the main process ends the pause", async ({ fence, main, signal, spawn }) => {
  spawn();
  fence.freeze();
  const held = fence.hold(signal);
  main.kill("SIGKILL");
  assert.match(await held, /main process/);
});

test("a new process ends the pause, and one that follows the kill is killed too", async ({ fence, signal, spawn }) => {
  fence.freeze();
  const held = fence.hold(signal);
  spawn();
  assert.match(await held, /new process/);
  assert.equal(fence.kill(), true);
  assert.equal((await spawn().status).signal, "SIGKILL");
});

test("paused processes can be killed without cgroup.kill", async ({ cgroup, fence, main, signal }) => {
  fence.freeze();
  await freezer.moveToFrozenChild(cgroup, signal);
  freezer.killEach(cgroup);
  assert.equal((await main.status).signal, "SIGKILL");
});

test("the switch's fence file names the restart bar and the cgroup, and restarts are allowed again after the stop", async (unit) => {
  const { fence, family } = unit;
  assert.equal(await Deno.readTextFile(fence.file), `bar ${unit.bar}\ncgroup ${unit.cgroup}\n`);
  assert.deepEqual(killFenced(family), []);
  fence.freeze();
  resumeUnits(killFenced(family));
  await until("the cgroup is empty", () => !freezer.isPopulated(unit.cgroup), WAIT);
  fence.stopped();
  assert.equal(fence.kill(), true);
  assert.equal(await Deno.readTextFile(fence.file), "");
  assert.ok(!existsSync(unit.bar) && !freezer.isFrozen(unit.cgroup));
});

test("a unit that is still starting is fenced by a kill", async ({ fence, main, signal }) => {
  await fence.refresh("starting", signal);
  assert.equal(fence.kill(), true);
  assert.equal((await main.status).signal, "SIGKILL");
}, `${DROP_INS}\nActiveState=activating\nJob=7`);

for (
  const [what, properties, program, reason] of [
    ["restarts and has no bar", "Restart=always", "cat", /restarted by systemd/],
    ["has a socket and no bar", "TriggeredBy=a.socket", "cat", /restarted by systemd/],
    ["runs a container", DROP_INS, "docker", /through docker/],
    ["stops a container", "ExecStop={ path=/bin/podman ; argv[]=a\n\nb ; ignore_errors=no }", "cat", /through podman/],
    ["has lost the child of su", DROP_INS, "su", /through su/],
    ["has its main process elsewhere", `MainPID=${Deno.pid}`, "cat", /main process outside/],
    [
      "may hand its work on",
      "ActiveState=activating\nRemainAfterExit=yes",
      "cat",
      /may continue outside/,
    ],
  ] as const
) {
  test(
    `a unit that ${what} is neither paused nor killed`,
    async ({ fence, ask, answer }) => {
      assert.match(fence.unpausable ?? "", reason);
      assert.throws(() => fence.freeze(), reason);
      assert.equal(fence.kill(), false);
      assert.ok(!existsSync(fence.file));
      await ask();
      assert.equal(await answer(), "commit");
    },
    properties,
    program,
  );
}

for (const isMixed of [false, true]) {
  const name = isMixed ? "with a new process is killed as a whole" : "is killed without a write to its own cgroup.kill";
  test(`a paused unit ${name}`, async ({ cgroup, fence, main, signal, spawn }) => {
    fence.freeze();
    await freezer.moveToFrozenChild(cgroup, signal);
    const children = isMixed ? [main, spawn()] : [main];
    assert.equal(writesOfKill(fence, false).includes(`${cgroup}/cgroup.kill`), isMixed);
    for (const child of children) assert.equal((await child.status).signal, "SIGKILL");
  });
}

test(
  "a forking unit with a clean-up command is killed whole, without a write to its own cgroup.kill",
  async ({ cgroup, fence, main }) => {
    const script = 'echo $$ >"$0/cgroup.procs"; while :; do sleep 60 & sleep 0.002; done';
    const forker = new Deno.Command("sh", { args: ["-c", script, cgroup], stdout: "null", stderr: "null" }).spawn();
    await until("the processes start", () => freezer.processesOf(cgroup).length > 5, WAIT);
    // On a busy machine, the freeze could take longer than a kill waits for it.
    freezer.freeze(cgroup);
    await until(
      "the cgroup is frozen",
      () => Deno.readTextFileSync(`${cgroup}/cgroup.events`).includes("frozen 1"),
      WAIT,
    );
    assert.equal(writesOfKill(fence, true).includes(`${cgroup}/cgroup.kill`), false);
    for (const child of [main, forker]) assert.equal((await child.status).signal, "SIGKILL");
    await until("the cgroup is empty", () => !freezer.isPopulated(cgroup), WAIT);
  },
  WITH_CLEAN_UP,
);

test(
  "a unit with a clean-up command is killed as a whole if its freeze can't be confirmed",
  async ({ cgroup, fence, main, spawn }) => {
    await Deno.mkdir(`${cgroup}/own`);
    const worker = spawn(`${cgroup}/own`);
    assert.equal(writesOfKill(fence, true).includes(`${cgroup}/cgroup.kill`), true);
    for (const child of [main, worker]) assert.equal((await child.status).signal, "SIGKILL");
  },
  WITH_CLEAN_UP,
);

/** Kills a service, and returns the files that this has written. */
function writesOfKill(fence: UnitFence, cleansUp: boolean): string[] {
  const [write, written] = [Deno.writeTextFileSync, [] as string[]];
  Deno.writeTextFileSync = (path, ...rest) => (written.push(String(path)), write(path, ...rest));
  try {
    assert.equal(fence.kill({ cleansUp }), true);
  } finally {
    Deno.writeTextFileSync = write;
  }
  return written;
}
