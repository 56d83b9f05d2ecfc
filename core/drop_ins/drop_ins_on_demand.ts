/**
 * Imports the code that runs drop-ins (user-supplied plugins) only when the first one is loaded. Most clusters have
 * none, and don't pay for it.
 *
 * @module
 */
import type { JournalEvent } from "../cluster/reasons/happening.ts";
import type { DropInState } from "./drop_in.ts";
import type { DropIns, DropInsParts } from "./drop_ins.ts";

/** The part of {@linkcode DropIns} that an agent and its configuration loader need. */
export type DropInHosts = Pick<DropIns, "load" | "report" | "watch" | "renew" | "states" | "close">;

/** A lazy wrapper that creates the {@linkcode DropIns} on the first `load`. */
export class DropInsOnDemand implements DropInHosts {
  report: (journalEvent: JournalEvent) => void;
  #making: Promise<DropIns> | undefined;
  #made: DropIns | undefined;
  #watches = false;
  #closed = false;

  constructor(private readonly parts: DropInsParts) {
    this.report = parts.report ?? (() => {});
  }

  readonly load: DropIns["load"] = async (...asked) => await (await (this.#making ??= this.#make())).load(...asked);

  watch(): void {
    this.#watches = true;
    this.#made?.watch();
  }

  async renew(): Promise<void> {
    await this.#made?.renew();
  }

  states(): DropInState[] {
    return this.#made?.states() ?? [];
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#made?.close();
  }

  async #make(): Promise<DropIns> {
    const { DropIns } = await import("./drop_ins.ts");
    const made = this.#made = new DropIns({ ...this.parts, report: (journalEvent) => this.report(journalEvent) });
    if (this.#closed) await made.close();
    else if (this.#watches) made.watch();
    return made;
  }
}
