/**
 * The part of an agent that takes up new versions of `cluster.yaml`. It answers the server that applies a version,
 * fetches versions that it has missed, and lets the agent go on with the new file when that is safe.
 *
 * Every server first prepares a file: it checks the file with its own plugins and keeps it beside its own. The file
 * counts once the server that applies it has made it its own: that one rename decides. A server that missed this sees
 * in the heartbeats that a peer has a newer file, and fetches it.
 *
 * @module
 */
import { type Ask, type Handler, handler } from "../../agent/channel/question.ts";
import type { Rejected } from "../../agent/extension.ts";
import type { FileView, PeerFile } from "../../agent/reports.ts";
import { later } from "../../base/callbacks.ts";
import { atMost, elapsed } from "../../base/deadline.ts";
import { digestOf } from "../../base/synced_files.ts";
import type { Event } from "../../cluster/events.ts";
import type { Difference } from "../../cluster/files/difference.ts";
import type { Edition } from "../../cluster/files/edition.ts";
import type { FileNews } from "../../cluster/protocol/message.ts";
import { error as failure, info, warning } from "../../cluster/reasons.ts";
import type { FileRefusal, FileWait, Rollback } from "../../cluster/reasons/file.ts";
import type { View } from "../../cluster/view.ts";
import { type Change, changeOf } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { differenceBetween } from "../../config/outline.ts";
import { ConfigError } from "../../config/problem.ts";
import { fileWaitText, rollbackAuthor } from "../../sentences/file.ts";
import type { ApplyRequest } from "./apply_request.ts";
import { type Applied, ConfigStore, MAX_BY } from "./config_store.ts";
import { demands } from "./demands.ts";
import { dropInsOf } from "./drop_in_files.ts";
import { FileNewsBoard } from "./file_news.ts";
import { Busy, Hold } from "./hold.ts";
import { abortFile, commitFile, fetchFile, type FileVersion, prepareFile } from "./questions.ts";
import { ReadFile } from "./read_file.ts";
import { TakeUp, type TakeUpHost } from "./take_up.ts";

/** The agent's side of taking up a file. */
export interface ApplyingHost extends TakeUpHost {
  /** Checks a file with the plugins of this server; throws a `ConfigError`. */
  load(path: string, what?: "staged"): Promise<ClusterConfig>;
  /** Returns the edition that the engine knows. */
  edition(): Edition | undefined;
  handle(event: Event): void;
  /** Loads the drop-ins anew whose files have changed. */
  renewDropIns(): Promise<void>;
  ask: Ask;
  /** Gives all servers the former file. Throws the refusal as a sentence. */
  goBack(request: RollbackRequest): Promise<void>;
  /** Set if no agent could start here with the file on disk, so that this agent runs the one before. */
  rejected?: Rejected | undefined;
}

/** The interval between two looks for something to do. */
const LOOK_MS = 250;
/** The agent tries again after this time if it could not fetch or read a file. */
const AGAIN_MS = 5_000;
/** This server may see what the server that applies a file has seen by so much later. */
const SETTLE_MS = 2_000;
/** Fetching a file takes no longer than this. */
const FETCH_MS = 20_000;

/** A commit waits this long for the new versions of drop-ins to run. */
const RENEW_MS = 5_000;

/** A file that this server has checked. */
export interface Prepared {
  /** The change from the file that runs, and the difference to the latest one. */
  change: Change;
  difference: Difference;
  servers: string[];
  digest: string;
}

/** Takes up new files for one agent. */
export class Applying {
  readonly board = new FileNewsBoard();
  #applied: Applied;
  #diskDigest: string;
  /** The generation of the file that runs. */
  #runs: number;
  readonly #read: ReadFile;
  /** The rejection of the file on disk, if no agent can start with it here. */
  #rejected: Rejected | null;
  readonly #hold = new Hold();
  /** The change that the prepared file means for this server. */
  #prepared: Change | null = null;
  #waits: FileWait | null = null;
  /** The latest complaint. A failure that repeats is reported once. */
  #complaint: string | null = null;
  #notBeforeMs = 0;
  readonly #taking: TakeUp;
  #renewing: Promise<void> = Promise.resolve();
  #looking: Promise<void> = Promise.resolve();
  #isLooking = false;
  #lookedMs = -Infinity;
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #closed = new AbortController();

