/**
 * Imports the code that runs drop-ins (user-supplied plugins) only when the first one is loaded. Most clusters have
 * none, and don't pay for it.
 *
 * @module
 */
import type { JournalEvent } from "../cluster/reasons/journal_events.ts";
import type { DropInState } from "./drop_in.ts";
import type { DropIns, DropInsParts } from "./drop_ins.ts";

/** The part of {@linkcode DropIns} that an agent and its configuration loader need. */
export type DropInHosts = Pick<DropIns, "load" | "report" | "watch" | "renew" | "states" | "close">;

/** A lazy wrapper that creates the {@linkcode DropIns} on the first `load`. */
export class DropInsOnDemand implements DropInHosts {
  report: (journalEvent: JournalEvent) => void;
  #creating: Promise<DropIns> | undefined;
  #instance: DropIns | undefined;
  #isWatching = false;
  #closed = false;

  constructor(private readonly parts: DropInsParts) {
    this.report = parts.report ?? (() => {});
  }

  readonly load: DropIns["load"] = async (...args) => await (await (this.#creating ??= this.#create())).load(...args);

  watch(): void {
    this.#isWatching = true;
    this.#instance?.watch();
  }

  async renew(): Promise<void> {
    await this.#instance?.renew();
  }

  states(): DropInState[] {
    return this.#instance?.states() ?? [];
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#instance?.close();
  }

  async #create(): Promise<DropIns> {
    const { DropIns } = await import("./drop_ins.ts");
    const instance = this.#instance = new DropIns({
      ...this.parts,
      report: (journalEvent) => this.report(journalEvent),
    });
    if (this.#closed) await instance.close();
    else if (this.#isWatching) instance.watch();
    return instance;
  }
}
