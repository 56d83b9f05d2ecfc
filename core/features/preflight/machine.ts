/**
 * The preflight checks of what Baton itself needs on this machine: a writable state directory, the cluster key, and
 * safe file permissions.
 *
 * @module
 */
import { measured } from "../../base/durations.ts";
import { statfs } from "node:fs";
import { promisify } from "node:util";
import { dirname, join } from "node:path";
import type { ClusterConfig } from "../../config/config.ts";
import { findUnsafePermissions } from "../../base/ownership.ts";
import { FAULT_CODES, type FaultCode } from "../../base/fault.ts";
import { errorFinding, type Finding, okFinding, unknownFinding, warningFinding } from "../../plugin/finding.ts";
import { makePrivateCommand, makePrivateDirectory } from "../../base/private_files.ts";

/** With less free space than this, the journal may be truncated. It keeps its current file and four old ones. */
const WANTED_BYTES = 64 * 1024 * 1024;
/** With less free space than this, writing the state itself may fail. */
const NEEDED_BYTES = 4 * 1024 * 1024;
/** The maximum number of drop-ins that are checked. */
const MAX_DROP_INS = 500;
/** The minimum length of the key: as long as the hash that it is used with. */
const KEY_CHARACTERS = 32;

/**
 * Checks the state directory, the key, and who may modify the configuration and the drop-ins. `running` is true when an
 * agent is using the state directory; if that is missing then, it was deleted.
 */
export async function machineFindings(
  { stateDir, keyFile, path }: Pick<ClusterConfig, "stateDir" | "keyFile" | "path">,
  slowDiskMs: number,
  running: boolean,
): Promise<Finding[]> {
  return [
    ...await stateFindings(stateDir, slowDiskMs, running),
    await keyFinding(keyFile),
    ...await permissionFindings(path),
  ];
}

/**
 * Checks the permissions of the configuration and the drop-ins. An agent refuses to start if other users could modify
 * them.
 */
async function permissionFindings(path: string): Promise<Finding[]> {
  const findings = [
    await exposedFinding(path, path, FAULT_CODES.fileText) ??
      okFinding(path, "the configuration file has safe permissions: only its owner can modify it"),
  ];
  const directory = join(dirname(path), "plugins");
  const names: string[] = [];
  try {
    for await (const { name } of Deno.readDir(directory)) if (names.length < MAX_DROP_INS) names.push(name);
  } catch {
    // Most clusters have no such directory.
  }
  for (const name of names.sort()) {
    const file = join(directory, name);
    const finding = await exposedFinding(file, file, FAULT_CODES.fileType);
    if (finding !== undefined) findings.push(finding);
  }
  return findings;
}

async function exposedFinding(what: string, path: string, code: FaultCode): Promise<Finding | undefined> {
  try {
    const open = await findUnsafePermissions(path);
    return open && errorFinding(what, code, open.message, open.remedy);
  } catch (error) {
    return unknownFinding(what, code, `the owner of this file can't be determined (${(error as Error).message})`);
  }
}

async function stateFindings(directory: string, limitMs: number, running: boolean): Promise<Finding[]> {
  const what = `state ${directory}`;
  const open = await exposedFinding(what, directory, FAULT_CODES.stateDirectory);
  if (open !== undefined) return [open];
  if (running || await Deno.lstat(directory).then(() => true, () => false)) {
    return await writeTestFindings(what, directory, limitMs, false);
  }
  // Only the agent creates the directory: it may be starting right now, and under another account.
  const standIn = join(dirname(directory), `.preflight-${crypto.randomUUID()}`);
  try {
    return await writeTestFindings(what, standIn, limitMs, true);
  } finally {
    await Deno.remove(standIn).catch(() => {});
  }
}

async function writeTestFindings(
  what: string,
  directory: string,
  limitMs: number,
  mustCreate: boolean,
): Promise<Finding[]> {
  const probe = join(directory, `.preflight-${crypto.randomUUID()}`);
  const startedMs = performance.now();
  let tookMs = 0;
  try {
    if (mustCreate) await makePrivateDirectory(directory);
    using file = await Deno.open(probe, { write: true, createNew: true, mode: 0o600 });
    await file.write(new TextEncoder().encode("preflight\n"));
    await file.syncData();
    tookMs = performance.now() - startedMs;
  } catch (error) {
    return [errorFinding(
      what,
      FAULT_CODES.stateDirectory,
      `the state directory is not writable (${(error as Error).message}); a server that can't persist its state ` +
        "can't vote",
      "grant the agent's user write access, or set `state` in cluster.yaml to another directory",
    )];
  } finally {
    await Deno.remove(probe).catch(() => {});
  }
  return [await spaceFinding(what, directory), ...speedFindings(what, tookMs, limitMs)];
}

/** Reports a slow disk: a vote is written to disk before it is sent. */
export function speedFindings(what: string, tookMs: number, limitMs: number): Finding[] {
  if (tookMs <= limitMs) return [];
  return [warningFinding(
    what,
    FAULT_CODES.stateDirectory,
    `a synced disk write took ${measured(tookMs)}, above the limit of ${measured(limitMs)} for the configured ` +
      "timing; this delays the server's quorum votes, so groups are placed on other servers where possible",
    "find out what keeps the disk busy, or set `state` in cluster.yaml to a directory on another disk",
  )];
}

async function spaceFinding(what: string, directory: string): Promise<Finding> {
  try {
    const { bavail, bsize } = await promisify(statfs)(directory);
    const free = Number(bavail) * Number(bsize);
    const shown = `the file system has ${Math.floor(free / 1024 / 1024)} MiB free`;
    const remedy = "free up space, or set `state` in cluster.yaml to a directory on another file system";
    if (free < NEEDED_BYTES) return errorFinding(what, FAULT_CODES.stateDirectory, shown, remedy);
    if (free < WANTED_BYTES) return warningFinding(what, FAULT_CODES.stateDirectory, shown, remedy);
    return okFinding(what, `the state directory is writable, and ${shown}`);
  } catch (error) {
    return unknownFinding(
      what,
      FAULT_CODES.stateDirectory,
      `can't determine the free space in the state directory: ${(error as Error).message}`,
    );
  }
}

async function keyFinding(path: string): Promise<Finding> {
  const what = `key ${path}`;
  const open = await exposedFinding(what, path, FAULT_CODES.key);
  if (open !== undefined) return open;
  try {
    const fixCommand = await makePrivateCommand(path);
    const length = (await Deno.readTextFile(path)).trim().length;
    if (fixCommand !== undefined) {
      return errorFinding(
        what,
        FAULT_CODES.key,
        "other users can read the cluster key",
        `to fix this, run: ${fixCommand}`,
      );
    }
    if (length < KEY_CHARACTERS) {
      return errorFinding(
        what,
        FAULT_CODES.key,
        `the cluster key has ${length} characters, but needs at least ${KEY_CHARACTERS}`,
        "create one with `baton key`, and copy it to every server",
      );
    }
    return okFinding(what, "only the owner can read the cluster key");
  } catch (error) {
    const missing = error instanceof Deno.errors.NotFound;
    return errorFinding(
      what,
      FAULT_CODES.key,
      missing ? "the cluster key file does not exist" : `can't read the cluster key: ${(error as Error).message}`,
      missing
        ? `create one with \`baton key > ${path}\`, and copy it to every server`
        : "make sure that the agent's user can read this file, and run the check as that user",
    );
  }
}
