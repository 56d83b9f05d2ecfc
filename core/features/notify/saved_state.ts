/**
 * The notifier's state that survives a restart of the agent: the undelivered events, and the problems whose resolution
 * has not been sent yet. It has its own file, which earlier releases ignore. No cluster decision depends on it.
 *
 * @module
 */
import * as z from "zod/mini";
import type { Alert } from "./alert.ts";
import type { Arrival } from "./events.ts";
import type { OpenProblems } from "./ledger.ts";
import { ALERT_FIELDS, alertSchema } from "./rpc.ts";
import { schemaOf } from "../../agent/schema_of.ts";

/** The version of the file format. */
const FORMAT = 1;

/** The saved state of one receiver. */
export interface SavedReceiverState extends OpenProblems {
  /** The events that were not delivered to it yet. */
  events: Alert[];
}

/** The saved state of the notifier. `arrivals`: the failovers and moves to this server that were in progress. */
export interface SavedState {
  arrivals: Arrival[];
  receivers: (SavedReceiverState & { name: string })[];
}

/** Access to the state file. */
export interface SavedStateFile {
  /** Resolves with null if there is none. */
  read(): Promise<string | null>;
  replace(text: string): Promise<void>;
}

const schema = schemaOf<SavedState, ".receivers.events.status">()(z.object({
  arrivals: z.array(
    z.object({
      group: z.string(),
      kind: z.enum(["failover", "move"]),
      epoch: z.int(),
      text: z.string(),
      time: z.string(),
    }),
  ),
  receivers: z.array(z.object({
    name: z.string(),
    events: z.array(z.object({ ...ALERT_FIELDS, status: z.literal("event") })),
    open: z.array(alertSchema),
    seen: z.array(z.string()),
  })),
}));

/** The state of an agent that has no state file. */
export const EMPTY_STATE: SavedState = { arrivals: [], receivers: [] };

/** Keeps the state file up to date. */
export class SavedStateStore {
  #written = "";
  #wanted = "";
  #writing: Promise<void> | null = null;

  constructor(private readonly file: SavedStateFile) {}

  /** Reads the state. Throws if the file can't be used. */
  async load(): Promise<SavedState> {
    const text = await this.file.read();
    if (text === null) return EMPTY_STATE;
    const read = JSON.parse(text);
    if (read?.format !== FORMAT) {
      throw new Error(`the file has format version ${read?.format}, but this release reads only version ${FORMAT}`);
    }
    const parsed = schema.safeParse(read);
    if (!parsed.success) throw new Error(`the field ${parsed.error.issues[0]?.path.join(".")} is invalid`);
    this.#written = text;
    return parsed.data;
  }

  /** Writes the state if it has changed. Never rejects: after a failure, the next call tries again. */
  save(state: SavedState): Promise<void> {
    this.#wanted = JSON.stringify({ format: FORMAT, ...state });
    if (this.#wanted !== this.#written) this.#writing ??= this.#write();
    return this.#writing ?? Promise.resolve();
  }

  async #write(): Promise<void> {
    while (this.#wanted !== this.#written) {
      const text = this.#wanted;
      if (!await this.file.replace(text).then(() => true, () => false)) break;
      this.#written = text;
    }
    // No `await` since the last comparison, so a later change starts the next write.
    this.#writing = null;
  }
}
