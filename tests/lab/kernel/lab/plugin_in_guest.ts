/**
 * Calls a built-in type with a guest as its machine: its programs and files are those of the guest.
 *
 * @module
 */
import { createContext } from "../../../../core/plugin/context.ts";
import type { PluginContext } from "../../../../core/plugin/contract.ts";
import type { FilesHelper, PluginMemory } from "../../../../core/plugin/helpers.ts";
import type { MirrorHome } from "../../../../core/plugin/mirrored.ts";
import { until } from "../../../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../../../core/base/fault.ts";
import type { Answer } from "../../../kit/guests/shell.ts";

/** Runs a command of bash in a guest, as `Guest.try` does. */
export type RunInGuest = (command: string, withinMs: number) => Promise<Answer>;

/** The call of a resource on a guest. */
export interface Call<Options> {
  name: string;
  server: string;
  options: Options;
  mirror?: MirrorHome;
  signal?: AbortSignal;
  /** The state that the plugin keeps between calls; empty by default. */
  memory?: PluginMemory;
}

/** The longest time for one program, in milliseconds. */
const PROGRAM_MS = 60_000;

/** Returns a context whose programs run in the guest. */
export function contextInGuest<Options>(run: RunInGuest, call: Call<Options>): PluginContext<Options> {
  const { name, server, options, mirror, signal = new AbortController().signal, memory = new Map() } = call;
  const never = () => Promise.reject(new Error("a mirror needs no AWS"));
  const log = { debug: () => {}, info: () => {}, warn: () => {} };
  return {
    ...createContext<Options>({
      name,
      server,
      options,
      signal,
      log,
      os: {} as PluginContext["os"],
      ec2: never,
      imds: {} as PluginContext["imds"],
      memory,
      ...(mirror === undefined ? {} : { mirror }),
    }),
    files: filesIn(run),
    async exec(command) {
      signal.throwIfAborted();
      const startedMs = performance.now();
      const { status, out, err } = await until(run(command.map(quoted).join(" "), PROGRAM_MS), signal);
      if (status === 127) throw new Fault(FAULT_CODES.internal, err, { symptom: "program-missing" });
      return { status, stdout: out, stderr: err, truncated: false, elapsedMs: performance.now() - startedMs };
    },
  };
}

function filesIn(run: RunInGuest): FilesHelper {
  return {
    async read(path) {
      const { status, out } = await run(`cat ${quoted(path)}`, PROGRAM_MS);
      return status === 0 ? out : null;
    },
    async stat(path) {
      const { status, out } = await run(`stat -L -c '%F' ${quoted(path)}`, PROGRAM_MS);
      const kind = out.startsWith("directory") ? "folder" : out.startsWith("regular") ? "file" : "other";
      return status === 0 ? { kind, size: 0, modifiedMs: 0 } : null;
    },
    async write(path, text) {
      const { status, err } = await run(`umask 077; printf %s ${quoted(text)} >${quoted(path)}`, PROGRAM_MS);
      if (status !== 0) throw new Error(err);
    },
  };
}

function quoted(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}
