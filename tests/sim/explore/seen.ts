/**
 * The table of visited states and the budget that was left in each, in memory that all workers share. A state is
 * identified by 60 bits of its fingerprint; among ten million states, two collide with a probability of one in 20,000.
 */

/** A slot holds the two hashes. The low bits of the second are replaced by the remaining budget plus one. */
const LEFT_BITS = 4;
const LEFT_MASK = (1 << LEFT_BITS) - 1;
/** The maximum load factor; a fuller table gets slow. */
const MAX_LOAD = 0.85;

/** The table. */
export class VisitedStates {
  readonly #slots: Int32Array;
  readonly #mask: number;

  /** `buffer` has 8 bytes for each of 2^n slots. */
  constructor(readonly buffer: SharedArrayBuffer) {
    this.#slots = new Int32Array(buffer);
    this.#mask = buffer.byteLength / 8 - 1;
  }

  static withCapacity(slots: number): VisitedStates {
    return new VisitedStates(new SharedArrayBuffer(8 * 2 ** Math.ceil(Math.log2(slots))));
  }

  /** Returns the number of states in the table. */
  count(): number {
    let count = 0;
    for (let i = 0; i < this.#slots.length; i += 2) if (this.#slots[i] !== 0) count += 1;
    return count;
  }

  /**
   * Records that a state is explored with the remaining budget `left`. Returns `known` if it was explored before with
   * at least as much, so that nothing is to be done, and `again` if with less.
   */
  visit([a, b]: readonly [number, number], left: number): "new" | "again" | "known" {
    const slots = this.#slots;
    const first = a === 0 ? 1 : a;
    const rest = b & ~LEFT_MASK;
    let at = (Math.imul(a ^ (b >>> 7), 0x9e3779b1) >>> 3) & this.#mask;
    for (let tries = 0; tries <= this.#mask * MAX_LOAD; tries++, at = (at + 1) & this.#mask) {
      const found = Atomics.compareExchange(slots, 2 * at, 0, first);
      if (found === 0) {
        Atomics.store(slots, 2 * at + 1, rest | (left + 1));
        return "new";
      }
      if (found !== first) continue;
      const second = Atomics.load(slots, 2 * at + 1);
      if ((second & ~LEFT_MASK) !== rest) continue;
      if ((second & LEFT_MASK) > left) return "known";
      Atomics.store(slots, 2 * at + 1, rest | (left + 1));
      return "again";
    }
    throw new Error("the table of states is full: raise --capacity");
  }
}
