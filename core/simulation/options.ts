/**
 * Rejects unknown names in the simulation's option objects. Tests are not type-checked, so a misspelt or renamed option
 * would otherwise turn its fault into a silent no-op.
 *
 * @module
 */

/** Throws if `given` has a name that is not `known`. `what` names the object in the message. */
export function rejectUnknown(what: string, given: Iterable<string>, known: readonly string[]): void {
  for (const name of given) {
    if (!known.includes(name)) throw new Error(`${what}: ${name} is unknown; known: ${known.join(", ") || "nothing"}`);
  }
}

/**
 * Returns a copy of `options` that has no other names than the keys of `known`, and throws if another is assigned
 * later. `known` is an object, so that the type check fails if it lacks an option.
 */
export function sealedOptions<Options extends object>(
  what: string,
  options: Options,
  known: NoInfer<Record<keyof Options, unknown>>,
): Options {
  const names = Object.keys(known);
  rejectUnknown(what, Object.keys(options), names);
  return Object.seal({ ...Object.fromEntries(names.map((name) => [name, undefined])), ...options });
}
