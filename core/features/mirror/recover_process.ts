/**
 * Implements the API's mirror recovery by running `baton mirror recover` as a child process. That keeps a single code
 * path for recovery, and keeps its work off the agent's thread.
 *
 * @module
 */
import { mirroredIn } from "./context.ts";
import { duration } from "../../base/durations.ts";
import { ownCommand } from "../../base/own_command.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { ownProgram } from "../../os/own_program.ts";
import { Refused } from "../../http/refusal.ts";
import { exec } from "../../os/exec.ts";

/** Longer than the command's own timeout. */
const COMMAND_TIMEOUT_MS = 11 * 60_000;

/** The groups whose recovery is in progress. */
const recovering = new Set<string>();

/** The agent that runs the command. `url`: its API endpoint. */
export interface CallingAgent {
  config: ClusterConfig;
  server: string;
  url: string;
}

/** Returns what the command has done, or would do. Throws a {@linkcode Refused} with its error message if it fails. */
export async function recoverInChildProcess(
  { config, server, url }: CallingAgent,
  recovery: MirrorRecovery,
): Promise<string> {
  const group = config.groups.find(({ name }) => name === recovery.group);
  if (group === undefined || mirroredIn(group) === undefined) {
    throw new Refused(
      409,
      `the group "${recovery.group}" ${group === undefined ? "does not exist" : "has no mirror disk"}`,
    );
  }
  const args = [
    ...["mirror", "recover", group.name, "--json", recovery.dryRun ? "--dry-run" : "--yes"],
    ...[`--config=${config.path}`, `--server=${server}`, `--url=${url}`],
    ...recovery.discard === undefined
      ? []
      : [`--discard=${recovery.discard}`, ...recovery.snapshot ? [] : ["--no-snapshot"]],
  ];
  if (recovering.has(group.name)) {
    throw new Refused(409, `a recovery of ${group.name} is still running on this server; see baton mirror status`);
  }
  recovering.add(group.name);
  const signal = AbortSignal.timeout(COMMAND_TIMEOUT_MS);
  // The command needs the agent's environment to reach AWS, and names this user as the operator in its requests.
  const env = { ...Deno.env.toObject(), SUDO_USER: recovery.by };
  const { status, stdout } = await exec(ownCommand(args, ownProgram()), { env, signal, spared: true }).catch(
    (error) => {
      throw signal.aborted
        ? new Refused(
          409,
          `the recovery did not finish within ${duration(COMMAND_TIMEOUT_MS)}; see baton mirror status`,
        )
        : error;
    },
  ).finally(() => recovering.delete(group.name));
  const { will, results, error = `baton mirror exited with status ${status}` } = JSON.parse(stdout || "{}");
  // Strip the error code, because the endpoint adds its own.
  if (status !== 0) throw new Refused(409, error.replace(/ \(explain \S+\)$/, ""));
  return will ?? results[0].text;
}

/** The options of `baton mirror recover`. */
export interface MirrorRecovery {
  group: string;
  discard: string | undefined;
  snapshot: boolean;
  dryRun: boolean;
  /** The operator who requests it. */
  by: string;
}
