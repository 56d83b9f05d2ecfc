/**
 * Determines the command, the permissions and the folders of a host.
 *
 * @module
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import type { DropIn } from "./drop_in.ts";
import type { HostPipeParts } from "./host_pipe.ts";
import { ownProgram } from "./own_program.ts";
import { permissionsOf } from "./permissions.ts";
import { HOST_COMMAND } from "./protocol.ts";

/** Added to the nice value of hosts with checks only, so that the agent has priority. */
const CHECK_NICE = 5;

/**
 * Returns the parts of a host for the given drop-in. `common` is true when others with the same permissions may join
 * it.
 */
export async function hostParts(
  { settings: { allow, memoryMb }, folder: own, file, kind, shares }: DropIn,
  common: boolean,
  command: readonly [string, ...string[]] = hostCommand(),
): Promise<Omit<HostPipeParts, "onMessage" | "broke" | "line">> {
  // Drop-ins that share a process can't be separated within it, so they share the parent folder.
  const folder = own !== undefined && common ? dirname(own) : own;
  const scratch = await Deno.makeTempDir({ prefix: "baton-host-" });
  return {
    command,
    permissions: permissionsOf(allow, [file, realPath(file)], folder, scratch),
    scratch,
    memoryMb,
    nice: shares ? CHECK_NICE : 0,
    guarded: kind === "resource",
  };
}

/** Returns the command that starts this program as a host. */
function hostCommand(): [string, ...string[]] {
  if (Deno.build.standalone) return [ownProgram(), HOST_COMMAND];
  const main = fileURLToPath(new URL("./main.ts", import.meta.url));
  return [
    ownProgram(),
    "run",
    "--quiet",
    "--no-lock",
    "--allow-all",
    "--no-prompt",
    // As in an executable: a drop-in consists of local files only, without packages from the network.
    "--no-npm",
    "--no-remote",
    "--unstable-worker-options",
    main,
  ];
}

/** Returns the target of a path, without links. */
export function realPath(file: string): string {
  try {
    return Deno.realPathSync(file);
  } catch {
    return file;
  }
}
