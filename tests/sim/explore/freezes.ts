/**
 * The explorer's invariants for a frozen group (`baton freeze`): no other server starts it, nothing stops it, and after
 * the thaw it is never up without its dead man's switch.
 */
import type { Reason } from "../../../core/cluster/reasons.ts";
import { Violation } from "../../../core/simulation/trace.ts";
import { GROUP } from "./clusters.ts";
import type { Server } from "./server.ts";

/** Tracks the freezes of the group from outside the engines. */
export class Freezes {
  /** The server on which it is frozen; null if it is not. */
  holder: string | null = null;
  /** The server whose disk was lost since the freeze; null if none. */
  #serverWithLostDisk: string | null = null;

  /** Starts without a freeze, or as a copy of `from`. */
  constructor(from?: Freezes) {
    if (from) [this.holder, this.#serverWithLostDisk] = [from.holder, from.#serverWithLostDisk];
  }

  fork(): Freezes {
    return new Freezes(this);
  }

  /** Records a freeze: the voters remember where the group is, so it needs neither its lease nor its agent. */
  recordFreeze({ name }: Server): void {
    this.holder = name;
    this.#serverWithLostDisk = null;
  }

  /** A server has lost its disk. */
  recordDiskLoss({ name }: Server): void {
    if (this.holder === null) return;
    // If two disks are lost, one of them may have held the last record of the freeze.
    if ((this.#serverWithLostDisk ?? name) !== name) this.holder = null;
    this.#serverWithLostDisk = name;
  }

  /** Checks what an engine reports. */
  checkReasons(server: Server, reasons: readonly Reason[]): void {
    for (const { kind } of reasons) {
      if (kind === "thawed" && server.active && !server.guarded) {
        throw new Violation(`${server.name} thaws ${GROUP} without its switch`);
      }
      if (kind === "thawed" || kind === "operator-thaws" || kind === "pin-ended") this.holder = null;
    }
  }

  /** Checks a start. */
  checkStart({ name }: Server): void {
    if (this.holder === null || (this.holder === name && this.#serverWithLostDisk === name)) return;
    throw new Violation(`${name} starts ${GROUP}, which is frozen on ${this.holder}`);
  }

  /** Checks a stop. A server that has lost its disk is excused. */
  checkStop({ name, active }: Server): void {
    if (this.holder !== name || this.#serverWithLostDisk !== null || !active) return;
    throw new Violation(`${name} stops ${GROUP}, which is frozen there`);
  }

  /** The facts on which the future depends. */
  get key(): string {
    return `${this.holder} ${this.#serverWithLostDisk}`;
  }
}
