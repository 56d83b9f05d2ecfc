/**
 * Removes the mirrors that an earlier `cluster.yaml` named on this server, and the present one does not. Each mirror
 * has left a program for that in its folder, so nothing is touched that this agent's mirrors have not made.
 *
 * @module
 */
import { join } from "node:path";
import { bounded } from "../../base/deadline.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { elapsed } from "../../base/pause.ts";
import { info, type Reason, warning } from "../../cluster/reasons.ts";
import type { ExecResult } from "../../os/exec_result.ts";
import { REMOVAL_BATCH, REMOVAL_FILE } from "../../plugin/mirrored.ts";
import { saidOf } from "../../agent/fault_text.ts";

const REMOVAL = Deno.build.os === "windows" ? REMOVAL_BATCH : REMOVAL_FILE;

/** The pause before a mirror is tried again that could not be removed, in milliseconds. */
const AGAIN_MS = 15_000;
/** The time for one of them, in milliseconds. */
const REMOVE_MS = 60_000;

/** The mirrors of a server, with those of earlier files. */
export interface FormerMirrors {
  /** The folder in which each mirror has a folder of its own. */
  folder: string;
  /** Returns whether the present file has a mirror of this name on this server. */
  isNamed(name: string): boolean;
  exec(command: [string, ...string[]], signal: AbortSignal): Promise<ExecResult>;
  record(reasons: readonly Reason[]): void;
  signal: AbortSignal;
}

/** Resolves when no former mirror is left, or when the signal aborts. A mirror in use stays until it is not. */
export async function removeFormer(parts: FormerMirrors): Promise<void> {
  const { record, signal } = parts;
  const failures = new Map<string, string>();
  do {
    let left = false;
    for (const name of await formerIn(parts)) {
      try {
        await bounded(signal, REMOVE_MS, (within) => remove(name, parts, within));
        record([info({ kind: "mirror-removed", name })]);
      } catch (thrown) {
        if (signal.aborted) return;
        left = true;
        const failure = saidOf(thrown);
        if (failures.get(name) === failure.message) continue;
        failures.set(name, failure.message);
        record([warning({ kind: "mirror-not-removed", name, failure })]);
      }
    }
    if (!left) return;
  } while (await elapsed(AGAIN_MS, signal));
}

async function remove(name: string, { folder, exec }: FormerMirrors, signal: AbortSignal): Promise<void> {
  const program = join(folder, name, REMOVAL);
  const { status, stderr } = await exec(REMOVAL === REMOVAL_BATCH ? [program] : ["/bin/sh", program], signal);
  if (status === 0) return;
  throw new Fault(FAULT_CODES.mirror, stderr.trim().slice(0, 300) || `its removal ended with status ${status}`, {
    symptom: "command-failed",
    remedy: "stop what uses its data, or name it in cluster.yaml again",
  });
}

async function formerIn({ folder, isNamed }: FormerMirrors): Promise<string[]> {
  const names: string[] = [];
  try {
    for await (const { name } of Deno.readDir(folder)) {
      if (isNamed(name)) continue;
      const left = await Deno.stat(join(folder, name, REMOVAL)).catch(() => null);
      if (left?.isFile) names.push(name);
    }
  } catch {
    // This server has never had a mirror. If the folder can't be read, the state folder's own watch reports it.
  }
  return names.sort();
}
