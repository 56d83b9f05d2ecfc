/**
 * Measures, describes and kills processes by their IDs, on Linux and Windows.
 *
 * @module
 */
import { ioOf, type ProcessIo } from "./linux/process_io.ts";
import { describeWaits } from "./linux/process_waits.ts";
import { send } from "./linux/unit_fence.ts";
import { ioOfProcess } from "./windows/process_io.ts";
import { killProcess, programOf } from "./windows/processes.ts";

export interface ProcessControl {
  /** Returns undefined if the process has exited, or the system does not report its I/O. */
  ioOf(pid: number): Promise<ProcessIo | undefined>;
  /** Names the processes, and what they wait for if the system shows that. */
  describe(pids: readonly number[], signal: AbortSignal): Promise<string>;
  kill(pids: readonly number[]): void;
}

const MAX_NAMED = 12;

const LINUX: ProcessControl = { ioOf, describe: describeWaits, kill: (pids) => send(pids, "SIGKILL") };

const WINDOWS: ProcessControl = {
  ioOf: (pid) => Promise.resolve(ioOfProcess(pid)),
  describe: (pids) =>
    Promise.resolve(pids.slice(0, MAX_NAMED).map((pid) => `${programOf(pid) ?? "a program"} (${pid})`).join("; ")),
  kill: (pids) => pids.forEach(killProcess),
};

export const PROCESS_CONTROL: ProcessControl = Deno.build.os === "windows" ? WINDOWS : LINUX;
