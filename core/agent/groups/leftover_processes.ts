/**
 * Finds processes that still run although no resource has them as members (`members.ts`): what the checks of a monitor
 * or a recovery script have left. Baton kills nothing for it, but an operator should know.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { elapsed } from "../../base/deadline.ts";
import type { Happening } from "../../cluster/reasons/happening.ts";
import { MARK_VARIABLE, RESOURCE_VARIABLE } from "../../os/marked_processes.ts";
import type { Os } from "../../os/os.ts";
import type { PluginContext } from "../../plugin/contract.ts";

/** The time that a process may need to end after it was told to. */
const ENDING_MS = 1_000;
/** The number of processes that are named. The others are only counted. */
const MAX_NAMED = 5;

/** A group that this server has released. */
export interface Released {
  group: string;
  /** The name of this server. */
  server: string;
  /** The mark of every process that is started for the group, see `marked_processes.ts`. */
  mark: string;
}

/**
 * Returns the processes that carry a mark now and still do after `endingMs`, by name and number. Returns none if the
 * system can't tell, or if `signal` has aborted.
 */
export async function lasting(
  mark: string,
  os: Pick<Os, "marked">,
  signal: AbortSignal,
  endingMs = ENDING_MS,
): Promise<string[]> {
  try {
    const early = await os.marked(mark, signal);
    if (early.length === 0 || !await elapsed(endingMs, signal)) return [];
    const late = await os.marked(mark, signal);
    return signal.aborted ? [] : early.filter((process) => late.includes(process));
  } catch {
    // This machine shows no processes. So nothing is known, and nothing depends on it.
    return [];
  }
}

/** Describes processes, the first of them by name. */
export function named(processes: readonly string[]): string {
  const more = processes.length > MAX_NAMED ? ` and ${processes.length - MAX_NAMED} more` : "";
  return `${processes.slice(0, MAX_NAMED).join(", ")}${more}`;
}

/**
 * Looks twice. Resolves with what an operator should know. Resolves with null if nothing runs, if the system can't
 * tell, or if `signal` has aborted because the group is being started again.
 */
export async function leftoversOf(
  { group, server, mark }: Released,
  os: Pick<Os, "marked">,
  signal: AbortSignal,
  endingMs = ENDING_MS,
): Promise<Happening | null> {
  const left = await lasting(mark, os, signal, endingMs);
  if (left.length === 0) return null;
  return { kind: "leftovers", group, me: server, processes: named(left) };
}

/**
 * Returns the mark of everything that this server runs for a group. The state folder belongs to one agent only, so two
 * agents on one machine never take each other's processes for their own. The mark begins and ends with a colon, so that
 * no mark is the beginning of another.
 */
export function markOf(stateDir: string, server: string, group: string): string {
  return `:${createHash("sha256").update([stateDir, server, group].join("\0")).digest("hex").slice(0, 32)}:`;
}

/** Returns a context in which every process carries the mark, and is a member of `resource` if there is one. */
export function withMark(context: PluginContext, mark: string, resource?: string): PluginContext {
  const environment = { [MARK_VARIABLE]: mark, ...(resource === undefined ? {} : { [RESOURCE_VARIABLE]: resource }) };
  return {
    ...context,
    environment,
    exec: (command, options = {}) => context.exec(command, { ...options, env: { ...options.env, ...environment } }),
  };
}
