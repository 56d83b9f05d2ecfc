/**
 * The participant of the two-phase commit that applies a new configuration; every agent has one. It responds to the
 * coordinator (`coordinator.ts`), fetches versions that it has missed, switches the agent to the committed version when
 * that is safe (`rollout.ts`), and starts the rollback of a version that does not work.
 *
 * Every server first prepares a version: it validates it with its own plugins and stores it. The version is committed
 * once the coordinator has committed it, or has *stamped* the witness (written the new generation to its records) with
 * all servers prepared (`core/cluster/reconfiguration/revisions.ts`). A server that missed this sees in the heartbeats
 * that a peer has a newer version, and fetches it. "Version" here always means a version of the configuration, numbered
 * by its *generation*. Its metadata has stored field names (`config_store.ts`): `edition` is the configuration
 * revision, a summary of all changes so far; `back` marks an automatic rollback; and `presented` marks an edit of
 * `cluster.yaml` with which all agents were restarted (`presented.ts`).
 *
 * @module
 */
import { type Ask, type Handler, handler } from "../../agent/channel/rpc.ts";
import type { FileView, PeerFile } from "../../agent/reports.ts";
import { later } from "../../base/callbacks.ts";
import { atMost, elapsed } from "../../base/deadline.ts";
import { digestOf } from "../../base/synced_files.ts";
import type { Event } from "../../cluster/events.ts";
import type { Difference } from "../../cluster/reconfiguration/difference.ts";
import type { ConfigRevision } from "../../cluster/reconfiguration/revision.ts";
import type { ConfigProposals } from "../../cluster/reconfiguration/proposals.ts";
import { allowsUndo, rollbackOf, undoOf } from "../../cluster/reconfiguration/undo.ts";
import type { EngineState } from "../../cluster/state.ts";
import type { HeartbeatConfig } from "../../cluster/protocol/message.ts";
import { error, info, warning } from "../../cluster/reasons.ts";
import type { ApplyRefusal, ReloadWait, Rollback } from "../../cluster/reasons/configuration.ts";
import { type Change, changeOf } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { sharedDigest } from "../../config/local_settings.ts";
import { differenceBetween } from "../../config/outline.ts";
import { configWaitText, rollbackAuthor } from "../../messages/config.ts";
import { ChangeWatch } from "./change_watch.ts";
import { type ConfigContent, MAX_AUTHOR_LENGTH, type VersionMetadata } from "./config_store.ts";
import type { DropInFiles } from "./drop_in_files.ts";
import { unmetPreconditions } from "./preconditions.ts";
import { PeerConfigs } from "./peer_configs.ts";
import { firstLineOf } from "./first_line.ts";
import { Busy, InDoubt, Outdated, PrepareConflict, PrepareLock } from "./prepare_lock.ts";
import { LocalFiles } from "./local_files.ts";
import {
  abortFile,
  commitFile,
  fetchFile,
  type FileVersion,
  prepareFile,
  pretestFile,
  type PretestResult,
} from "./rpcs.ts";
import { Rollout, type RolloutHost } from "./rollout.ts";
import { StartupEdit, type StartupEditHost } from "./startup_edit.ts";
import type { RejectedConfig } from "./trial.ts";
import { ConfigVersions, type VersionsHost } from "./versions.ts";

/** The parts of the agent that the participant uses. */
export interface ParticipantHost extends RolloutHost, VersionsHost, StartupEditHost {
  /** Returns the latest configuration revision that the engine knows. */
  revision(): ConfigRevision | undefined;
  /** Returns whether this server has quorum. Cheaper than building a view. */
  hasQuorum(): boolean;
  preparedOutcome(): ConfigProposals["preparedOutcome"];
  whyKeepPrepared: ConfigProposals["whyKeepPrepared"];
  handle(event: Event): void;
  /** Reloads the drop-in plugins whose files have changed. */
  renewDropIns(): Promise<void>;
  /** Tests a configuration against what runs here. `committed`: the drop-ins that the cluster has now. */
  pretest(next: ConfigContent, committed: DropInFiles, signal: AbortSignal): Promise<Omit<PretestResult, "setsAside">>;
  /** Starts a group that has been stopped after failed starts. */
  startAgain(group: string, by: string): void;
  ask: Ask;
}

