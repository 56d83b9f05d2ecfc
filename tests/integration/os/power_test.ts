import assert from "node:assert/strict";
import { join } from "node:path";
import { linuxPowerSteps, type SysRqPaths } from "../../../core/os/linux/power.ts";
import { type PowerStep, runPowerSteps } from "../../../core/os/power.ts";
import { inDirectory } from "../../kit/directory.ts";
import { Stopwatch } from "../../unit/stopwatch.ts";

interface Machine {
  door: SysRqPaths;
  /** Returns a program that runs this shell text, with the log's path as $0. */
  program(text: string): [string, ...string[]];
  /** The events, with times in milliseconds from the start. */
  log(): Promise<{ what: string; ms: number }[]>;
  triggered(): Promise<string>;
}

/** Runs a test with a fake machine that records power actions instead of executing them. */
function withMachine(work: (machine: Machine) => Promise<void>, inContainer = false) {
  return inDirectory(async (directory) => {
    const startedMs = Date.now();
    const [trigger, own, first, log] = ["trigger", "own", "first", "log"].map((name) => join(directory, name)) as [
      string,
      string,
      string,
      string,
    ];
    await Deno.writeTextFile(trigger, "");
    await Deno.writeTextFile(log, "");
    await Deno.symlink("net:[1]", first);
    await Deno.symlink(inContainer ? "net:[2]" : "net:[1]", own);
    await work({
      door: { trigger, own, first },
      program: (text) => ["sh", "-c", `echo "${text.split(";")[0]} $(date +%s%3N)" >>"$0"; ${text}`, log],
      log: async () =>
        (await Deno.readTextFile(log)).trim().split("\n").map((line) => {
          const space = line.lastIndexOf(" ");
          return { what: line.slice(0, space), ms: Number(line.slice(space + 1)) - startedMs };
        }),
      triggered: () => Deno.readTextFile(trigger),
    });
  });
}

/**
 * Runs a shutdown up to its last method, the kernel's SysRq trigger, and does not wait after that. Resolves with the
 * milliseconds that it took, excluding stalls of this machine.
 */
async function shutDownUntilSysRq(
  steps: PowerStep[],
  withinMs: number,
  opened: () => Promise<boolean>,
): Promise<number> {
  const watch = new Stopwatch();
  // On a real machine nothing would run after this step.
  const last = steps.at(-1)!;
  let ended = () => {};
  const over = new Promise<void>((resolve) => ended = resolve);
  const intercepted = [...steps.slice(0, -1), {
    ...last,
    run: async (signal: AbortSignal) => {
      await last.run(signal);
      ended();
      throw new Error("this machine is not a real one");
    },
  }];
  await assert.rejects(runPowerSteps("shutdown", intercepted, withinMs), /not a real one/);
  await over;
  assert.ok(await opened());
  return watch.ownMs;
}

Deno.test("power: a method that claims success, hangs or fails is followed by the next, and the kernel comes last", () =>
  withMachine(async ({ door, program, log, triggered }) => {
    const lines = [program("true"), program("sleep 30"), program("false")];
    // On a busy machine a program can take a few hundred milliseconds to start.
    const ms = await shutDownUntilSysRq(
      linuxPowerSteps("shutdown", lines, door),
      3_000,
      async () => await triggered() === "o",
    );
    const logged = await log();
    assert.deepEqual(logged.map(({ what }) => what), ["true", "sleep 30", "false"]);
    // Each method gets a third of the time, but one that fails is not waited for.
    const gaps = [logged[1]!.ms - logged[0]!.ms, logged[2]!.ms - logged[1]!.ms];
    for (const gap of gaps) assert.ok(gap > 500 && gap < 2_000, `${gap} ms`);
    assert.ok(ms < 2_900, `${ms} ms`);
  }));

Deno.test("power: if none of the programs exists, the kernel is triggered at once", () =>
  withMachine(async ({ door, triggered }) => {
    const lines = [["/nowhere/systemctl"], ["/nowhere/poweroff", "-f"]] as [string, ...string[]][];
    const ms = await shutDownUntilSysRq(
      linuxPowerSteps("reboot", lines, door),
      10_000,
      async () => await triggered() === "b",
    );
    assert.ok(ms < 4_000, `${ms} ms`);
  }));

Deno.test("power: an agent in a container never shuts down the host through the kernel", () =>
  withMachine(async ({ door, program, triggered }) => {
    await assert.rejects(
      runPowerSteps("shutdown", linuxPowerSteps("shutdown", [program("false")], door), 50),
      /shutdown .*: \(1\) sh .*; .*trigger: refused.*network namespace/s,
    );
    assert.equal(await triggered(), "");
  }, true));

Deno.test("power: a kernel without the SysRq trigger is listed among the failures", () =>
  withMachine(async ({ door }) => {
    await Deno.remove(door.trigger);
    await assert.rejects(
      runPowerSteps("reboot", linuxPowerSteps("reboot", [], door), 50),
      /reboot .*trigger: .*No such file/s,
    );
    await assert.rejects(Deno.stat(door.trigger), "it was not made either");
  }));

Deno.test("power: a method that ignores its abort is not waited for", async () => {
  let wasAborted = false;
  const ignoringAbort: PowerStep = {
    name: "deaf",
    run: (signal) => {
      signal.addEventListener("abort", () => wasAborted = true);
      return new Promise(() => {});
    },
  };
  const watch = new Stopwatch();
  await assert.rejects(
    runPowerSteps("reboot", [ignoringAbort, { name: "last", run: () => Promise.reject(new Error("no")) }], 80),
    /\(1\) deaf: .* 80 ms; \(2\) last: no/,
  );
  assert.ok(watch.ownMs < 400);
  assert.ok(wasAborted);
});
