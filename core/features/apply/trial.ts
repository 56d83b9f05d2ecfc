/**
 * Puts a file that was applied on trial until an agent of this server has run with it for a while. A check can't find
 * everything that keeps an agent from starting, such as an address that can't be bound or a port in use, and no file
 * may leave a server down. So an agent that can't start with the new file starts with the former one.
 *
 * The record of the trial lies beside the file, so that it is found before the file has been read. A file that was
 * changed by hand is not on trial: the person who starts an agent with it sees the problem at once.
 *
 * @module
 */
import type { Rejected } from "../../agent/extension.ts";
import { atMost } from "../../base/deadline.ts";
import { EXIT_STATUS } from "../../agent/ending.ts";
import { count } from "../../agent/schemas.ts";
import { digestOf, replaceSynced } from "../../base/synced_files.ts";
import * as z from "zod/mini";

interface Remembered {
  digest: string;
  /** The words of the latest failed start; empty if there are none. */
  why: string;
  /** The number of agents that were started with the file. */
  starts: number;
}

/** An agent that has run for this long has started. */
const SETTLED_MS = 10_000;
/**
 * An agent that ends without a word (power loss, out of memory) may have ended for another reason than the file. So it
 * may do so this many times.
 */
const MAX_STARTS = 3;
/** The longest reason, in characters. Longer ones are cut. */
const MAX_WHY = 1_000;

const schema: z.ZodMiniType<Remembered> = z.object({
  digest: z.string(),
  why: z.string(),
  starts: count,
});

/** Returns the path of the trial record of a `cluster.yaml`. */
export function trialPath(path: string): string {
  return `${path}.trial`;
}

/** Returns the path of the former version. */
export function beforePath(path: string): string {
  return `${path}.before`;
}

/** The trial of one file on one server. */
export class Trial {
  /** True once an agent runs with the file. If it ends after that, its start has not failed. */
  started = false;

  private constructor(readonly path: string, private remembered: Remembered) {}

  /** Puts a version on trial before it becomes the file. Resolves once the record would survive a power loss. */
  static async announce(path: string, digest: string): Promise<void> {
    await replaceSynced(trialPath(path), JSON.stringify({ digest, why: "", starts: 0 }));
  }

  /** Returns the trial of the file on disk, or null if it is not on trial. */
  static async open(path: string): Promise<Trial | null> {
    try {
      const parsed = schema.safeParse(JSON.parse(await Deno.readTextFile(trialPath(path))));
      if (!parsed.success || parsed.data.digest !== await digestOf(await Deno.readTextFile(path))) return null;
      return new Trial(path, parsed.data);
    } catch {
      // The record is missing or torn, so the file counts like any other.
      return null;
    }
  }

  /** Counts a start. Resolves with why no agent should start with this file, or null if one may. */
  async begin(): Promise<Rejected | null> {
    const { digest, why, starts } = this.remembered;
    if (starts >= MAX_STARTS) {
      return {
        digest,
        why: why === "" ? { kind: "ended-early", starts, withinMs: SETTLED_MS } : { kind: "failed", message: why },
      };
    }
    await this.#remember({ digest, why, starts: starts + 1 });
    return null;
  }

  /** Notes that no agent could be started with the file. */
  async failed(why: string): Promise<Rejected> {
    const { digest, starts } = this.remembered;
    const said = why.slice(0, MAX_WHY);
    await this.#remember({ digest, starts, why: said });
    return { digest, why: { kind: "failed", message: said } };
  }

  /**
   * Ends the trial once an agent has run with the file for a while, or was stopped in order. `ended` resolves when the
   * agent ends, with its exit status.
   */
  async settle(ended: Promise<{ status: number }>): Promise<void> {
    this.started = true;
    let forced = false;
    await atMost(SETTLED_MS, ended.then(({ status }) => void (forced = status === EXIT_STATUS.forced)));
    if (!forced) await Trial.pass(this.path);
  }

  /** Ends the trial of the file. */
  static async pass(path: string): Promise<void> {
    await Deno.remove(trialPath(path)).catch(() => {});
  }

  /** Writes the record. If the disk takes nothing, the agent starts all the same: only the record is lost. */
  async #remember(remembered: Remembered): Promise<void> {
    this.remembered = remembered;
    await replaceSynced(trialPath(this.path), JSON.stringify(remembered)).catch(() => {});
  }
}
