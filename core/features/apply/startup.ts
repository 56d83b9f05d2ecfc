/**
 * Reads the configuration files of a server when its agent starts: the committed configuration in the state directory,
 * and any edit of `cluster.yaml`. `launch.ts` chooses between them.
 *
 * @module
 */
import { dirname, join, resolve } from "node:path";
import { digestOf } from "../../base/synced_files.ts";
import { inspectConfig } from "../../cli/config_file.ts";
import { trustFile } from "../../cli/trust.ts";
import { lacksCommittedConfiguration } from "../../compat/committed_configuration.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { readConfigText, stateDirIn } from "../../config/load.ts";
import { sharedDigest } from "../../config/local_settings.ts";
import { type CommittedConfig, ConfigStore, type StoredConfig } from "./config_store.ts";
import type { PresentedEdit } from "./presented.ts";
import { type RejectedConfig, Trial } from "./trial.ts";

/** The configuration with which an agent has started. */
export interface Startup {
  committed: CommittedConfig;
  /**
   * `stored`: it is in the state directory. `edited`: it replaces the stored one, from which it differs only in local
   * settings. `first`: none is stored yet; this one is stored once the server has seen a quorum.
   */
  origin: "stored" | "edited" | "first";
  /** Set if no agent can start with it, so that this one runs `committed.previous`. */
  rejected?: RejectedConfig;
  /** The edited `cluster.yaml`, if it changes cluster-wide settings (`presented.ts`). */
  presented?: PresentedEdit;
  /** Why no agent could start with the edited `cluster.yaml` that has this digest. */
  unusable?: { digest: string; message: string };
  /** True if drop-ins run from the state directory. */
  isUnpacked?: true;
}

declare module "../../agent/extension.ts" {
  interface AgentParts {
    /** Absent: the agent has read `cluster.yaml` itself. */
    startup?: Startup;
  }
}

/** The configuration files of a server. */
export interface ServerFiles {
  store: ConfigStore;
  /** The text of `cluster.yaml`; undefined if it can't be read or trusted, for the reason in `error`. */
  text: string | undefined;
  error?: unknown;
  /** Undefined if the server has no committed configuration yet. */
  committed: CommittedConfig | undefined;
  /** The configuration that an agent has started with and not stored yet. That agent may have exited. */
  provisional: CommittedConfig | undefined;
  trial: Trial | null;
  /**
   * False if `committed` is not in the state directory yet, but was taken over from the files of an earlier Baton
   * version.
   */
  isStored: boolean;
}

/** Reads the files of the server whose `cluster.yaml` is at `path`. Changes nothing. */
export async function readServerFiles(path: string): Promise<ServerFiles> {
  let [readable, error]: [string | undefined, unknown] = [undefined, undefined];
  try {
    readable = await readConfigText(path);
    await trustFile(path);
  } catch (thrown) {
    error = thrown;
  }
  const store = new ConfigStore(resolve(path), stateDirIn(readable ?? "", path));
  const text = error === undefined ? readable : undefined;
  // Read in this order, because an agent removes the provisional configuration after it has written the committed one.
  const [unstored, stored] = [await store.provisional(), await store.committed()];
  // If `cluster.yaml` names no state directory, the default one may belong to another cluster.
  const isOwn = async (one: StoredConfig): Promise<boolean> =>
    one.path === store.path || (text !== undefined && await isValid(path, text));
  // Without a trusted `cluster.yaml`, its directory must be trusted, because scripts that the stored configuration
  // names may be in it.
  const isTrusted = text !== undefined || await trustFile(dirname(store.path)).then(() => true, () => false);
  const provisional = unstored && isTrusted && await isOwn(unstored) ? unstored : undefined;
  const found = { store, text, error, provisional };
  if (stored && isTrusted && await isOwn(stored) && await wasLastRunByThisRelease(store.stateDir)) {
    const trial = await Trial.open(store.stateDir, await digestOf(stored.text));
    return { ...found, committed: stored, trial, isStored: true };
  }
  return { ...found, committed: undefined, trial: null, isStored: false, ...text && await earlierTrial(store, text) };
}

/** Checks an edited file. `isLocal`: it changes no shared setting. Throws if it is invalid. */
export async function proposalOf(
  path: string,
  text: string,
  committed: CommittedConfig,
): Promise<PresentedEdit & { isLocal: boolean }> {
  const config: ClusterConfig = await inspectConfig(path, { text });
  const shared = await sharedDigest(text);
  return { text, config, shared, isLocal: shared === await sharedDigest(committed.text) };
}

function isValid(path: string, text: string): Promise<boolean> {
  return inspectConfig(path, { text }).then(() => true, () => false);
}

/**
 * Returns false if the server has no state, or if an earlier Baton version may have run another configuration since the
 * commit.
 */
async function wasLastRunByThisRelease(stateDir: string): Promise<boolean> {
  const writers = await Promise.all(
    ["state.json", "state.before.json"].map((name) =>
      Deno.readTextFile(join(stateDir, name)).then((text) => String(JSON.parse(text).baton ?? "0.1.0")).catch(() => "")
    ),
  );
  return writers.some((version) => version !== "" && !lacksCommittedConfiguration(version));
}

/**
 * Takes over a trial (`trial.ts`) from 0.2.0 or 0.1.0, which stored it and the previous text next to `cluster.yaml`.
 */
async function earlierTrial({ path, stateDir }: ConfigStore, text: string): Promise<Partial<ServerFiles>> {
  const trial = await Trial.open(stateDir, await digestOf(text), `${path}.trial`);
  if (trial === null) return {};
  const previous = await trustFile(`${path}.before`).then(() => readConfigText(`${path}.before`)).catch(() =>
    undefined
  );
  return previous === undefined
    ? {}
    : { trial, committed: { text, dropIns: {}, previous: { text: previous, dropIns: {} } } };
}
