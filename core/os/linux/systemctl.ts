/**
 * Runs `systemctl`. When systemd re-executes itself, as it does during an upgrade of libc, its clients lose their
 * connection while their jobs continue. That says nothing about a unit, so the command is retried.
 *
 * @module
 */
import { delay } from "../../base/deadline.ts";
import { commandFault, type CommandLine, exec } from "../exec.ts";
import type { ExecResult } from "../exec_result.ts";
import { showUnits } from "./commands.ts";
import { parseUnits, type ShowUnits, UNIT_PROPERTIES } from "./unit_family.ts";

/** Its messages are parsed, so they must not be translated. */
const ENGLISH = { LC_ALL: "C" };
const LOST_CONNECTION = /connection (?:terminated|reset by peer|refused)|endpoint is not connected|disconnected/i;
const ATTEMPTS = 5;
const RETRY_MS = 200;

/** `hasEnded` returns whether the job of an interrupted command has ended meanwhile. The command then succeeds. */
export async function systemctl(
  command: CommandLine,
  signal: AbortSignal,
  hasEnded?: () => Promise<boolean>,
): Promise<ExecResult> {
  for (let attempt = 1;; attempt++) {
    const result = await exec(command, { env: ENGLISH, signal, brief: command[1] === "show" ? "query" : undefined });
    if (result.status === 0 || attempt === ATTEMPTS || !LOST_CONNECTION.test(result.stderr)) return result;
    await delay(RETRY_MS, signal);
    if (await hasEnded?.()) return { ...result, status: 0 };
  }
}

/** Returns the output of a command that must succeed. */
export async function systemctlOutput(command: CommandLine, signal: AbortSignal): Promise<string> {
  const result = await systemctl(command, signal);
  if (result.status !== 0) throw commandFault(command, result);
  return result.stdout;
}

/** Returns a function that queries units with `systemctl show`. */
export function unitQuery(signal: AbortSignal): ShowUnits {
  return async (names) => parseUnits(await systemctlOutput(showUnits(names, UNIT_PROPERTIES), signal));
}
