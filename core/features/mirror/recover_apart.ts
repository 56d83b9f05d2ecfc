/**
 * `baton mirror recover` for the API. The agent types the command, so that a mirror has one way to be recovered, and
 * the agent's own thread none of its work.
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

/** Longer than the command allows itself, in milliseconds. */
const COMMAND_MS = 11 * 60_000;

/** The groups for which the command runs. */
const recovering = new Set<string>();

/** The agent that types the command. `url`: its endpoint. */
export interface Typist {
  config: ClusterConfig;
  server: string;
  url: string;
}

/** Returns what the command has done, or would do. Throws a {@linkcode Refused} with its words if it fails. */
export async function recoverApart({ config, server, url }: Typist, asked: MirrorRecovery): Promise<string> {
  const group = config.groups.find(({ name }) => name === asked.group);
  if (group === undefined || mirroredIn(group) === undefined) {
    throw new Refused(
      409,
      `the group "${asked.group}" ${group === undefined ? "does not exist" : "has no mirror disk"}`,
    );
  }
  const args = [
    ...["mirror", "recover", group.name, "--json", asked.dryRun ? "--dry-run" : "--yes"],
    ...[`--config=${config.path}`, `--server=${server}`, `--url=${url}`],
    ...asked.discard === undefined ? [] : [`--discard=${asked.discard}`, ...asked.snapshot ? [] : ["--no-snapshot"]],
  ];
  if (recovering.has(group.name)) {
    throw new Refused(409, `a recovery of ${group.name} is still running on this server; see baton mirror status`);
  }
  recovering.add(group.name);
  const signal = AbortSignal.timeout(COMMAND_MS);
  // It needs the agent's own ways to AWS, and names this user in its requests.
  const env = { ...Deno.env.toObject(), SUDO_USER: asked.by };
  const { status, stdout } = await exec(ownCommand(args, ownProgram()), { env, signal, spared: true }).catch(
    (error) => {
      throw signal.aborted
        ? new Refused(409, `the recovery did not finish within ${duration(COMMAND_MS)}; see baton mirror status`)
        : error;
    },
  ).finally(() => recovering.delete(group.name));
  const { will, results, error = `baton mirror exited with status ${status}` } = JSON.parse(stdout || "{}");
  // The endpoint adds a number of its own.
  if (status !== 0) throw new Refused(409, error.replace(/ \(explain \S+\)$/, ""));
  return will ?? results[0].text;
}

/** The options of `baton mirror recover`. */
export interface MirrorRecovery {
  group: string;
  discard: string | undefined;
  snapshot: boolean;
  dryRun: boolean;
  /** Who asks for it. */
  by: string;
}
