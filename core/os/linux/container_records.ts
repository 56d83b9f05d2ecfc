/**
 * A unit has a *record* for as long as a container of it may run. Records are files in /run, so that the supervisor and
 * the next agent find them, and a server that has just booted has none.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ClientLines } from "./container_commands.ts";
import type { ContainerFacts } from "./container_evidence.ts";
import { FENCING_DIR } from "./run_directory.ts";

const RECORDS_DIR = `${FENCING_DIR}/containers`;

export interface ContainerRecord extends ContainerFacts {
  /** Tells this record from a later one of the same unit. */
  id: string;
  lines: ClientLines;
  /** True if Baton has started the unit, so that a stop will follow. */
  isStarted: boolean;
}

/** The changes that could not be written: without root, or while /run is full. */
const unwritten = new Map<string, ContainerRecord | undefined>();

export function recordOf(unit: string): ContainerRecord | undefined {
  if (unwritten.has(unit)) return unwritten.get(unit);
  try {
    return JSON.parse(Deno.readTextFileSync(join(RECORDS_DIR, unit)));
  } catch {
    return undefined;
  }
}

/** Replaces or removes a record. Never throws. */
export function setRecord(unit: string, record: ContainerRecord | undefined): void {
  const path = join(RECORDS_DIR, unit);
  try {
    if (record !== undefined) {
      Deno.mkdirSync(RECORDS_DIR, { recursive: true, mode: 0o755 });
      Deno.writeTextFileSync(`${path}.${Deno.pid}`, JSON.stringify(record), { mode: 0o600 });
      Deno.renameSync(`${path}.${Deno.pid}`, path);
    } else if (existsSync(path)) Deno.removeSync(path);
    unwritten.delete(unit);
  } catch {
    unwritten.set(unit, record);
  }
}
