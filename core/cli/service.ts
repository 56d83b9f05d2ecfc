/**
 * Connects `baton run` to whatever started it: a terminal, systemd or the Windows service manager.
 *
 * @module
 */
import { joinSystemd } from "../os/linux/systemd.ts";
import type { ServiceManager } from "../os/service_manager.ts";
import { UsageError } from "./command.ts";
import { type Level, makeOutputNonBlocking } from "./output_queue.ts";
import { onSignals } from "./signals.ts";
import { unitOf } from "../os/linux/leave_cgroup.ts";
import { isRestarting } from "../os/linux/own_restart.ts";

/** Called for each stop request, with its source and the number of requests so far. */
type StopHandler = (by: string, count: number) => void;

/** For a console or systemd: signals stop the agent, and it logs to its standard error. */
export function inForeground(stop: StopHandler): ServiceManager {
  makeOutputNonBlocking();
  const removeSignalListeners = onSignals(stop);
  const systemd = joinSystemd();
  // Systemd sets this variable for every kind of unit.
  const isUnit = Deno.env.has("INVOCATION_ID");
  return {
    ready: () => systemd?.ready(),
    isRestarting: isUnit ? isRestarting : undefined,
    isUnitUnknown: isUnit ? async () => await unitOf() === undefined : undefined,
    async ended(status) {
      removeSignalListeners();
      await systemd?.ended(status);
    },
  };
}

/** For a Windows service: the service manager stops the agent, which logs to the event log. */
export async function asWindowsService(stop: StopHandler): Promise<ServiceManager> {
  const { joinServiceManager } = await import("../os/windows/service_host.ts");
  const { reportEvent } = await import("../os/windows/event_log.ts");
  const manager = Deno.build.os === "windows" && await joinServiceManager((by) => stop(by, 1));
  if (!manager) {
    throw new UsageError("--service is only for use by the Windows service manager; run baton install instead");
  }
  makeOutputNonBlocking((level: Level) => async (bytes) => {
    await reportEvent(level, new TextDecoder().decode(bytes).trim());
    return bytes.length;
  });
  // A service gets a signal whenever a user logs off, and that must not terminate it.
  onSignals(() => {});
  return manager;
}
