/**
 * The areas in which causes lie, and the types that can meet them. Many types give the same number, and an operator who
 * asks about a port need not read about AWS.
 *
 * @module
 */
import type { Area, Cause } from "./entry.ts";

/** The headings, in the order in which they are shown. */
export const AREAS: Readonly<Record<Area, string>> = {
  aws: "Requests to AWS",
  network: "Port, HTTP and ping checks",
  stores: "The witness store",
  machine: "This server",
};

/** The areas that each type can meet. A type that is not here, such as a user's own program, may meet any cause. */
const MET: readonly (readonly [RegExp, readonly Area[]])[] = [
  [/^aws-/, ["aws", "machine"]],
  [/^(?:s3|dynamodb)$/, ["aws", "stores"]],
  [/^etcd$/, ["network", "stores"]],
  [/^(?:tcp|http|postgresql|mysql|ping|ip)$/, ["network"]],
  [/^floating-ip$/, ["network", "machine"]],
  [/^(?:service|filesystem)$/, ["machine"]],
];

/** Puts causes into an area. A cause that names its own keeps it. */
export function inArea(area: Area, causes: readonly Cause[]): Cause[] {
  return causes.map((cause) => ({ area, ...cause }));
}

/**
 * Returns whether a type can meet a cause. Every type can meet a cause without an area. Without a type, nothing is left
 * out.
 */
export function canMeet(type: string | undefined, { area }: Cause): boolean {
  if (type === undefined || area === undefined) return true;
  const areas = MET.find(([types]) => types.test(type))?.[1];
  return areas === undefined || areas.includes(area);
}

/**
 * Returns the causes under their headings. Those without an area come first, without a heading. Areas without causes
 * are left out.
 */
export function byArea(causes: readonly Cause[]): { heading: string | undefined; causes: Cause[] }[] {
  const keys: (Area | undefined)[] = [undefined, ...Object.keys(AREAS) as Area[]];
  return keys
    .map((key) => ({ heading: key && AREAS[key], causes: causes.filter(({ area }) => area === key) }))
    .filter((part) => part.causes.length > 0);
}
