/**
 * Inspects and ends the process of Redis's systemd unit. It uses signals, because a stop job may never time out, and
 * waits for the agent during a shutdown.
 *
 * @module
 */
import { delay } from "../../core/base/deadline.ts";
import type { DeactivateContext, PluginContext } from "../../core/plugin/contract.ts";
import type { RedisOptions } from "./options.ts";

type Context = PluginContext<RedisOptions>;

const POLL_INTERVAL_MS = 50;

export interface Unit {
  /** The ID of the main process; "0" if there is none, and undefined if systemd does not say. */
  pid: string | undefined;
  isStopping: boolean;
}

export async function showUnit({ exec, options: { service } }: Context): Promise<Unit> {
  const { stdout } = await exec(["systemctl", "show", "--property=MainPID,ActiveState", "--", service]);
  return { pid: /^MainPID=(\d+)$/m.exec(stdout)?.[1], isStopping: /^ActiveState=deactivating$/m.test(stdout) };
}

export function killCommand(service: string, signal = "KILL"): [string, ...string[]] {
  return ["systemctl", "kill", `--signal=${signal}`, "--", service];
}

/** Resolves when the unit's process has exited. It gets `graceMs` to save its data, and is then killed. */
export async function endProcess(
  context: DeactivateContext<RedisOptions>,
  { pid, isStopping }: Unit,
  graceMs: number,
): Promise<void> {
  const { exec, signal, options: { service } } = context;
  const exitsWithin = async (ms: number): Promise<boolean> => {
    for (const untilMs = performance.now() + ms; performance.now() < untilMs; await delay(POLL_INTERVAL_MS, signal)) {
      if (((await showUnit(context)).pid ?? pid) !== pid) return true;
    }
    return false;
  };
  if (graceMs > 0 && !isStopping) await exec(killCommand(service, "TERM"));
  if (!await exitsWithin(graceMs)) {
    await context.recordKill?.([Number(pid)]);
    await exec(killCommand(service));
    // The stop's own deadline ends this wait.
    await exitsWithin(Infinity);
  }
  // Not every distribution's unit restarts by itself.
  if (!isStopping) await exec(["systemctl", "start", "--no-block", "--", service]);
}
