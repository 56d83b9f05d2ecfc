/**
 * Asserts an invariant of the engine. A violation fails a run of the simulator or the model checker, and makes a real
 * agent shut down gracefully.
 *
 * Assertions belong only on the paths that acquire something: a claim, a granted vote, a start. A stop or a release has
 * none, because it must proceed whatever else is wrong.
 *
 * @module
 */

/** Throws unless `condition` holds. `invariant` describes what must always be true. */
export function assert(condition: unknown, invariant: string): asserts condition {
  if (!condition) throw new Error(`the engine has broken an invariant: ${invariant}`);
}
