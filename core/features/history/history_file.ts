/**
 * Writes and reads this server's history database through a worker thread, so that the thread that renews leases never
 * waits for the disk. Records wait in a bounded queue. What does not fit is dropped and counted, and the count becomes
 * a record.
 *
 * @module
 */
import { later, onAbort, soon } from "../../base/callbacks.ts";
import { atMost } from "../../base/deadline.ts";
import { ownScript } from "../../base/own_command.ts";
import type { HistoryTrouble } from "../../cluster/reasons/journal_events.ts";
import { type HistoryRecord, recordKey } from "./outage/record.ts";
import type { Change, WhyReport } from "./outage/report.ts";
import type { HistoryQuery, StoreLimits } from "./store.ts";
import type { ChangesQuery, FromStore, OutageReportQuery, StoreStart, ToStore } from "./thread_messages.ts";

/** The largest number of records that wait for the disk. */
const MAX_WAITING = 5_000;
/** The number of records that are written together. */
const BATCH_SIZE = 500;
/** The first write is delayed this long, because a starting agent needs the CPU and the disk. */
const FIRST_WRITE_DELAY_MS = 5_000;
/** The delay after a failed write, and the time after which a write counts as slow. */
const RETRY_DELAY_MS = 5_000;
const SLOW_WRITE_MS = 5_000;
/** The first write may take this many times as long. */
const FIRST_WRITE_FACTOR = 6;
/** The time allowed for writing the remaining records when the agent stops. */
const CLOSE_TIMEOUT_MS = 500;

/** The options of a {@linkcode HistoryFile}. */
export interface HistoryFileParts {
  /** The state directory. */
  dir: string;
  limits?: StoreLimits;
  /** Creates the record that says how many records were dropped. */
  lost(count: number): HistoryRecord;
  /** Called when a problem begins, and with null when it is over. */
  onProblem(problem: HistoryTrouble | null): void;
  /** Called when a damaged file was set aside; `path` is its new path. */
  onSetAside(path: string): void;
  /** Override `FIRST_WRITE_DELAY_MS`, `RETRY_DELAY_MS` and `SLOW_WRITE_MS`, for tests. */
  firstMs?: number;
  againMs?: number;
  slowMs?: number;
}

type StoreRequest = ToStore extends infer One ? One extends unknown ? Omit<One, "id"> : never : never;

type Answer = FromStore | { ok: false; fault: HistoryTrouble };

/** The history database of one agent. */
export class HistoryFile {
  #thread: Worker | undefined;
  readonly #pendingRequests = new Map<number, (answer: Answer) => void>();
  #waiting: HistoryRecord[] = [];
  #lost = 0;
  #lastRequestId = 0;
  #writing: Promise<void> | undefined;
  #writeTimer: ReturnType<typeof setTimeout> | undefined;
  #slowTimer: ReturnType<typeof setTimeout> | undefined;
  #closed = false;
  /**
   * True once the agent is stopping. Problems are then no longer reported, so that its last log lines show why it
   * stopped.
   */
  #ending = false;
  readonly #ended = Promise.withResolvers<void>();
  /** True once the thread has responded. */
  #answered = false;
  #problem: HistoryTrouble | null = null;

  constructor(private readonly parts: HistoryFileParts) {}

  get problem(): HistoryTrouble | null {
    return this.#problem;
  }