  private constructor(readonly host: ApplyingHost, readonly store: ConfigStore, applied: Applied) {
    this.#applied = applied;
    this.#read = new ReadFile(store, host.record);
    this.#taking = new TakeUp(host, store, this.#read, this.board);
    this.#rejected = host.rejected ?? null;
    this.#diskDigest = this.#rejected?.digest ?? host.running().digest;
    // The file before a rejected one may be of any earlier generation.
    this.#runs = this.#rejected ? 0 : applied.generation;
  }

  /** Tells the engine which files there are. */
  tell(): void {
    const { generation: has, edition } = this.#applied;
    const { digest } = this.host.running();
    if (digest === this.#diskDigest) this.#runs = has;
    this.host.handle({ type: "generation", has, runs: this.#runs, digest, ...(edition && { edition }) });
  }

  static async open(host: ApplyingHost): Promise<Applying> {
    const { path, stateDir } = host.running();
    const store = new ConfigStore(path, stateDir);
    if (host.rejected) {
      host.record([
        failure({
          kind: "file-rejected",
          digest: host.rejected.digest,
          why: host.rejected.why,
          before: store.beforePath,
        }),
      ]);
    }
    const applying = new Applying(host, store, await store.recall());
    await applying.#read.keep(host.running().digest);
    return applying;
  }

  /** Looks at the files if it is time. Only while a change is under way a timer does so too. */
  look(): void {
    if (this.#isLooking || this.#closed.signal.aborted || performance.now() < this.#lookedMs + LOOK_MS / 2) return;
    clearTimeout(this.#timer);
    this.#isLooking = true;
    this.#lookedMs = performance.now();
    this.#looking = Promise.resolve().then(() => this.#look()).finally(() => {
      this.#isLooking = false;
      if (this.#isAtRest || this.#closed.signal.aborted) return;
      this.#timer = later("the look at the files", LOOK_MS, () => this.look());
    });
  }

  get #isAtRest(): boolean {
    const { generation } = this.#applied;
    return this.#rejected === null && this.#diskDigest === this.host.running().digest &&
      Math.max(this.board.generation, this.host.edition()?.generation ?? 0) <= generation;
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    this.#closed.abort(new DOMException("the agent stops", "AbortError"));
    await this.#looking;
  }

  /** Returns what the heartbeats say about the file. */
  get news(): FileNews {
    return { generation: this.#applied.generation, digest: this.#diskDigest, running: this.host.running().digest };
  }

  get view(): FileView {
    const waits = this.#waits && { ...this.#waits, text: fileWaitText(this.#waits) };
    return { ...this.news, by: this.#applied.by, waits, others: this.board.all() };
  }

  get applied(): Applied {
    return this.#applied;
  }

  /** Returns the handlers for the questions of other servers about the file. */
  get handlers(): Handler[] {
    return [
      handler(prepareFile, async (file, { server }) => {
        try {
          return { refused: await this.#agree(server, file) };
        } catch (refusal) {
          if (refusal instanceof Busy) return { refused: refusal.why };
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
      handler(fetchFile, () => this.version()),
    ];
  }

  /** Returns the file that this server has, for another one. */
  async version(): Promise<FileVersion> {
    const [applied, text] = [{ ...this.#applied, digest: this.#diskDigest }, await this.ownText()];
    return { applied, text, dropIns: await this.#onDisk().then(dropInsOf).then(({ files }) => files, () => undefined) };
  }

  /**
   * Checks a file and keeps it beside the own one. Throws the refusal as a sentence, or {@linkcode Busy} while another
   * file is being applied.
   */
  async prepare(from: string, { applied, text, dropIns }: FileVersion): Promise<Prepared> {
    if (applied.generation <= this.#applied.generation) {
      throw new Error(`it has generation ${this.#applied.generation} already; apply the file again`);
    }
    const held = this.#hold.acquire(from, applied.digest);
    try {
      if (await digestOf(text) !== applied.digest) throw new Error("the file was damaged on its way");
      await this.store.writeNext(text, dropIns);
      await this.store.reserve(applied);
      const config = await this.host.load(this.store.nextPath, "staged");
      const prepared = await this.#changeTo(config, from !== this.host.server && applied.edition !== undefined);
      if (!this.#hold.has(held)) throw new Error(`${from} has given it another file meanwhile`);
      this.#prepared = prepared.change;
      return prepared;
    } catch (error) {
      if (this.#hold.release(held)) await this.store.dropNext();
      throw error;
    }
  }

  /**
   * Prepares a file for another server. Resolves with why this server refuses, or with null. It may run another file
   * than that one, so that the same new file demands more here.
   */
  async #agree(from: string, file: FileVersion): Promise<FileRefusal | null> {
    const { applied } = file;
    const { change } = await this.prepare(from, file);
    const mayMove = applied.mayMove || applied.back === true;
    const untilMs = performance.now() + SETTLE_MS;
    for (;;) {
      const found = demands(this.host.view(), change, mayMove, this.host.server, applied.edition ? undefined : []);
      if (found.length === 0) return null;
      if (performance.now() < untilMs && await elapsed(LOOK_MS, this.#closed.signal)) continue;
      await this.abort(applied.digest);
      return { kind: "obstacles", obstacles: found };
    }
  }

  /** Makes the prepared file the one that counts. */
  async commit(applied: Applied): Promise<void> {
    if (applied.generation <= this.#applied.generation) {
      if (applied.digest === this.#diskDigest) return;
      throw new Error(`it has generation ${this.#applied.generation} already`);
    }
    try {
      await this.store.commit(applied, isBearable(this.#prepared, applied), this.#read.text);
    } finally {
      // Whatever comes of it, nobody has to wait for this file any more.
      this.#prepared = null;
      this.#hold.clear();
    }
    await this.#took(applied);
    const { digest, generation, by } = applied;
    this.host.record([info({ kind: "file-in-place", digest, generation, by })]);
  }

  async abort(digest: string): Promise<void> {
    if (!this.#hold.release(digest)) return;
    this.#prepared = null;
    await this.store.dropNext();
  }

  /**
   * Returns the change to a file from what this server runs and from what it has on disk. Throws if the change can't be
   * made. `mayLeave`: the file need not have this server.
   */
  async #changeTo(config: ClusterConfig, mayLeave: boolean): Promise<Prepared> {
    const { server } = this.host;
    if (!mayLeave && !config.servers.some(({ name }) => name === server)) {
      throw new Error(`${server} is not in it; to remove this server, apply the file on another one`);
    }
    const running = this.host.running();
    const change = changeOf(running, config);
    const refusals = new Set(change.refusals);
    // If no agent could start here with a file, nothing was done with it on this server.
    const latest = this.#rejected ? await this.#onDisk().catch(() => running) : await this.#onDisk();
    if (!this.#rejected) { for (const text of changeOf(latest, config).refusals) refusals.add(text); }
    if (refusals.size > 0) throw new Error([...refusals].join("; "));
    return {
      change,
      digest: config.digest,
      difference: differenceBetween(latest, config),
      servers: config.servers.map(({ name }) => name),
    };
  }

  /** Returns the configuration of the latest generation here. */
  async #onDisk(): Promise<ClusterConfig> {
    const running = this.host.running();
    return this.#diskDigest === running.digest ? running : await this.host.load(this.store.path);
  }

  /** Returns the text of that file. Throws if somebody has changed it. */
  async ownText(): Promise<string> {
    const text = await this.store.read();
    if (await digestOf(text) === this.#diskDigest) return text;
    throw new Error(`${this.store.path} was changed by hand`);
  }

  async #took(applied: Applied): Promise<void> {
    this.#applied = applied;
    this.#diskDigest = applied.digest;
    this.#complaint = null;
    this.#rejected = null;
    this.#read.replaced();
    this.#prepared = null;
    this.#notBeforeMs = 0;
    this.#taking.replaced();
    this.tell();
    // The take-up waits for this too, and reports what fails.
    this.#renewing = this.host.renewDropIns().catch(() => {});
    await atMost(RENEW_MS, this.#renewing);
  }

  /** Commits a prepared file of whose edition the engine has heard, because the server that applied it may be gone. */
  async #rollForward(): Promise<void> {
    const edition = this.host.edition();
    if (edition === undefined || edition.generation <= this.#applied.generation || this.#hold.commitComes) return;
    const prepared = await this.store.prepared();
    if (prepared?.generation === edition.generation && prepared.digest === edition.digest) await this.commit(prepared);
  }

  async #look(): Promise<void> {
    if (this.#taking.restarting || this.#closed.signal.aborted || performance.now() < this.#notBeforeMs) return;
    try {
      const newer = this.board.newerThan(this.#applied.generation);
      if (newer && !this.#hold.commitComes) await this.#catchUp(newer);
      else await this.#rollForward();
      if (this.#rejected) await this.#goBack(this.#rejected);
      else if (this.#diskDigest !== this.host.running().digest) await this.#takeUp();
      else this.#waits = await this.#read.trouble(this.#diskDigest);
    } catch (error) {
      if (this.#closed.signal.aborted) return;
      this.#notBeforeMs = performance.now() + AGAIN_MS;
      const message = error instanceof ConfigError ? error.toString().split("\n")[0]! : (error as Error).message;
      const failed = { kind: "failed" as const, message };
      const why = this.#rejected ? rejectedWait(this.#rejected, failed) : failed;
      const said = fileWaitText(why);
      if (this.#complaint !== said) this.host.record([warning({ kind: "file-not-taken-up", why })]);
      this.#complaint = said;
      this.#waits = why;
    }
  }

  /** Has all servers go back to the former file as soon as they can, because no agent can run the one on disk. */
  async #goBack(rejected: Rejected): Promise<void> {
    const { server, running, view } = this.host;
    const waiting = rollback(this.#applied, view());
    if ("waits" in waiting) {
      this.#waits = rejectedWait(rejected, waiting.waits);
      return;
    }
    const text = await this.store.readBefore();
    if (await digestOf(text) !== running().digest) throw new Error(`${this.store.beforePath} was changed by hand`);
    this.#waits = rejectedWait(rejected, { kind: "begun" });
    const by = rollbackAuthor(server, this.#applied.generation, rejected.why);
    const { mayMove } = this.#applied;
    await this.host.goBack({ text, without: waiting.without, mayMove, by: by.slice(0, MAX_BY), back: true });
    this.#waits = null;
  }

  /** Fetches a newer file from a peer. */
  async #catchUp({ server, generation }: PeerFile): Promise<void> {
    this.#waits = { kind: "fetches", server, generation };
    const signal = AbortSignal.any([this.#closed.signal, AbortSignal.timeout(FETCH_MS)]);
    const { applied, text, dropIns } = await this.host.ask(server, fetchFile, null, signal).catch((error: Error) => {
      throw new Error(`the file of ${server} can't be fetched: ${error.message}`, { cause: error });
    });
    if (applied.generation <= this.#applied.generation) return;
    if (await digestOf(text) !== applied.digest) throw new Error(`the file of ${server} was damaged on its way`);
    const held = this.#hold.acquire(server, applied.digest);
    try {
      await this.store.writeNext(text, dropIns);
      // A file that the others have taken up counts, unless this server can't read it or is not in it.
      const config = await this.host.load(this.store.nextPath, "staged");
      if (!config.servers.some(({ name }) => name === this.host.server)) {
        throw new Error(`this server is no longer in the file of ${server}; stop this agent for good`);
      }
      await this.store.commit(applied, isBearable(changeOf(this.host.running(), config), applied), this.#read.text);
    } catch (error) {
      if (this.#hold.has(held)) await this.store.dropNext();
      throw error;
    } finally {
      this.#hold.release(held);
    }
    await this.#took(applied);
    this.host.record([warning({ kind: "file-fetched", generation, peer: server })]);
  }

  /** Takes up the file on disk, which is not the one that runs. */
  async #takeUp(): Promise<void> {
    await this.#renewing;
    const config = await this.host.load(this.store.path);
    if (config.digest !== this.#diskDigest) throw new Error(`${this.store.path} was changed by hand`);
    const applied = this.#applied;
    this.#waits = await this.#taking.next(config, applied);
    if (this.#waits !== null) return;
    this.#runs = applied.generation;
    this.board.keepOnly(config.servers.map(({ name }) => name));
    this.tell();
  }
}

function rejectedWait({ why }: Rejected, state: Rollback): FileWait {
  return { kind: "rejected", failure: why, rollback: state };
}

/** Returns whether an agent that can't start with a file may go on with the one before, while others run it. */
function isBearable(change: Change | null, { edition }: Applied): boolean {
  return change !== null && change.bearable && (!change.timing || edition !== undefined);
}

// Decides when a server that can't start with a new file may have all servers go back to the former one. No other
// server knows that something is wrong, and those before it in the order run the new file already. So the server itself
// applies the former file, like any other, and all have one file again.

/** The request that the server sends to all others. */
type RollbackRequest = ApplyRequest & { back: true };

/** Returns the servers to leave out, or what the rollback waits for. */
export function rollback(applied: Applied, view: View): { without: string[] } | { waits: Rollback } {
  // Two servers that each can't start with the other's file would go on for ever.
  if (applied.back) return { waits: { kind: "not-twice" } };
  const silent = view.servers.filter(({ status }) => status !== "online").map(({ name }) => name);
  // A server that was dead when the file was applied, or that the file takes out, does not keep the others from going
  // back.
  const missed = silent.filter((name) => applied.order.includes(name));
  if (missed.length > 0) return { waits: { kind: "unheard", server: missed[0]! } };
  if (!view.votes.quorum) return { waits: { kind: "no-majority" } };
  return { without: silent };
}
