/**
 * The part of applied files in `baton run`: a new file is on trial, and a new machine asks for its place.
 *
 * @module
 */
import { existsSync } from "node:fs";
import type { AgentParts } from "../../agent/extension.ts";
import { printToStderr, WorkError } from "../../cli/command.ts";
import { printLog } from "../../cli/output_queue.ts";
import { ConfigError } from "../../config/problem.ts";
import { startFailureText } from "../../sentences/file.ts";
import type { Attempt, Launch } from "../feature.ts";
import { join, type Newcomer, ownAddresses } from "./joining.ts";
import { beforePath, Trial } from "./trial.ts";

/** Runs an agent with the current file. If that was applied and no agent can start with it, uses the previous one. */
export const launch: Launch = async (path, run, stop) => {
  const fetchesFile: Attempt["fetchesFile"] = (parts, addresses) => hasJoined(parts, addresses, stop);
  const trial = await Trial.open(path);
  if (!trial) return await run({ fetchesFile });
  let rejected = await trial.begin();
  if (!rejected) {
    try {
      return await run({ fetchesFile, started: (ended) => trial.settle(ended) });
    } catch (thrown) {
      if (trial.started || stop.aborted) throw thrown;
      rejected = await trial.failed(wordsOf(thrown));
    }
  }
  const [file, why] = [beforePath(path), startFailureText(rejected.why)];
  printToStderr(`error: no agent can start with the applied file ${path}: ${why}; using the previous one, ${file}`);
  try {
    return await run({ fetchesFile, instead: { file, rejected } });
  } catch (thrown) {
    throw new WorkError(
      `no agent can start with ${path}: ${why}; nor with the previous file, ${file}: ${wordsOf(thrown)}`,
    );
  }
};

/** Lets a new instance with another address than the file's ask the others for its place. Returns whether it has one. */
async function hasJoined(
  { config, server, keys }: Pick<AgentParts, "config" | "server" | "keys">,
  addresses: readonly string[],
  signal: AbortSignal,
): Promise<boolean> {
  const own = ownAddresses(config.servers.find(({ name }) => name === server)!.interconnect, addresses);
  if (own.length === 0 || existsSync(`${config.stateDir}/state.json`)) return false;
  await Deno.mkdir(config.stateDir, { recursive: true, mode: 0o700 });
  const refused: Newcomer["refused"] = (peer, answer) =>
    printLog("warning", `${peer} does not let this machine join as ${server}: ${answer.refused}`);
  // If that fails, the start says which address of the file can't be bound.
  return await join({ config, server, keys, own, refused, signal }).catch(() => false);
}

/** Returns the first line of a thrown value. */
function wordsOf(thrown: unknown): string {
  const text = thrown instanceof ConfigError ? thrown.toString() : thrown instanceof Error ? thrown.message : thrown;
  return String(text).split("\n")[0]!;
}