  /** Queues a record for writing. */
  add(record: HistoryRecord): void {
    if (this.#closed || this.#waiting.length >= MAX_WAITING) this.#lost += 1;
    else this.#waiting.push(record);
    if (this.#writing !== undefined || this.#writeTimer !== undefined) return;
    if (this.#thread === undefined) this.#writeIn(this.parts.firstMs ?? FIRST_WRITE_DELAY_MS);
    else this.#writing = this.#write();
  }

  /**
   * Returns records, the oldest first, also those that still wait for the disk. Rejects when the file can't be read, or
   * when `signal` aborts.
   */
  async select(query: HistoryQuery, signal: AbortSignal): Promise<HistoryRecord[]> {
    const answer = await this.#request({ do: "select", query }, signal);
    if (!answer.ok) throw new Error(answer.fault.message);
    const written = answer.records ?? [];
    // Some of them may have been written before the file was read.
    const known = new Set(written.map(recordKey));
    const { toMs = Infinity } = query;
    return [...written, ...this.#waiting.filter((one) => one.wallMs <= toMs && !known.has(recordKey(one)))];
  }

  /** Returns the changes of a group, the latest last. The thread finds them. Rejects like {@linkcode select}. */
  async changes(request: ChangesQuery, signal: AbortSignal): Promise<Change[]> {
    const answer = await this.#request({ do: "changes", ...request }, signal);
    if (!answer.ok) throw new Error(answer.fault.message);
    return answer.changes ?? [];
  }

  /** Builds an outage report from records, on the worker thread. Rejects like {@linkcode select}. */
  async findOutageReport(request: OutageReportQuery, signal: AbortSignal): Promise<WhyReport> {
    const answer = await this.#request({ do: "find-story", ...request }, signal);
    if (!answer.ok) throw new Error(answer.fault.message);
    return answer.told!;
  }

  /** Writes the remaining records if the disk accepts them promptly, and terminates the thread. */
  async close(): Promise<void> {
    this.#ending = true;
    clearTimeout(this.#writeTimer);
    this.#writeTimer = undefined;
    const last = async () => {
      await this.#writing;
      await this.#write();
      await this.#request({ do: "close" });
    };
    if (!this.#closed) await atMost(CLOSE_TIMEOUT_MS, Promise.race([last(), this.#ended.promise]));
    this.end();
  }

  /** Terminates the thread immediately, without writing the remaining records. */
  end(): void {
    this.#ending = this.#closed = true;
    clearTimeout(this.#writeTimer);
    clearTimeout(this.#slowTimer);
    this.#thread?.terminate();
    this.#ended.resolve();
  }

  #writeIn(ms: number): void {
    this.#writeTimer = later("the next history write", ms, () => {
      this.#writeTimer = undefined;
      this.#writing = this.#write();
    });
  }

  #start(): Worker {
    const { parts } = this;
    const thread = new Worker(ownScript("core/features/history/store_thread"), { type: "module", name: "history" });
    thread.onmessage = ({ data }: MessageEvent<FromStore>) => {
      this.#answered = true;
      if (data.setAside !== undefined) parts.onSetAside(data.setAside);
      this.#pendingRequests.get(data.id)?.(data);
      this.#pendingRequests.delete(data.id);
    };
    thread.onerror = (raised) => {
      raised.preventDefault();
      thread.terminate();
      if (this.#thread !== thread) return;
      // The next request starts another thread. Records that this one has already written are simply overwritten.
      this.#thread = undefined;
      this.#answered = false;
      for (const answer of this.#pendingRequests.values()) {
        answer({ ok: false, fault: { kind: "no-thread", message: raised.message } });
      }
      this.#pendingRequests.clear();
    };
    thread.postMessage({ dir: parts.dir, ...(parts.limits ? { limits: parts.limits } : {}) } satisfies StoreStart);
    return thread;
  }

  async #write(): Promise<void> {
    // Lets the records of the same engine step be written in one batch.
    await Promise.resolve();
    while (this.#waiting.length > 0 && !this.#closed) {
      const lost = this.#lost;
      const batch = this.#waiting.slice(0, BATCH_SIZE);
      const records = lost > 0 ? [this.parts.lost(lost), ...batch] : batch;
      const { slowMs = SLOW_WRITE_MS, againMs = RETRY_DELAY_MS } = this.parts;
      // The thread itself has to start first, which takes a while on a busy machine.
      const slowAfterMs = this.#answered ? slowMs : FIRST_WRITE_FACTOR * slowMs;
      this.#slowTimer = later(
        "a slow history write",
        slowAfterMs,
        () => this.#reportTrouble({ kind: "slow", message: "" }),
      );
      const answer = await this.#request({ do: "append", records });
      clearTimeout(this.#slowTimer);
      if (!answer.ok) {
        this.#reportTrouble(answer.fault);
        this.#writeIn(againMs);
        break;
      }
      this.#waiting.splice(0, batch.length);
      this.#lost -= lost;
      this.#reportTrouble(null);
    }
    // No `await` since the last check of the queue, so a later record starts the next write.
    this.#writing = undefined;
  }

  #request(request: StoreRequest, signal?: AbortSignal): Promise<Answer> {
    const id = ++this.#lastRequestId;
    const failed = (kind: HistoryTrouble["kind"], message: string) =>
      Promise.resolve({ ok: false as const, fault: { kind, message } });
    if (this.#closed) return failed("failed", "the history is closed");
    let thread: Worker;
    try {
      thread = this.#thread ??= this.#start();
    } catch (thrown) {
      // The system refuses another thread, for example because of a process limit. It may allow one later.
      return failed("no-thread", (thrown as Error).message);
    }
    return new Promise((resolve, reject) => {
      const off = signal &&
        onAbort("a history query", signal, () => {
          this.#pendingRequests.delete(id);
          reject(signal.reason);
        });
      this.#pendingRequests.set(id, (answer) => {
        off?.();
        resolve(answer);
      });
      thread.postMessage({ ...request, id });
    });
  }

  #reportTrouble(problem: HistoryTrouble | null): void {
    if (this.#ending || problem?.kind === this.#problem?.kind) return;
    this.#problem = problem;
    // Deferred, because the report creates a record, which must not change the queue that is being written.
    soon("a report about the history", () => this.parts.onProblem(problem));
  }
}