/** The interval between two polls for pending work. */
const POLL_INTERVAL_MS = 250;
/** The delay before retrying after a configuration could not be fetched or read. */
const RETRY_DELAY_MS = 5_000;
/** How far this server's view of the cluster may lag behind the coordinator's. */
const VIEW_LAG_MS = 2_000;
const FETCH_TIMEOUT_MS = 20_000;

/** A commit waits this long for the new versions of drop-ins to run. */
const DROP_IN_RELOAD_TIMEOUT_MS = 5_000;

/** A configuration that this server has validated. */
export interface PreparedChange {
  /** `change` is relative to the running configuration, and `difference` to the latest committed one. */
  change: Change;
  difference: Difference;
  config: ClusterConfig;
}

/** Prepares, commits and loads new configurations for one agent. */
export class Participant {
  readonly peerConfigs = new PeerConfigs();
  /** The generation of the running configuration. */
  #runningGeneration: number;
  readonly #files: LocalFiles;
  readonly #startupEdit: StartupEdit;
  readonly #lock = new PrepareLock();
  /** The changes that the prepared configuration makes for this server. */
  #change: Change | null = null;
  #waitReason: ReloadWait | null = null;
  /** The problem with `cluster.yaml` or a drop-in. */
  #localFileProblem: ReloadWait | null = null;
  /** The latest failure message, so that a repeated failure is logged once. */
  #lastFailure: string | null = null;
  #notBeforeMs = 0;
  /**
   * False until a server with its first configuration has seen a quorum. Until then that configuration is not stored,
   * so that it stays easy to correct.
   */
  #mayStoreConfig: boolean;
  readonly #rollout: Rollout;
  readonly #watch: ChangeWatch;
  /** The condition that the rollback of a failed change is waiting for, and the earliest time of the next attempt. */
  #pendingRollback: { waits: ReloadWait; notBeforeMs: number } | undefined;
  #dropInReload: Promise<void> = Promise.resolve();
  #committing: Promise<unknown> = Promise.resolve();
  #polling: Promise<void> = Promise.resolve();
  #isPolling = false;
  #lastPollMs = -Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #closed = new AbortController();

  private constructor(readonly host: ParticipantHost, readonly versions: ConfigVersions) {
    this.#mayStoreConfig = host.startup.origin !== "first";
    this.#files = new LocalFiles(host, host.startup);
    this.#startupEdit = new StartupEdit(host, this.peerConfigs, host.startup.presented);
    this.#rollout = new Rollout(host, this.peerConfigs);
    this.#watch = new ChangeWatch(versions.store.stateDir, host.server);
    // If the committed version was rejected, the agent runs the previous one, whose generation is unknown.
    this.#runningGeneration = versions.rejected ? 0 : versions.applied.generation;
    const { prepared } = versions, coordinator = prepared?.plan?.asked[0] ?? host.server;
    if (prepared && coordinator !== host.server) this.#lock.restore(coordinator, prepared.digest);
  }

  static async open(host: ParticipantHost): Promise<Participant> {
    const versions = await ConfigVersions.open(host);
    const { rejected, store } = versions;
    if (rejected) host.record([error({ kind: "file-rejected", ...rejected, before: store.committedPath })]);
    const participant = new Participant(host, versions);
    await participant.#watch.inherit();
    return participant;
  }

  start(): void {
    this.#notifyEngine();
    this.#startupEdit.start();
  }

