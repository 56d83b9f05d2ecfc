/**
 * Ownership checks that keep a command from running, with its own privileges, a configuration or a drop-in (a
 * user-supplied plugin) that other users could modify.
 *
 * @module
 */
import { FAULT_CODES } from "../base/fault.ts";
import { type Account, adviceFor, findUnsafePermissions, trustAccount } from "../base/ownership.ts";
import { exec } from "../os/exec.ts";
import { PluginError } from "../plugin/loader.ts";
import type { DropInLoader } from "../plugin/registry.ts";
import { NOTHING_ALLOWED } from "../plugin/settings.ts";
import { importedFiles } from "../plugin/stripped_copy.ts";
import { UsageError } from "./command.ts";

const SUDO_TIMEOUT_MS = 10_000;

/**
 * Throws a {@linkcode UsageError} when accounts other than root and `account` could change a `cluster.yaml`, because
 * the file names programs to run and the address of an agent. Default: the account of this process.
 */
export async function trustFile(path: string, account?: Account): Promise<void> {
  const exposure = await findUnsafePermissions(path, account);
  if (exposure !== undefined) throw new UsageError(adviceFor(exposure), FAULT_CODES.fileText);
}

/**
 * Trusts the files of the user who has typed `sudo`, so that a configuration can be checked in that user's home. Sudo
 * may allow only some commands, so this checks whether that user may also start a shell.
 */
export async function trustSudoUser(): Promise<void> {
  const [name, uid, gid] = ["USER", "UID", "GID"].map((part) => Deno.env.get(`SUDO_${part}`));
  if (Deno.uid() !== 0 || !name || !uid || !gid) return;
  const result = exec(["sudo", "-n", "-l", "-U", name, "/bin/sh"], { signal: AbortSignal.timeout(SUDO_TIMEOUT_MS) });
  if (await result.then(({ status }) => status === 0, () => false)) {
    trustAccount({ uid: Number(uid), gid: Number(gid) });
  }
}

/** Checks the files of a drop-in in the same way; throws a {@linkcode PluginError}. For `DropIns`. */
export async function trustDropIn(type: string, files: readonly string[]): Promise<void> {
  for (const file of files) {
    const exposure = await findUnsafePermissions(file);
    if (exposure !== undefined) throw new PluginError(type, adviceFor(exposure), { file });
  }
}

/**
 * Returns a loader for commands that only read the declarations of drop-ins. Even that runs their code, perhaps as root
 * in another user's directory. So a drop-in that other users could modify gets no permissions, whatever the
 * `cluster.yaml` beside it grants.
 */
export function restrictedLoader(load: DropInLoader): DropInLoader {
  return async (type, kind, file, settings) => {
    const exposureMessage = await firstExposed(await importedFiles(file));
    if (exposureMessage === undefined) return await load(type, kind, file, settings);
    try {
      return await load(type, kind, file, { allow: NOTHING_ALLOWED, memoryMb: settings.memoryMb });
    } catch (error) {
      if (error instanceof Error) {
        error.message = `other users could modify the code of the drop-in plugin "${type}", so Baton withheld the ` +
          `permissions that cluster.yaml grants it. The plugin then failed to load: ${error.message}. ${exposureMessage}`;
      }
      throw error;
    }
  };
}

/** Returns why other users could modify one of the files. A file that can't be inspected counts as modifiable. */
async function firstExposed(files: readonly string[]): Promise<string | undefined> {
  for (const file of files) {
    const exposure = await findUnsafePermissions(file).catch((error: Error) => error);
    if (exposure !== undefined) return exposure.message;
  }
  return undefined;
}
