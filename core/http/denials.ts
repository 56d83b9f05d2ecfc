/**
 * Notes operations in the journal that were refused because of their token. Strangers can send any number of them, so
 * only some get a line, and the next line says how many got none.
 *
 * @module
 */
import { Allowance } from "../base/token_bucket.ts";
import type { Caller } from "./caller.ts";
import type { StatusSource } from "./source.ts";

/** Lines that refused operations get at once, and in an hour. */
export const MAX_DENIALS = 20;

/** The refused operations of one endpoint. */
export class Denials {
  readonly #allowance = new Allowance(MAX_DENIALS / 3_600, MAX_DENIALS);
  #unrecorded = 0;

  constructor(private readonly journal: Pick<StatusSource["journal"], "record">) {}

  /** Notes that `caller` may not carry out `operation`. `nowMs` must never go back. */
  recordDenial(operation: string, { from, token }: Pick<Caller, "from" | "token">, nowMs: number): void {
    if (!this.#allowance.take(nowMs)) {
      this.#unrecorded += 1;
      return;
    }
    const unrecorded = this.#unrecorded;
    this.#unrecorded = 0;
    const facts = { kind: "operation-denied", operation, from, token, unrecorded } as const;
    this.journal.record([{ code: "access", level: "warning", ...facts }]);
  }
}
