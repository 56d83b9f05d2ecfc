/**
 * The internal command `baton __windrbd FOLDER EVENT [ARGUMENT]`, which handles the events of WinDRBD (DRBD for
 * Windows) and the agent's tasks for a mirror disk. The work is done in `plugins/mirror-disk/windows/helper.ts`.
 *
 * @module
 */
import { basename } from "node:path";
import { type HelperParts, runHelper } from "../../../plugins/mirror-disk/windows/helper.ts";
import { commonEnvironment } from "../../os/environment.ts";
import { exec } from "../../os/exec.ts";
import { programOf } from "../../os/windows/processes.ts";
import { spawn } from "../../os/windows/spawn.ts";
import { filesOf } from "../../plugin/files.ts";
import { printToStderr } from "../../cli/command.ts";

/** Longer than any of the command's own timeouts. */
const COMMAND_TIMEOUT_MS = 600_000;

/** Runs the command. Returns the exit status. */
export async function main([directory = "", event = "", argument]: readonly string[]): Promise<number> {
  const signal = AbortSignal.timeout(COMMAND_TIMEOUT_MS);
  const parts: HelperParts = {
    directory,
    name: basename(directory),
    signal,
    files: filesOf(signal),
    memory: new Map(),
    exec: (command) => exec(command, { signal }),
    isRunning: (pid) => programOf(pid) !== undefined,
    spawnDetached: async (command) => void await spawn(command, { env: commonEnvironment(), detached: true }),
  };
  try {
    return await runHelper(parts, event, argument);
  } catch (error) {
    printToStderr((error as Error).message);
    return 1;
  }
}
