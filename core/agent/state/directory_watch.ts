/**
 * Periodically checks that the state directory still exists and is writable. Noticing a problem only when a vote must
 * be persisted would be too late, because an agent that can't persist its state has to exit. A disk that hangs
 * is a different fault, which the engine measures and reports (`core/cluster/recovery/hung_disk.ts`).
 *
 * @module
 */
import { join } from "node:path";
import { error, info, type Reason } from "../../cluster/reasons.ts";
import { NOTICE_HANG_MS } from "../../cluster/recovery/hung_disk_state.ts";
import { later } from "../../base/callbacks.ts";
import { writePrivate } from "../../base/private_files.ts";
import { atMost, elapsed, until } from "../../base/deadline.ts";

/** The interval between checks. */
const INTERVAL_MS = 5_000;
/** How long a stopping agent waits for the check that is in flight. */
const LAST_CHECK_TIMEOUT_MS = 2_000;
/** The size of the test file. It is too large for a file system to store inline, with the file's metadata. */
const PROBE_BYTES = 8_192;

const GONE = "the directory or its contents were deleted or moved";

/** Watches one state directory. */
export class DirectoryWatch {
  /** The problem with the directory, as a message without a final period; null while there is none. */
  problem: string | null = null;
  #identity: string | null = null;

  constructor(private readonly dir: string, private readonly intervalMs = INTERVAL_MS) {}

  /** Checks until `signal` aborts, and reports changes. Calls `onStall` when a check is overdue. */
  async watch(record: (reasons: Reason[]) => void, signal: AbortSignal, onStall?: () => void): Promise<void> {
    while (!signal.aborted) {
      const problem = await this.#check(signal, onStall);
      if (signal.aborted) return;
      if (problem !== this.problem) record([reasonFor(this.dir, problem)]);
      this.problem = problem;
      await elapsed(this.intervalMs, signal);
    }
  }

  async #check(signal: AbortSignal, onStall?: () => void): Promise<string | null> {
    const timer = later("a stalled test write", NOTICE_HANG_MS - INTERVAL_MS, () => onStall?.());
    const probe = this.#probe();
    try {
      // A second probe beside one that hangs would only take another thread.
      return await until(probe, signal);
    } catch (thrown) {
      return thrown instanceof Error ? thrown.message : String(thrown);
    } finally {
      clearTimeout(timer);
      // The next agent's probe must not meet this one's file.
      if (signal.aborted) await atMost(LAST_CHECK_TIMEOUT_MS, probe);
    }
  }

  async #probe(): Promise<string | null> {
    // The agent has held this file open and locked since its start, so a different inode means a different directory.
    const lock = await Deno.lstat(join(this.dir, "lock")).catch(nullIfNotFound);
    if (lock === null) return GONE;
    const identity = `${lock.dev} ${lock.ino}`;
    this.#identity ??= identity;
    if (identity !== this.#identity) return "the directory was replaced by another directory";
    const path = join(this.dir, "probe");
    try {
      await Deno.remove(path).catch(nullIfNotFound);
      // Without a sync, the page cache would hide a dead disk.
      await writePrivate(path, " ".repeat(PROBE_BYTES), { createNew: true });
      return null;
    } catch (thrown) {
      // The directory has disappeared since the lock file was checked.
      if (thrown instanceof Deno.errors.NotFound) return GONE;
      return `the directory is not writable (${thrown instanceof Error ? thrown.message : thrown})`;
    } finally {
      await Deno.remove(path).catch(() => {});
    }
  }
}

function reasonFor(dir: string, problem: string | null): Reason {
  return problem === null
    ? info({ kind: "state-folder-back", dir })
    : error({ kind: "state-folder-lost", dir, message: problem });
}

function nullIfNotFound(thrown: unknown): null {
  if (thrown instanceof Deno.errors.NotFound) return null;
  throw thrown;
}
