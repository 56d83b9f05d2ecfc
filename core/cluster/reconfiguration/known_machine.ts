/**
 * The identity of the machine on which a server runs, as its peers persist it. `machine_replacements.ts` uses it to recognize a
 * replacement machine.
 *
 * @module
 */

/** The machine of a server. */
export interface KnownMachine {
  /** The entry's version. Of two entries for a server, the one with the higher number wins. */
  number: number;
  /** The machine's identifiers, as `kind:value`, the most reliable first. */
  names: readonly string[];
  /** True if the machine is proven gone, so that another one may replace it. */
  gone?: true;
}

/**
 * Returns whether two lists of identifiers belong to different machines. They do if the most reliable kind of
 * identifier that both have differs, or if the second machine has no state (`isNew`) and all of their addresses differ.
 */
export function areDifferentMachines(a: readonly string[], b: readonly string[], isNew: boolean): boolean {
  const kindOf = (name: string) => name.split(":", 1)[0];
  const both = a.filter((name) => b.some((other) => kindOf(other) === kindOf(name)));
  const { addresses = [], others: [first] = [] } = Object.groupBy(
    both,
    (name) => kindOf(name) === "address" ? "addresses" : "others",
  );
  if (first !== undefined && !b.includes(first)) return true;
  return isNew && addresses.length > 0 && !addresses.some((name) => b.includes(name));
}
