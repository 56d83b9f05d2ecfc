/**
 * Chooses the configuration with which an agent starts. A bad edit must never keep a server down, so these are tried in
 * turn:
 *
 * 1. An edited `cluster.yaml`: in full if it changes only this server's local settings. Otherwise only its local
 *    settings are used, and the rest is *presented* to the cluster as a proposal (`presented.ts`).
 * 2. The committed configuration.
 * 3. The previous one, while the committed one is on trial, that is, no agent here has run with it successfully yet
 *    (`trial.ts`).
 *
 * A configuration whose drop-in plugins can't be used is retried with their committed versions.
 *
 * @module
 */
import { existsSync } from "node:fs";
import type { AgentParts } from "../../agent/extension.ts";
import { digestOf } from "../../base/synced_files.ts";
import { printToStderr, WorkError } from "../../cli/command.ts";
import { inspectConfig } from "../../cli/config_file.ts";
import { isScriptFile } from "../../plugin/script_types.ts";
import { printLog } from "../../cli/output_queue.ts";
import { withLocalSettings } from "../../config/local_settings.ts";
import { ConfigError } from "../../config/problem.ts";
import { startFailureText } from "../../messages/config.ts";
import type { Attempt, Launch } from "../feature.ts";
import type { CommittedConfig, ConfigStore } from "./config_store.ts";
import { assertScriptsParse, changedDropIns, differingTypes } from "./drop_in_files.ts";
import { fetchDropIns, mayLackDropIns } from "./first_contact.ts";
import { firstLineOf } from "./first_line.ts";
import { join, type Newcomer, replacementAddresses } from "./joining.ts";
import { proposalOf, readServerFiles, type ServerFiles, type Startup } from "./startup.ts";
import type { Trial } from "./trial.ts";

/**
 * Returns the function that starts the agent in this process. It is called again when the agent restarts for a commit.
 * No operator has asked for that restart, so it ignores edits of `cluster.yaml` made since the first start.
 */
export function launcher(): Launch {
  let first: ServerFiles | undefined;
  return async (path, run, stop, server) => {
    await (await readServerFiles(path)).store.finishCommit();
    const found = await readServerFiles(path);
    first ??= found;
    return await runFirstThatWorks(
      new StartAttempts(found.store, run, stop),
      path,
      found,
      found.text === first.text,
      server,
    );
  };
}

async function runFirstThatWorks<Result>(
  attempts: StartAttempts<Result>,
  path: string,
  { store, text, error, committed, trial, isStored }: ServerFiles,
  mayPresent: boolean,
  server: string | undefined,
): Promise<Result> {
  if (committed === undefined) {
    if (text === undefined) throw error;
    const first: Startup = { committed: { text, dropIns: {} }, origin: "first" };
    return await attempts.run(first).catch(async (thrown) => {
      if (attempts.mayNotRetry || !mayLackDropIns(thrown) || (await fetchDropIns(path, text, server)).length === 0) {
        throw thrown;
      }
      printLog("info", "The missing drop-in plugins were fetched from the cluster.");
      return await attempts.run(first);
    });
  }
  const startup: Startup = { committed, origin: isStored ? "stored" : "edited" };
  if (text === undefined) printUnusable(error);
  else if (text !== committed.text && mayPresent) {
    try {
      return await runEdited(attempts, path, text, startup);
    } catch (thrown) {
      if (attempts.mayNotRetry) throw thrown;
      printUnusable(thrown);
      startup.unusable = { digest: await digestOf(text), message: firstLineOf(thrown) };
    }
  }
  try {
    return await runCommitted(attempts, startup, trial);
  } catch (thrown) {
    if (!attempts.mayNotRetry && thrown instanceof ConfigError && text !== committed.text) {
      printToStderr(
        `error: the agent's saved copy of the last applied configuration is invalid; to start without that copy, ` +
          `make sure that cluster.yaml is valid, and remove ${store.committedPath}`,
      );
    }
    throw thrown;
  }
}

function printUnusable(thrown: unknown): void {
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  printToStderr(`error: ${message}\nStarting with the last applied configuration instead.`);
}

async function runEdited<Result>(
  attempts: StartAttempts<Result>,
  path: string,
  text: string,
  startup: Startup,
): Promise<Result> {
  const { committed } = startup;
  const { isLocal, ...presented } = await proposalOf(path, text, committed);
  if (isLocal) {
    const own: Startup = { committed: { text, dropIns: committed.dropIns }, origin: "edited" };
    return await attempts.run(own, { parts: { succeeds: await digestOf(committed.text) } });
  }
  return await attempts.run({ ...startup, presented }, {
    adjust: (config) => withLocalSettings(config, presented.config),
    parts: { proposedServers: presented.config.servers },
  });
}