  /** Reports the running, committed and prepared configurations to the engine. */
  #notifyEngine(commits = false): void {
    const { applied: { generation: has, edition: revision }, runsCommitted, prepared: next } = this.versions;
    if (runsCommitted) this.#runningGeneration = has;
    // While this server is the coordinator, its engine has the proposal instead.
    const isOwn = this.#lock.from === this.host.server;
    const prepared = next?.edition && next.plan && !isOwn &&
      { generation: next.generation, servers: next.edition.servers, asked: next.plan.asked, strict: next.plan.strict };
    const { digest } = this.host.running();
    const more = { ...revision && { edition: revision }, ...prepared && { prepared }, ...commits && { commits } };
    this.host.handle({ type: "generation", has, runs: this.#runningGeneration, digest, ...more });
  }

  /** Called after each step of the engine, which runs the configuration with this digest. */
  onStep(digest: string, state: EngineState): void {
    if (digest === this.versions.digest) this.#watch.onStep(this.versions.applied.generation, state);
  }

  receive(server: string, peerConfig: HeartbeatConfig | undefined): void {
    this.peerConfigs.receive(server, peerConfig);
    if (peerConfig) this.#watch.receive(peerConfig);
  }

  /**
   * Polls for pending work, rate-limited. Called after engine steps, and also by a timer while a change is in progress.
   */
  poll(): void {
    // The first quorum lets groups start, so store the configuration at once: the next step may be a heartbeat interval
    // away.
    if (!this.#mayStoreConfig && this.host.hasQuorum()) [this.#mayStoreConfig, this.#lastPollMs] = [true, -Infinity];
    if (this.#isPolling || this.#closed.signal.aborted || performance.now() < this.#lastPollMs + POLL_INTERVAL_MS / 2) {
      return;
    }
    clearTimeout(this.#timer);
    this.#isPolling = true;
    this.#lastPollMs = performance.now();
    this.#polling = Promise.resolve().then(() => this.#pollOnce()).finally(() => {
      this.#isPolling = false;
      if (this.#isIdle || this.#closed.signal.aborted) return;
      this.#timer = later("the check of the configuration files", POLL_INTERVAL_MS, () => this.poll());
    });
  }

  get #isIdle(): boolean {
    const { applied: { generation }, runsCommitted } = this.versions;
    return runsCommitted &&
      Math.max(this.peerConfigs.generation, this.host.revision()?.generation ?? 0) <= generation &&
      !this.#watch.of(generation);
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    this.#closed.abort(new DOMException("the agent is stopping", "AbortError"));
    await this.#polling;
    await this.versions.store.settled();
    if (this.#rollout.restarting) await this.#watch.handOver();
  }

  /** Returns the configuration state that this server sends in its heartbeats. */
  get heartbeatConfig(): HeartbeatConfig {
    const { applied: { generation }, digest, dropInDigests: dropIns } = this.versions;
    const { presented: edit } = this.#startupEdit;
    const watch = this.#watch.heartbeatField(generation);
    return {
      generation,
      digest,
      running: this.host.running().digest,
      ...edit && { presents: edit.shared },
      ...Object.keys(dropIns).length > 0 && { dropIns },
      ...watch && { watch },
    };
  }

  get view(): FileView {
    const wait = this.#pendingRollback?.waits ?? this.#waitReason;
    const waits = wait && { ...wait, text: configWaitText(wait, this.host.server) };
    const { by, undoes } = this.versions.applied;
    return { ...this.heartbeatConfig, by, ...undoes && { undoes }, waits, others: this.peerConfigs.all() };
  }

  /** Returns the handlers for other servers' RPCs about the configuration. */
  get handlers(): Handler[] {
    return [
      handler(prepareFile, async (file, { server }) => {
        try {
          return { refused: await this.#handlePrepare(server, file) };
        } catch (refusal) {
          // A coordinator of an earlier Baton version (which sends no plan) can only display `Busy`.
          if (refusal instanceof Busy || (refusal instanceof PrepareConflict && file.applied.plan)) {
            return { refused: refusal.why };
          }
          throw refusal;
        }
      }),
      handler(commitFile, async (applied) => {
        await this.commit(applied);
        return null;
      }),
      handler(abortFile, async (digest) => {
        await this.abort(digest);
        return null;
      }),
      handler(fetchFile, () => Promise.resolve(this.versions.version)),
      handler(pretestFile, (file) => this.pretest(file)),
    ];
  }

  /** Tests a configuration against what runs here, and changes nothing. */
  async pretest({ text, dropIns = {} }: Omit<FileVersion, "applied">): Promise<PretestResult> {
    const { committed, store, runsCommitted } = this.versions;
    const { found, serving } = await this.host.pretest({ text, dropIns }, committed.dropIns, this.#closed.signal);
    const setsAside = await store.hasEditBesides(committed.text, text) ? store.setAsidePath : undefined;
    return { found, serving: runsCommitted ? serving : [], setsAside };
  }

  /**
   * Validates and stores a configuration. Throws an error with the reason for a refusal, or
   * {@linkcode PrepareConflict} for a conflict with another configuration. `gone`: the servers that are permanently
   * down.
   */
  async prepare(from: string, sent: FileVersion, gone: readonly string[] = []): Promise<PreparedChange> {
    const { applied } = sent;
    const { generation } = this.versions.applied;
    if (applied.generation <= generation || generation > (applied.plan?.after ?? generation)) {
      throw new Outdated(generation);
    }
    // Preparing overwrites the version that is already prepared, even if the new one is refused later. So refuse if
    // that version may have been committed elsewhere.
    const reasonToKeep = this.versions.prepared && this.host.whyKeepPrepared([from, ...gone]);
    if (reasonToKeep) throw new InDoubt(reasonToKeep);
    const held = this.#lock.acquire(from, applied.digest);
    try {
      if (await digestOf(sent.text) !== applied.digest) throw new Error("the configuration was corrupted in transit");
      const version = this.#ownVariant(sent);
      const config = await this.versions.check(version);
      const prepared = await this.#changeTo(config, from, applied);
      if (!this.#lock.has(held)) {
        throw new Error(`validation was aborted because another configuration arrived from ${from}`);
      }
      await this.versions.prepare(version, config);
      this.#change = prepared.change;
      this.#notifyEngine();
      // A server that is shutting down may already have transferred its vote to a server that this apply leaves out
      // (`core/cluster/reconfiguration/revisions.ts`).
      if (applied.plan?.strict) this.#assertNotStopping();
      const hasChange = generation === applied.generation - 1;
      if (applied.undoes && hasChange && !allowsUndo(this.#watch.of(generation), applied.undoes.group)) {
        throw new Error(`group ${applied.undoes.group} may have run with the change in the meantime`);
      }
      return prepared;
    } catch (thrown) {
      if (this.#lock.release(held)) await this.#dropPrepared();
      throw thrown;
    }
  }

  /**
   * If this agent was started with the same edit (`presented.ts`), substitutes its own text, which may have different
   * local settings.
   */
  #ownVariant(version: FileVersion): FileVersion {
    const { presented: edit } = this.#startupEdit;
    if (edit === undefined || edit.shared !== version.applied.presented) return version;
    return { ...version, text: edit.text, applied: { ...version.applied, digest: edit.config.digest } };
  }

  /**
   * Prepares a configuration for a remote coordinator. Resolves with the reason for a refusal, or null. This server may
   * run a different configuration from the coordinator's, so the same change may have more preconditions here.
   */
  async #handlePrepare(from: string, file: FileVersion): Promise<ApplyRefusal | null> {
    const { applied } = file;
    const { change } = await this.prepare(from, file, applied.plan?.gone);
    const consent = { mayMove: applied.mayMove || applied.back === true, presented: applied.presented !== undefined };
    const untilMs = performance.now() + VIEW_LAG_MS;
    for (;;) {
      const found = unmetPreconditions(
        this.host.view(),
        change,
        consent,
        this.host.server,
        applied.edition ? undefined : [],
      );
      if (found.length === 0) return null;
      if (performance.now() < untilMs && await elapsed(POLL_INTERVAL_MS, this.#closed.signal)) continue;
      await this.abort(applied.digest);
      return { kind: "obstacles", obstacles: found };
    }
  }

  /**
   * Commits the prepared configuration. Serialized, because the coordinator and the witness's stamp may both trigger it
   * at once.
   */
  commit(applied: VersionMetadata): Promise<void> {
    const done = this.#committing.then(() => this.#commit(applied));
    this.#committing = done.catch(() => {});
    return done;
  }

  async #commit(applied: VersionMetadata): Promise<void> {
    const { versions } = this;
    const isSame = (own: VersionMetadata | undefined) =>
      own?.digest === applied.digest || (applied.presented !== undefined && own?.presented === applied.presented);
    if (applied.generation <= versions.applied.generation) {
      if (isSame(versions.version.applied)) return;
      throw new Error(
        `another change has superseded this one, and ${this.host.server} already has generation ` +
          `${versions.applied.generation}`,
      );
    }
    const own = isSame(versions.prepared) ? { ...applied, digest: versions.prepared!.digest } : applied;
    // Watch for a failed change only if this server runs the version that a rollback would return to.
    if (versions.runsCommitted) this.#watch.begin(own, versions.applied.generation);
    try {
      await this.#commitLocally(own, this.#change);
    } finally {
      // Whatever the outcome, other applies need not wait for this one any more.
      this.#change = null;
      this.#lock.clear();
      this.#notifyEngine();
    }
    const { digest, generation, by } = own;
    this.host.record([info({ kind: "file-in-place", digest, generation, by })]);
    await atMost(DROP_IN_RELOAD_TIMEOUT_MS, this.#dropInReload);
  }

  async abort(digest: string): Promise<void> {
    if (this.#lock.release(digest)) await this.#dropPrepared();
  }

  async #dropPrepared(): Promise<void> {
    this.#change = null;
    // Drop it from the disk first. The engine must not report that nothing is prepared while a restart could still
    // bring it back.
    await this.versions.dropPrepared();
    this.#notifyEngine();
  }

  /** Compares a configuration with the running and the committed one. Throws if the change is not allowed. */
  async #changeTo(
    config: ClusterConfig,
    from: string,
    { edition: revision, presented }: VersionMetadata,
  ): Promise<PreparedChange> {
    const { server } = this.host;
    const mayLeave = from !== server && revision !== undefined;
    if (!mayLeave && !config.servers.some(({ name }) => name === server)) {
      throw new Error(`the new configuration removes ${server}; apply it from a server that stays in the cluster`);
    }
    const running = this.host.running();
    const changeFrom = (before: ClusterConfig) => changeOf(before, config, presented !== undefined);
    const change = changeFrom(running);
    // If no agent could start here with the committed configuration, it has had no effect on this server.
    const { rejected } = this.versions;
    const latest = rejected ? await this.versions.config().catch(() => running) : await this.versions.config();
    const refusals = new Set([
      ...change.refusals,
      ...rejected || latest === running ? [] : changeFrom(latest).refusals,
    ]);
    if (refusals.size > 0) throw new Error([...refusals].join("; "));
    return { change, config, difference: differenceBetween(latest, config) };
  }

  /** Commits the prepared version. `change` is what it means for this server, if that is known. */
  async #commitLocally(applied: VersionMetadata, change: Change | null, keepsFile = false): Promise<void> {
    this.#assertMayCommit();
    this.#notifyEngine(true);
    const isAnnounced = applied.back === true || applied.plan?.asked[0] === this.host.server;
    const isSetAside = await this.versions.commit(applied, canRunMixed(change, applied), isAnnounced).catch(
      (thrown) => {
        this.#notifyEngine();
        throw thrown;
      },
    );
    const { path, setAsidePath: kept } = this.versions.store;
    if (isSetAside) this.host.record([warning({ kind: "file-set-aside", path, kept })]);
    [this.#lastFailure, this.#localFileProblem, this.#waitReason, this.#notBeforeMs] = [null, null, null, 0];
    this.#pendingRollback = undefined;
    if (this.versions.runsCommitted) this.#startAfterUndo(applied);
    if (!keepsFile) this.#startupEdit.committed();
    this.#files.invalidate();
    this.#rollout.reset();
    this.#notifyEngine();
    // The rollout awaits this too, and reports failures.
    this.#dropInReload = this.host.renewDropIns().catch(() => {});
  }

  #assertNotStopping(): void {
    if (this.host.view().leaving) throw new Error(`the agent on ${this.host.server} is stopping`);
  }

  /**
   * Throws if a group may outlive this agent, because the next agent could not find it with a different configuration.
   */
  #assertMayCommit(): void {
    this.#assertNotStopping();
    const group = this.host.view().groups.find(({ frozen }) => frozen?.server === this.host.server)?.name;
    if (group !== undefined) {
      throw new Error(
        `group ${group} is in maintenance mode (frozen) on ${this.host.server}; to end maintenance mode, ` +
          `run baton thaw ${group}`,
      );
    }
  }

  /**
   * Completes a prepared configuration without its coordinator, which may be gone: commits it if the cluster has, and
   * drops it if it is superseded.
   */
  async #rollForward(): Promise<void> {
    const { prepared, applied } = this.versions;
    if (prepared?.edition === undefined || prepared.generation <= applied.generation) return;
    const { from } = this.#lock;
    const isCoordinatorActive = this.#lock.isCommitImminent &&
      this.host.view().servers.some(({ name, status }) => name === from && status === "online");
    if (isCoordinatorActive || from === this.host.server) return;
    const [known, outcome] = [this.host.revision(), this.host.preparedOutcome()];
    const isKnown = known?.generation === prepared.generation && known.digest === prepared.edition.digest;
    if (isKnown || outcome === "counts") await this.commit(prepared);
    else if (outcome === "superseded") await this.#dropPrepared();
  }

  /** Does the pending work: catches up with the peers, rolls back a failed version, or loads the committed one. */
  async #pollOnce(): Promise<void> {
    const { versions } = this;
    this.#startupEdit.releaseIfDue(versions.runsCommitted);
    if (this.#rollout.restarting || this.#closed.signal.aborted || performance.now() < this.#notBeforeMs) return;
    try {
      const newer = this.peerConfigs.newerThan(versions.applied.generation);
      if (newer && !this.#lock.isCommitImminent && !this.#hasLaterPrepared(newer.generation)) {
        await this.#catchUp(newer);
      } else await this.#rollForward();
      await this.#rollBackFailedChange();
      if (versions.rejected) await this.#rollBackRejected(versions.rejected);
      else if (!versions.runsCommitted) await this.#advanceRollout();
      else await this.#watchFiles();
    } catch (thrown) {
      if (this.#closed.signal.aborted) return;
      this.#notBeforeMs = performance.now() + RETRY_DELAY_MS;
      const failed = { kind: "failed" as const, message: firstLineOf(thrown) };
      const why = versions.rejected ? rejectedWait(versions.rejected, failed) : failed;
      const failureText = configWaitText(why);
      if (this.#lastFailure !== failureText) this.host.record([warning({ kind: "file-not-taken-up", why })]);
      this.#lastFailure = failureText;
      this.#waitReason = why;
    }
  }

  /** Stores the committed version with its current drop-ins, and tracks edits of `cluster.yaml`. */
  async #watchFiles(): Promise<void> {
    const { versions, versions: { committed } } = this;
    const isIdle = () => versions.committed === committed && !this.#lock.isCommitImminent;
    if (!isIdle()) return;
    if (!versions.isStored && this.#mayStoreConfig) return await versions.saveCommitted();
    const found = await this.#files.scan(committed);
    if (!isIdle()) return this.#files.invalidate();
    if (found) this.#localFileProblem = found.trouble;
    if (found && found.digest !== this.#startupEdit.presented?.config.digest) this.#startupEdit.presented = undefined;
    if (found?.dropIns && versions.isStored) await versions.saveCommitted(found.dropIns);
    const presented = this.peerConfigs.generation > versions.applied.generation
      ? null
      : await this.#startupEdit.applyIfAgreed();
    this.#waitReason = this.#localFileProblem ?? presented;
  }

  /**
   * Rolls all servers back to the previous version as soon as possible, because no agent can start here with the
   * committed one.
   */
  async #rollBackRejected(rejected: RejectedConfig): Promise<void> {
    const { applied, runningContent: { text, dropIns } } = this.versions;
    const waiting = rollbackOf(applied, this.host.view());
    if ("waits" in waiting) {
      this.#waitReason = rejectedWait(rejected, waiting.waits);
      return;
    }
    this.#waitReason = rejectedWait(rejected, { kind: "begun" });
    const by = rollbackAuthor(this.host.server, applied.generation, rejected.why).slice(0, MAX_AUTHOR_LENGTH);
    const { generation: ifChangedSince, mayMove } = applied;
    await this.host.apply({ text, dropIns, without: waiting.without, mayMove, by, back: true, ifChangedSince });
    this.#waitReason = null;
  }

  /** Rolls all servers back to the previous version if a group does not start with the committed one. */
  async #rollBackFailedChange(): Promise<void> {
    const { host, versions: { applied, applied: { generation }, committed: { previous } } } = this;
    const watch = this.#watch.of(generation);
    const failure = watch?.failure;
    if (!watch || !failure || !previous) return void (this.#pendingRollback = undefined);
    if (this.#pendingRollback && performance.now() < this.#pendingRollback.notBeforeMs) return;
    const isMine = failure.server === host.server;
    if (!this.#pendingRollback && isMine) host.record([error({ kind: "change-failed", generation, failure })]);
    const waitFor = (rollback: Rollback, delayMs = 0): void => {
      if (this.versions.applied.generation !== generation) return;
      this.#pendingRollback = {
        waits: { kind: "group-fails", failure, rollback },
        notBeforeMs: performance.now() + delayMs,
      };
    };
    const files = [{ ...this.heartbeatConfig, server: host.server }, ...this.peerConfigs.all()];
    const next = undoOf(watch, applied, host.view(), files);
    // A peer has already committed the undo or another change, and this server is about to follow.
    if ("waits" in next && this.peerConfigs.generation > generation) return void (this.#pendingRollback = undefined);
    waitFor("waits" in next ? next.waits : { kind: "begun" });
    if ("waits" in next || !isMine) return;
    const by = rollbackAuthor(host.server, generation, { kind: "failed", message: failure.message }).slice(
      0,
      MAX_AUTHOR_LENGTH,
    );
    const { text, dropIns } = previous;
    await host.apply({
      text,
      dropIns,
      ...next,
      mayMove: true,
      by,
      back: true,
      undoes: failure,
      ifChangedSince: generation,
    })
      .catch((thrown) => waitFor({ kind: "failed", message: firstLineOf(thrown) }, RETRY_DELAY_MS));
  }

  /**
   * Starts the group that caused a rollback again. If it has failed on all servers, the cluster has stopped it, and it
   * would otherwise stay stopped.
   */
  #startAfterUndo({ undoes, by }: VersionMetadata): void {
    const intent = this.host.view().groups.find(({ name }) => name === undoes?.group)?.intent;
    if (intent?.run === false && typeof intent.by !== "string") this.host.startAgain(undoes!.group, by);
  }

  /**
   * Returns whether this server has prepared a version after `generation` that may be committed elsewhere. Fetching
   * `generation` would overwrite it (`revisions.ts`).
   */
  #hasLaterPrepared(generation: number): boolean {
    return (this.versions.prepared?.generation ?? 0) > generation &&
      (this.#lock.isCommitImminent || this.host.whyKeepPrepared([]) !== undefined);
  }

  /** Fetches a newer configuration from a peer, and commits it. */
  async #catchUp({ server, generation }: PeerFile): Promise<void> {
    const { versions } = this;
    this.#assertMayCommit();
    this.#waitReason = { kind: "fetches", server, generation };
    const signal = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(FETCH_TIMEOUT_MS)]);
    const sent = await this.host.ask(server, fetchFile, null, signal).catch((thrown: Error) => {
      throw new Error(`can't fetch the configuration from ${server}: ${thrown.message}`, { cause: thrown });
    });
    if (await digestOf(sent.text) !== sent.applied.digest) {
      throw new Error(`the configuration from ${server} was corrupted in transit`);
    }
    if (sent.applied.generation <= versions.applied.generation || this.#hasLaterPrepared(sent.applied.generation)) {
      return;
    }
    // A prepared version up to the fetched generation can no longer be committed, whichever server coordinated it, so
    // its lock is released.
    const { prepared } = versions;
    if (prepared && prepared.generation <= sent.applied.generation) this.#lock.release(prepared.digest);
    const held = this.#lock.acquire(server, sent.applied.digest);
    try {
      const version = this.#ownVariant(sent);
      // A configuration that the others have committed is binding, unless this server can't load it or is not in it.
      const config = await versions.check(version);
      if (!config.servers.some(({ name }) => name === this.host.server)) {
        throw new Error(
          `this configuration came from ${server}, and removes the local server (${this.host.server}) from ` +
            `the cluster. Stop the agent on ${this.host.server} permanently`,
        );
      }
      // The other servers may be restarted with this server's edit on top of the fetched version, so the edit is kept.
      const { presented: edit } = this.#startupEdit;
      const keepsFile = edit !== undefined && edit.shared !== await sharedDigest(version.text);
      await versions.prepare(version, config, keepsFile);
      await this.#commitLocally(version.applied, changeOf(this.host.running(), config), keepsFile);
    } catch (thrown) {
      if (this.#lock.has(held)) await this.#dropPrepared();
      throw thrown;
    } finally {
      this.#lock.release(held);
    }
    this.host.record([warning({ kind: "file-fetched", generation, peer: server })]);
  }

  /** Advances the switch from the running version to the committed one. */
  async #advanceRollout(): Promise<void> {
    await this.#dropInReload;
    const { versions, versions: { committed, version: { applied } } } = this;
    const config = await this.host.load({ text: committed.text });
    if (versions.digest !== config.digest) return;
    this.#waitReason = await this.#rollout.next(config, committed.text, applied, this.#watch.of(applied.generation));
    if (this.#waitReason !== null) return;
    this.#startAfterUndo(applied);
    this.#runningGeneration = applied.generation;
    this.peerConfigs.keepOnly(config.servers.map(({ name }) => name));
    this.#notifyEngine();
    await versions.markLoaded(committed);
  }
}

function rejectedWait({ why }: RejectedConfig, state: Rollback): ReloadWait {
  return { kind: "rejected", failure: why, rollback: state };
}

/**
 * Returns whether an agent that can't start with a configuration may keep running the previous one, while others run
 * the new one.
 */
function canRunMixed(change: Change | null, { edition: revision }: VersionMetadata): boolean {
  return change !== null && change.bearable && (!change.timing || revision !== undefined);
}
