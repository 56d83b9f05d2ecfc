/**
 * Up to 0.3.0, Baton inferred what a monitor observes from the name of its type. A drop-in that does not declare
 * `observes` keeps that meaning.
 *
 * @module
 */

/** The built-in types whose names a drop-in may have. */
const BY_NAME = new Map(
  [
    ["bgp", "infrastructure"],
    ["mirror-disk", "infrastructure"],
    ["filesystem", "storage"],
    ["service", "service-manager"],
    ["postgresql", "database"],
    ["mysql", "database"],
  ] as const,
);

/** Returns the subject that the name of a drop-in implies; undefined if it implies none. */
export function impliedSubject(type: string): ReturnType<typeof BY_NAME.get> {
  return type.startsWith("aws-") ? "infrastructure" : BY_NAME.get(type as never);
}
