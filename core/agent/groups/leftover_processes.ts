/**
 * Finds leftover processes that belong to no resource (`group_processes.ts`), such as those that a monitor's checks or a
 * recovery script have left. Baton does not kill them, but reports them to the operator.
 *
 * Processes are recognized by their *mark*, an ID of the group or monitor that is set in their environment.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { elapsed } from "../../base/deadline.ts";
import type { JournalEvent } from "../../cluster/reasons/journal_events.ts";
import { MARK_VARIABLE, RESOURCE_VARIABLE } from "../../os/marked_processes.ts";
import type { Os } from "../../os/os.ts";
import type { PluginContext } from "../../plugin/contract.ts";

/** The time that a process may need to exit after it was asked to. */
const EXIT_GRACE_MS = 1_000;
/** The number of processes that are named. The others are only counted. */
const MAX_NAMED = 5;

/** A group that this server has released. */
export interface ReleasedGroup {
  group: string;
  /** The name of this server. */
  server: string;
  /** The mark of every process that is started for the group, see `marked_processes.ts`. */
  mark: string;
}

/**
 * Returns the name and PID of each process that has the mark now and is still running after `exitGraceMs`. Returns none
 * if the system can't list processes, or if `signal` has aborted.
 */
export async function lingeringProcesses(
  mark: string,
  os: Pick<Os, "marked">,
  signal: AbortSignal,
  exitGraceMs = EXIT_GRACE_MS,
): Promise<string[]> {
  try {
    const early = await os.marked(mark, signal);
    if (early.length === 0 || !await elapsed(exitGraceMs, signal)) return [];
    const late = await os.marked(mark, signal);
    return signal.aborted ? [] : early.filter((process) => late.includes(process));
  } catch {
    // This machine can't list processes. That is harmless, because nothing depends on the result.
    return [];
  }
}

/** Formats a list of processes: the first few by name, and the number of the rest. */
export function formatProcesses(processes: readonly string[]): string {
  const more = processes.length > MAX_NAMED ? ` and ${processes.length - MAX_NAMED} more` : "";
  return `${processes.slice(0, MAX_NAMED).join(", ")}${more}`;
}

/**
 * Resolves with a journal event that lists the group's leftover processes. Resolves with null if there are none, if the
 * system can't list processes, or if `signal` has aborted because the group is starting again.
 */
export async function leftoversOf(
  { group, server, mark }: ReleasedGroup,
  os: Pick<Os, "marked">,
  signal: AbortSignal,
  exitGraceMs = EXIT_GRACE_MS,
): Promise<JournalEvent | null> {
  const left = await lingeringProcesses(mark, os, signal, exitGraceMs);
  if (left.length === 0) return null;
  return { kind: "leftovers", group, me: server, processes: formatProcesses(left) };
}

/**
 * Returns the mark of everything that this server runs for a group. A state directory belongs to only one agent, so two
 * agents on one machine never mistake each other's processes for their own. The mark begins and ends with a colon, so
 * that no mark is a prefix of another.
 */
export function markOf(stateDir: string, server: string, group: string): string {
  return `:${createHash("sha256").update([stateDir, server, group].join("\0")).digest("hex").slice(0, 32)}:`;
}

/** Returns a context that sets the mark on every process it starts, and assigns the process to `resource` if given. */
export function withMark(context: PluginContext, mark: string, resource?: string): PluginContext {
  const environment = { [MARK_VARIABLE]: mark, ...(resource === undefined ? {} : { [RESOURCE_VARIABLE]: resource }) };
  return {
    ...context,
    environment,
    exec: (command, options = {}) => context.exec(command, { ...options, env: { ...options.env, ...environment } }),
  };
}
