/**
 * The processes that the trials start. They are Baton itself, because no other program is on every system.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { elapsed } from "../../base/deadline.ts";
import { ownCommand, SELFTEST_COMMAND } from "../../base/own_command.ts";
import { print } from "../../cli/command.ts";
import { createOs } from "../../os/mod.ts";

/** A process that nobody ends lives so long, in milliseconds. */
const LIFE_MS = 120_000;
/** The time for each step of the switch, in milliseconds. */
const STEP_MS = 20_000;

/** Plays the role that the first argument names. Returns the exit status. */
export async function main([role, folder = ""]: string[]): Promise<number> {
  const stop = new AbortController();
  if (role === "wait") await elapsed(LIFE_MS, stop.signal);
  else if (role === "fired") await Deno.writeTextFile(join(folder, "fired"), "fired");
  else if (role === "fork") {
    const [program, ...args] = ownCommand([SELFTEST_COMMAND, "wait"]);
    spawn(program, args, { detached: true, stdio: "ignore" }).unref();
  } else if (role === "die") await dieArmed(folder);
  else if (role === "service") {
    const manager = await (await import("../../os/windows/service_host.ts")).joinServiceManager(() => stop.abort());
    manager?.ready();
    await elapsed(LIFE_MS, stop.signal);
    await manager?.ended(0);
  } else return 2;
  return 0;
}

/** Arms a switch without a last resort, and dies. */
async function dieArmed(folder: string): Promise<void> {
  const os = await createOs();
  await os.prepareSwitches?.(folder);
  const stop = [ownCommand([SELFTEST_COMMAND, "fired", folder])];
  const { tied } = await os.deadMansSwitch({
    group: "selftest",
    resources: [{ name: "selftest", fencedBy: "stop", address: false, timeoutMs: STEP_MS, stop, kill: [] }],
    sharesMs: 2 * STEP_MS,
    overtimeMs: STEP_MS,
  });
  print(`armed ${tied ?? ""}`);
  Deno.kill(Deno.pid, "SIGKILL");
}
