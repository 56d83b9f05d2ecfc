/** `Values` with optional keys in place of those that may be undefined. */
type Defined<Values> =
  & { [Key in keyof Values as undefined extends Values[Key] ? never : Key]: Values[Key] }
  & { [Key in keyof Values as undefined extends Values[Key] ? Key : never]?: Exclude<Values[Key], undefined> };

/** Returns a copy of `values` without the keys whose value is undefined. */
export function defined<Values extends object>(values: Values): Defined<Values> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as Defined<Values>;
}

/** Returns the entries of `values` whose key also exists in `keys` and whose value is not undefined. */
export function declaredIn<Values extends object, Keys extends object>(
  keys: Keys,
  values: Values,
): Defined<Pick<Values, keyof Keys & keyof Values>> {
  const found = Object.entries(values).filter(([key]) => Object.hasOwn(keys, key));
  return defined(Object.fromEntries(found)) as Defined<Pick<Values, keyof Keys & keyof Values>>;
}

/** Returns a copy of `values` without the given keys. */
export function without<Values extends object, Key extends keyof Values>(
  values: Values,
  keys: readonly Key[],
): Omit<Values, Key> {
  const left = Object.entries(values).filter(([key]) => !(keys as readonly PropertyKey[]).includes(key));
  return Object.fromEntries(left) as Omit<Values, Key>;
}