async function runCommitted<Result>(
  attempts: StartAttempts<Result>,
  startup: Startup,
  trial: Trial | null,
): Promise<Result> {
  if (trial === null || startup.committed.previous === undefined) return await attempts.run(startup);
  let rejected = await trial.begin();
  if (!rejected) {
    try {
      return await attempts.run(startup, { started: (ended) => trial.passIfAgentSurvives(ended) });
    } catch (thrown) {
      if (attempts.mayNotRetry) throw thrown;
      rejected = await trial.failed(firstLineOf(thrown));
    }
  }
  const why = startFailureText(rejected.why);
  printToStderr(
    `error: the agent failed to start with the new configuration: ${why}. Retrying with the previous ` +
      "configuration.",
  );
  try {
    return await attempts.run({ ...startup, rejected });
  } catch (thrown) {
    if (attempts.mayNotRetry) throw thrown;
    throw new WorkError(
      `the agent failed to start with the new configuration: ${why}. ` +
        `The previous configuration also failed: ${firstLineOf(thrown)}`,
    );
  }
}

/** The start attempts of one launch. */
class StartAttempts<Result> {
  #hasStarted = false;

  constructor(
    private readonly store: ConfigStore,
    private readonly start: (attempt: Attempt) => Promise<Result>,
    private readonly stop: AbortSignal,
  ) {}

  /** True if no further attempt may follow, because an agent has run or a stop signal has arrived. */
  get mayNotRetry(): boolean {
    return this.#hasStarted || this.stop.aborted;
  }

  async run(startup: Startup, more: Attempt = {}): Promise<Result> {
    const { text, dropIns }: CommittedConfig = startup.rejected ? startup.committed.previous! : startup.committed;
    try {
      const isEdited = (await changedDropIns(this.store.path, dropIns)).some(isScriptFile);
      if (isEdited) await assertScriptsParse(await inspectConfig(this.store.path, { text }), dropIns);
      return await this.#attempt(startup, { ...more, source: { text } });
    } catch (thrown) {
      if (this.mayNotRetry || !(thrown instanceof ConfigError) || Object.keys(dropIns).length === 0) throw thrown;
      printToStderr(
        `error: ${thrown.message}\nA changed or missing plugin file may have caused this error. ` +
          "The agent is retrying with its saved copies of the last applied plugin files.",
      );
    }
    const { path, dropInsDir: dir } = this.store;
    await this.store.unpackDropIns(dropIns);
    // Unchanged drop-ins stay in `plugins`, where they may have data files.
    const types = await differingTypes(path, dir, dropIns);
    const staged = { dir, ...types.length > 0 && { types } };
    return await this.#attempt({ ...startup, isUnpacked: true }, { ...more, source: { text, staged } });
  }

  #attempt(startup: Startup, { parts, started, ...rest }: Attempt): Promise<Result> {
    const { stateDir } = this.store;
    return this.start({
      // The state directory may have moved since the commit.
      adjust: (config) => ({ ...config, stateDir }),
      ...rest,
      parts: { ...parts, startup },
      fetchConfig: (own, addresses, waits) => tryJoin(own, addresses, waits, this.stop),
      started: async (ended) => {
        this.#hasStarted = true;
        await started?.(ended);
      },
    });
  }
}

/**
 * If this is a new instance whose address differs from the configured one, asks to join as a replacement. Returns
 * whether it was admitted.
 */
async function tryJoin(
  { config, server, keys }: Pick<AgentParts, "config" | "server" | "keys">,
  addresses: readonly string[],
  waits: () => void,
  signal: AbortSignal,
): Promise<boolean> {
  const own = replacementAddresses(config.servers.find(({ name }) => name === server)!.interconnect, addresses);
  if (own.length === 0 || existsSync(`${config.stateDir}/state.json`)) return false;
  await Deno.mkdir(config.stateDir, { recursive: true, mode: 0o700 });
  const refused: Newcomer["refused"] = (peer, answer) => {
    printLog("warning", `${peer} refused to let this machine join the cluster as ${server}: ${answer.refused}`);
    if (answer.waits) waits();
  };
  // If joining fails, the normal start reports which configured address can't be bound.
  return await join({ config, server, keys, own, refused, signal }).catch(() => false);
}
