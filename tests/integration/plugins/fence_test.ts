/** Runs the fence conformance suite on both fence types. */
import assert from "node:assert/strict";
import { addedVariables } from "../os/added_variables.ts";
import { join } from "node:path";
import { Fault } from "../../../core/base/fault.ts";
import awsStop from "../../../plugins/aws-stop/fence.ts";
import script from "../../../plugins/script/fence.ts";
import { fenceContext } from "../../../core/plugin/context.ts";
import { until } from "../../kit/wait.ts";
import { createBench } from "../conformance/bench.ts";
import { createFenceBench } from "../conformance/fence_bench.ts";
import { fenceSuite } from "../conformance/fence_suite.ts";
import { endsPromptly } from "../conformance/prompt.ts";

fenceSuite("aws-stop", awsStop, async () => {
  const bench = await createFenceBench({ forceDelayMs: 60_000 });
  return {
    options: { instance: bench.own.id, pollInterval: "100ms" },
    targetOptions: { instance: bench.target.id },
    context: bench.context,
    isOff: () => bench.sandbox.region.instances.find(({ id }) => id === bench.target.id)?.state === "stopped",
    turnOff: () => void (bench.target.state = "stopped"),
    neverStops: () => {
      bench.target.instanceType = "m4.large";
      bench.target.wedged = true;
    },
    forbid: () =>
      void bench.sandbox.faults.add({
        kind: "error",
        code: "UnauthorizedOperation",
        status: 403,
        action: "StopInstances",
      }),
    foresees: true,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

/** A fake power switch: the target is a file, which the program removes unless a marker file prevents that. */
const SWITCH = `
case "$BATON_ACTION" in
  ready) exec test ! -e "$1/forbidden" ;;
  stop) test ! -e "$1/forbidden" || { echo "no permission" >&2; exit 3; }
        test ! -e "$1/stuck" || sleep 30
        rm -f "$1/$BATON_TARGET"; echo "the outlet of $BATON_TARGET is dead" ;;
esac`;

fenceSuite("script", script, async () => {
  const bench = await createBench();
  const { folder: directory } = bench;
  await Deno.writeTextFile(join(directory, "server9"), "on");
  const command = ["sh", "-c", SWITCH, "switch", directory];
  const touch = (name: string) => Deno.writeTextFile(join(directory, name), "");
  return {
    options: { command, ready: command },
    targetOptions: { command, ready: command },
    context: (options, targetOptions, signal) =>
      fenceContext(bench.context(options, signal ? { signal } : {}), "server9", targetOptions),
    isOff: async () => !(await Array.fromAsync(Deno.readDir(directory))).some(({ name }) => name === "server9"),
    turnOff: () => Deno.remove(join(directory, "server9")),
    neverStops: () => touch("stuck"),
    forbid: () => touch("forbidden"),
    foresees: true,
    [Symbol.asyncDispose]: () => bench[Symbol.asyncDispose](),
  };
});

Deno.test("fence script: the program gets the target's name and options", async () => {
  await using bench = await createBench();
  const out = join(bench.folder, "out");
  const command = ["sh", "-c", 'env | grep ^BATON_ | sort >"$0"; echo done', out];
  const context = fenceContext(bench.context({ command, machine: "outlet 1" }), "server2", {
    command: ["true"],
    machine: "outlet 2",
  });
  assert.equal(await script.stop(context), "sh exited with status 0: done");
  assert.deepEqual(
    addedVariables(await Deno.readTextFile(out)),
    ["BATON_ACTION=stop", "BATON_SERVER=server1", "BATON_TARGET=server2", "BATON_TARGET_MACHINE=outlet 2"],
  );
});

Deno.test("fence script: a failure is no confirmation, and names the status and the last line", async () => {
  await using bench = await createBench();
  const command = ["sh", "-c", "echo trying; echo no answer from the switch >&2; exit 7"];
  const context = fenceContext(bench.context({ command }), "server2", { command });
  await assert.rejects(
    script.stop(context),
    (error) =>
      error instanceof Fault && error.uncertain &&
      /sh exited with status 7: no answer from the switch/.test(error.message),
  );
  const verdict = await script.ready(fenceContext(bench.context({ command }), "server2", { command }));
  assert.match(verdict.message, /not tested.*`ready`/);
  assert.deepEqual(script.validate?.({ command: ["./off"], ready: ["bin/look"] }).length, 2);
});

Deno.test("fence script: its children are killed with it at the deadline", async () => {
  await using bench = await createBench();
  const pidFile = join(bench.folder, "pid");
  const command = ["sh", "-c", 'sleep 30 & echo $! >"$0"; wait', pidFile];
  const { threw } = await endsPromptly(
    300,
    (signal) => script.stop(fenceContext(bench.context({ command }, { signal }), "server2", { command })),
  );
  assert.ok(threw);
  const pid = Number(await Deno.readTextFile(pidFile));
  assert.ok(pid > 1);
  await until("its child exits", async () => !await isAlive(pid), { withinMs: 20_000 });
});

async function isAlive(pid: number): Promise<boolean> {
  try {
    // A zombie counts as dead.
    return !/^State:\s+Z/m.test(await Deno.readTextFile(`/proc/${pid}/status`));
  } catch {
    return false;
  }
}
