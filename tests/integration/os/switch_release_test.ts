/**
 * When a dead man's switch releases its group, so that a standby can take over without waiting, and when it must not.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { ownCommand, RELEASE_COMMAND } from "../../../core/base/own_command.ts";
import { startDeadMansSwitch } from "../../../core/os/dead_mans_switch.ts";
import { exec } from "../../../core/os/exec.ts";
import { shellSwitchProgram, type SwitchShell } from "../../../core/os/switch_script.ts";
import { Supervisor } from "../../../core/os/linux/supervisor.ts";
import { killMarked, MARK_VARIABLE } from "../../../core/os/marked_processes.ts";
import type { SwitchPlan } from "../../../core/os/os.ts";
import type { ReleaseRequest } from "../../../core/os/send_release.ts";
import { LINES } from "../../../core/os/switch_lines.ts";
import { inDirectory } from "../../kit/directory.ts";
import { planned, stops } from "./plan.ts";
import { endOf, supervisorOf } from "./supervised.ts";

/** A deadline that no test reaches. */
const NEVER_MS = 60_000;
const [SETTLED, UNSETTLED] = [LINES.settle(true), LINES.settle(false)];

/** Returns a plan whose stop and release write to a log. */
function planWith(log: string, more: Partial<SwitchPlan> = {}): SwitchPlan {
  Deno.writeTextFileSync(log, "");
  const release = { command: ["sh", "-c", 'cat >>"$0"', log] as const, env: {}, input: "released" };
  return stops([["sh", "-c", 'echo stopped >>"$0"', log]], NEVER_MS, { release, ...more });
}

/** Simulates an agent that sends these lines to its switch and dies. Returns the log when the switch has exited. */
async function afterDeath(shell: SwitchShell, lines: string, more: Partial<SwitchPlan> = {}): Promise<string[]> {
  let logged = "";
  await inDirectory(async (directory) => {
    const log = join(directory, "log");
    const { command: [program, ...args], env, plan } = shellSwitchProgram(planWith(log, more), shell);
    const child = new Deno.Command(program, { args, env, stdin: "piped", stdout: "piped" }).spawn();
    await new Response(plan + lines).body!.pipeTo(child.stdin);
    await child.output();
    logged = await Deno.readTextFile(log);
  });
  return logged.trim().split("\n");
}

for (const shell of ["/bin/bash", "/bin/sh"] as const satisfies readonly SwitchShell[]) {
  Deno.test(`${shell}: a switch releases its group when the agent has died with nothing in flight`, async () => {
    assert.deepEqual(await afterDeath(shell, SETTLED), ["stopped", "released"]);
    assert.deepEqual(await afterDeath(shell, SETTLED + LINES.alive(NEVER_MS)), ["stopped", "released"]);
    const resources = [planned("db", [["true"]], { kill: [["false"]] })];
    assert.deepEqual(await afterDeath(shell, SETTLED, { resources, killsFirst: true }), ["released"]);
    assert.deepEqual(await afterDeath(shell, ""), ["stopped"]);
    assert.deepEqual(await afterDeath(shell, SETTLED + UNSETTLED), ["stopped"]);
  });

  Deno.test(`${shell}: a short stop time does not cut off the release`, () =>
    inDirectory(async (directory) => {
      const log = join(directory, "log");
      const release = { command: ["sh", "-c", 'sleep 0.3; cat >"$0"', log], env: {}, input: "released" };
      await afterDeath(shell, SETTLED, { overtimeMs: 200, release });
      assert.equal(await Deno.readTextFile(log), "released");
    }));

  Deno.test(`${shell}: a switch releases nothing if an address or a service may be left`, async () => {
    const kinds = [{}, { address: true, fencedBy: "routed-address" }, { fencedBy: "processes", kill: [["true"]] }];
    for (const more of kinds) {
      const plan = (last: string) => ({ resources: [planned("r", [["true"], [last]], more)] });
      assert.deepEqual(await afterDeath(shell, SETTLED, plan("true")), ["released"]);
      assert.deepEqual(await afterDeath(shell, SETTLED, plan("false")), [""]);
    }
  });

  Deno.test(`${shell}: a switch that fires while its agent is alive reports that, and releases nothing`, () =>
    inDirectory(async (directory) => {
      const log = join(directory, "log");
      const armed = await startDeadMansSwitch(shellSwitchProgram(planWith(log), shell));
      // The switch does not keep the event loop going by itself.
      const waiting = setInterval(() => {}, 1_000);
      try {
        await armed.settle(true);
        armed.alive(1);
        assert.equal(await armed.fired, true);
        await armed.ended;
        assert.equal(await Deno.readTextFile(log), "stopped\n");
      } finally {
        clearInterval(waiting);
        await armed.disarm();
      }
    }));
}

Deno.test("a new release replaces the old one", () =>
  inDirectory(async (directory) => {
    const log = join(directory, "log");
    const armed = await new Supervisor(() => Promise.resolve(undefined)).arm(planWith(log));
    const input = JSON.stringify({ mark: ":a*b:", bytes: "$x/+`y`\\==" });
    armed.reseal(input);
    await supervisorOf(armed.pid);
    await armed.settle(true);
    // The pipe closes, as when the agent dies.
    await armed.pipe.close();
    await endOf(armed);
    assert.equal(await Deno.readTextFile(log), `stopped\n${input}`);
  }));

Deno.test("a release is sent only if no address and no process of the group is left, and all checks agree", async () => {
  const socket = Deno.listenDatagram({ transport: "udp", hostname: "127.0.0.1", port: 0 });
  const [mark, signal] = [`:${crypto.randomUUID()}:`, AbortSignal.timeout(NEVER_MS)];
  const send = async (text: string, addresses: string[], checks = [["true"]]) => {
    const { port } = socket.addr as Deno.NetAddr;
    // The first path is down.
    const packets = ["192.0.2.1", "127.0.0.1"].map((from) => ({ from, host: "127.0.0.1", port, bytes: btoa(text) }));
    const stdin = JSON.stringify({ addresses, mark, packets } satisfies ReleaseRequest);
    const env = { DENO_DIR: Deno.env.get("DENO_DIR") ?? "" };
    return (await exec(ownCommand([RELEASE_COMMAND, JSON.stringify(checks)]), {
      stdin,
      signal,
      ...env.DENO_DIR ? { env } : {},
    })).status;
  };
  try {
    assert.equal(await send("with an address", ["192.0.2.7", "127.0.0.1"]), 1);
    await exec(["sh", "-c", "sleep 120 >/dev/null 2>&1 &"], { env: { [MARK_VARIABLE]: mark }, signal });
    assert.equal(await send("with a process", []), 1);
    await killMarked(mark, signal);
    assert.equal(await send("with a check that fails", [], [["true"], ["false"]]), 1);
    assert.notEqual(await send("with a check that is missing", [], [["/nowhere"]]), 0);
    assert.equal(await send("with nothing", ["192.0.2.7"]), 0);
    assert.equal(new TextDecoder().decode((await socket.receive())[0]), "with nothing");
  } finally {
    await killMarked(mark, signal);
    socket.close();
  }
});
