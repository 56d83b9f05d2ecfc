/**
 * Puts a file that was applied on trial until an agent of this server has run with it for a while. A check can't find
 * everything that keeps an agent from starting, such as an address that can't be bound or a port in use, and no file
 * may leave a server down. So an agent that can't start with the new file starts with the former one.
 *
 * @module
 */
import { join } from "node:path";
import type { StartFailure } from "../../cluster/reasons/file.ts";
import { atMost } from "../../base/deadline.ts";
import { EXIT_STATUS } from "../../agent/ending.ts";
import { count } from "../../agent/schemas.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import * as z from "zod/mini";

/** A configuration with which no agent can start on this server. */
export interface Rejected {
  digest: string;
  why: StartFailure;
}

type Remembered = z.output<typeof schema>;

/** An agent that has run for this long has started. */
const SETTLED_MS = 10_000;
/**
 * An agent that ends without a word (power loss, out of memory) may have ended for another reason than the file. So it
 * may do so this many times.
 */
const MAX_STARTS = 3;
/** The longest reason, in characters. Longer ones are cut. */
const MAX_WHY = 1_000;

const schema = z.object({
  digest: z.string(),
  /** The error of the latest failed start; empty if there is none. */
  why: z.string(),
  /** The number of agents that were started with the configuration. */
  starts: count,
});

function trialPath(stateDir: string): string {
  return join(stateDir, "trial.json");
}

/** The trial of one file on one server. */
export class Trial {
  private constructor(private readonly stateDir: string, private remembered: Remembered) {}

  /** Puts a version on trial before it becomes the file. Resolves once the record would survive a power loss. */
  static async announce(stateDir: string, digest: string): Promise<void> {
    await replaceSynced(trialPath(stateDir), JSON.stringify({ format: 1, digest, why: "", starts: 0 }));
  }

  /** Returns the trial of a configuration, or null if it is not on trial. `from`: the record to read. */
  static async open(stateDir: string, digest: string, from = trialPath(stateDir)): Promise<Trial | null> {
    try {
      const { data } = schema.safeParse(JSON.parse(await Deno.readTextFile(from)));
      return data?.digest === digest ? new Trial(stateDir, data) : null;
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
    let forced = false;
    await atMost(SETTLED_MS, ended.then(({ status }) => void (forced = status === EXIT_STATUS.forced)));
    if (!forced) await Trial.pass(this.stateDir);
  }

  /** Ends the trial of the file. */
  static async pass(stateDir: string): Promise<void> {
    await Deno.remove(trialPath(stateDir)).catch(() => {});
  }

  /** Writes the record. If the disk takes nothing, the agent starts all the same: only the record is lost. */
  async #remember(remembered: Remembered): Promise<void> {
    this.remembered = remembered;
    await replaceSynced(trialPath(this.stateDir), JSON.stringify({ format: 1, ...remembered })).catch(() => {});
  }
}
