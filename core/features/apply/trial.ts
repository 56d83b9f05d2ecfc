/**
 * Keeps a newly applied configuration *on trial* until an agent on this server has run with it for a while. During the
 * trial, an agent that can't start with it falls back to the previous configuration. Validation can't find everything
 * that prevents a start, such as an address that can't be bound or a port in use, and no configuration may leave a
 * server down.
 *
 * @module
 */
import { join } from "node:path";
import type { StartFailure } from "../../cluster/reasons/configuration.ts";
import { atMost } from "../../base/deadline.ts";
import { EXIT_STATUS } from "../../agent/exit.ts";
import { count } from "../../agent/schemas.ts";
import { replaceSynced } from "../../base/synced_files.ts";
import * as z from "zod/mini";

/** A configuration with which no agent can start on this server. */
export interface RejectedConfig {
  digest: string;
  why: StartFailure;
}

type TrialRecord = z.output<typeof schema>;

/** An agent that has run for this long has started successfully. */
const TRIAL_DURATION_MS = 10_000;
/**
 * An agent that dies without an error (power loss, out of memory) may have died for a reason other than the
 * configuration, so it gets this many starts.
 */
const MAX_STARTS = 3;
/** The maximum length of a stored error. Longer ones are truncated. */
const MAX_REASON_LENGTH = 1_000;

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

/** The trial of one configuration on one server. */
export class Trial {
  private constructor(private readonly stateDir: string, private record: TrialRecord) {}

  /** Puts a version on trial before it is committed. Resolves once the record is durable. */
  static async create(stateDir: string, digest: string): Promise<void> {
    await replaceSynced(trialPath(stateDir), JSON.stringify({ format: 1, digest, why: "", starts: 0 }));
  }

  /** Returns the trial of a configuration, or null if it is not on trial. `from`: the record to read. */
  static async open(stateDir: string, digest: string, from = trialPath(stateDir)): Promise<Trial | null> {
    try {
      const { data } = schema.safeParse(JSON.parse(await Deno.readTextFile(from)));
      return data?.digest === digest ? new Trial(stateDir, data) : null;
    } catch {
      // The record is missing or corrupt, so the configuration is not on trial.
      return null;
    }
  }

  /** Counts a start. Resolves with the reason if no agent should start with this configuration, otherwise with null. */
  async begin(): Promise<RejectedConfig | null> {
    const { digest, why, starts } = this.record;
    if (starts >= MAX_STARTS) {
      return {
        digest,
        why: why === ""
          ? { kind: "ended-early", starts, withinMs: TRIAL_DURATION_MS }
          : { kind: "failed", message: why },
      };
    }
    await this.#save({ digest, why, starts: starts + 1 });
    return null;
  }

  /** Records that the agent could not start with the configuration. */
  async failed(why: string): Promise<RejectedConfig> {
    const { digest, starts } = this.record;
    const truncated = why.slice(0, MAX_REASON_LENGTH);
    await this.#save({ digest, starts, why: truncated });
    return { digest, why: { kind: "failed", message: truncated } };
  }

  /**
   * Ends the trial once an agent has run with the configuration for a while, or was stopped gracefully. `ended`
   * resolves with the agent's exit status.
   */
  async passIfAgentSurvives(ended: Promise<{ status: number }>): Promise<void> {
    let forced = false;
    await atMost(TRIAL_DURATION_MS, ended.then(({ status }) => void (forced = status === EXIT_STATUS.forced)));
    if (!forced) await Trial.pass(this.stateDir);
  }

  /** Ends the trial. */
  static async pass(stateDir: string): Promise<void> {
    await Deno.remove(trialPath(stateDir)).catch(() => {});
  }

  /** Writes the record. If the write fails, the agent starts anyway: only the record is lost. */
  async #save(record: TrialRecord): Promise<void> {
    this.record = record;
    await replaceSynced(trialPath(this.stateDir), JSON.stringify({ format: 1, ...record })).catch(() => {});
  }
}
