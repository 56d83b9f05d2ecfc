/**
 * States an invariant where it holds. The simulator and the explorer trip it; an agent that does leaves in order.
 *
 * Assertions stand only on the way up: a claim, a yes, a start. None stands in a stop or a release, which have to go
 * on whatever else is wrong.
 *
 * @module
 */

/** Throws unless `condition` holds. `invariant` says what is always so. */
export function assert(condition: unknown, invariant: string): asserts condition {
  if (!condition) throw new Error(`the engine has broken an invariant: ${invariant}`);
}
