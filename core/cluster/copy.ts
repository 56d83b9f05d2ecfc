/**
 * Deep-copies plain data, so that the copy shares nothing mutable with the original. `structuredClone` does the same
 * but takes twenty times as long, and every write of the durable state and every fork of an engine needs a copy.
 *
 * @module
 */

/** Copies plain objects, arrays, maps, sets of strings, and primitives. Objects under `Object.freeze` are shared. */
export function copyOf<Data>(data: Data): Data {
  return (typeof data === "object" && data !== null ? copyObject(data) : data) as Data;
}

function copyObject(data: object): unknown {
  if (Object.isFrozen(data)) return data;
  if (Array.isArray(data)) return data.map(copyOf);
  if (data instanceof Map) {
    const copy = new Map<unknown, unknown>();
    for (const [key, value] of data) copy.set(key, copyOf(value));
    return copy;
  }
  if (data instanceof Set) return new Set(data);
  const copy: Record<string, unknown> = { ...data };
  for (const key of Object.keys(copy)) {
    const value = copy[key];
    if (typeof value === "object" && value !== null) copy[key] = copyObject(value);
  }
  return copy;
}
