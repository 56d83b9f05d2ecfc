/**
 * Throws if an option is left over after a function has taken those that it knows. Tests are not type-checked, so a
 * misspelt option would otherwise be ignored.
 */
export function rejectUnknown(leftOver: object): void {
  const names = Object.keys(leftOver);
  if (names.length > 0) throw new TypeError(`unknown option: ${names.join(", ")}`);
}
