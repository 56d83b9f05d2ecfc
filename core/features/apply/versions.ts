/**
 * The versions of the configuration in one agent: the one that runs, the committed one, and a prepared one.
 *
 * @module
 */
import type { LoadConfig } from "../../agent/extension.ts";
import { digestOf } from "../../base/synced_files.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { type CommittedConfig, type ConfigContent, ConfigStore, type VersionMetadata } from "./config_store.ts";
import { logCommit } from "./config_log.ts";
import { dropInDigests, type DropInFiles, dropInsOf, stagedDropIns } from "./drop_in_files.ts";
import type { FileVersion } from "./rpcs.ts";
import type { Startup } from "./startup.ts";
import { type RejectedConfig, Trial } from "./trial.ts";

/** The parts of the agent that {@linkcode ConfigVersions} uses. */
export interface VersionsHost {
  /** Returns the configuration with which the agent runs now. */
  running(): ClusterConfig;
  load: LoadConfig;
  startup: Startup;
}

/** The running, committed and prepared configuration of one agent. */
export class ConfigVersions {
  readonly store: ConfigStore;
  applied!: VersionMetadata;
  committed: CommittedConfig;
  /** The digests of the committed text, and of its drop-ins. */
  digest = "";
  dropInDigests: Record<string, string> = {};
  /** The version that is prepared for a commit. */
  prepared: VersionMetadata | undefined;
  /** Set while no agent can start here with the committed version. */
  rejected: RejectedConfig | undefined;
  /** The content of the running version. */
  runningContent: ConfigContent;
  /** False until the state directory has the committed version. */
  isStored: boolean;

  private constructor(private readonly host: VersionsHost) {
    const { committed, rejected, origin } = host.startup;
    const { path, stateDir } = host.running();
    this.store = new ConfigStore(path, stateDir);
    [this.committed, this.rejected, this.isStored] = [committed, rejected, origin === "stored"];
    this.runningContent = rejected ? committed.previous! : committed;
  }

  static async open(host: VersionsHost): Promise<ConfigVersions> {
    const versions = new ConfigVersions(host);
    const { store, committed } = versions;
    if (host.startup.origin === "first") await store.removeCommitted();
    if (!host.startup.isUnpacked) await store.removeUnpacked();
    [versions.applied, versions.prepared] = [await store.readApplied(), await store.prepared()];
    const isNew = !versions.isStored && !versions.rejected && !host.startup.isUnpacked;
    await versions.#set(isNew ? { ...committed, dropIns: (await dropInsOf(host.running())).files } : committed);
    // It only improves the output of CLI commands, so a failure must not keep the server down.
    await store.setProvisional(versions.isStored ? undefined : versions.committed).catch(() => {});
    return versions;
  }

  /** True if the agent runs the committed version. */
  get runsCommitted(): boolean {
    return this.digest === this.host.running().digest;
  }

  /** Returns the committed version, for another server. */
  get version(): FileVersion {
    const { text, dropIns } = this.committed;
    return { applied: { ...this.applied, digest: this.digest }, text, dropIns };
  }

  /** Returns the committed configuration. */
  async config(): Promise<ClusterConfig> {
    return this.runsCommitted ? this.host.running() : await this.host.load({ text: this.committed.text });
  }

  /** Writes the committed version into the state directory, with later versions of its drop-ins if there are any. */
  async saveCommitted(dropIns: DropInFiles = this.committed.dropIns): Promise<void> {
    const committed = { ...this.committed, dropIns };
    await this.store.saveCommitted(committed);
    this.isStored = true;
    await this.#set(committed);
  }

  /** Validates a version with the plugins of this server. Throws a `ConfigError`. */
  async check({ text, dropIns }: FileVersion): Promise<ClusterConfig> {
    await this.store.stage(dropIns);
    return await this.host.load({ text, staged: { dir: stagedDropIns(this.store.path) } });
  }

  /** Prepares a version that was checked as `config`. `keepsFile`: its commit leaves `cluster.yaml` alone. */
  async prepare({ applied, text, dropIns }: FileVersion, config: ClusterConfig, keepsFile = false): Promise<void> {
    const files = dropIns ?? (await dropInsOf(config)).files;
    await this.store.prepare(applied, { text, dropIns: files, previous: this.runningContent }, keepsFile);
    this.prepared = applied;
  }

  dropPrepared(): Promise<void> {
    this.prepared = undefined;
    return this.store.dropPrepared();
  }

  /**
   * Commits the prepared version. Returns whether edits of `cluster.yaml` were set aside. `isAnnounced`: their author
   * knows of that.
   */
  async commit(applied: VersionMetadata, onTrial: boolean, isAnnounced = true): Promise<boolean> {
    const before = [this.applied, this.committed] as const;
    // In a rollback, or if the committed version was rejected, that version's text in `cluster.yaml` is treated as an
    // edit and saved, because the operator may want to correct it.
    const uneditedText = applied.back ? "" : (this.rejected ? this.runningContent : this.committed).text;
    const { committed, isSetAside } = await this.store.commit(applied, onTrial, uneditedText, { isAnnounced });
    await logCommit(this.store.stateDir, before, [applied, committed]).catch(() => {});
    await this.#set(committed, () => {
      [this.applied, this.prepared, this.rejected, this.isStored] = [applied, undefined, undefined, true];
    });
    return isSetAside;
  }

  /** Records that the running agent has loaded this content. */
  async markLoaded(content: ConfigContent): Promise<void> {
    this.runningContent = content;
    if (this.runsCommitted) await Trial.pass(this.store.stateDir);
  }

  /**
   * Updates all fields in one synchronous step, so that no heartbeat has the generation of one version and the digest
   * of another.
   */
  async #set(committed: CommittedConfig, more = (): void => {}): Promise<void> {
    const digests = [await digestOf(committed.text), await dropInDigests(committed.dropIns)] as const;
    [this.digest, this.dropInDigests] = digests;
    this.committed = committed;
    if (this.runsCommitted) this.runningContent = committed;
    more();
  }
}
