/** The faults of the EC2 API that a plan can contain, and what each does to the calls. S3 keeps working. */
import type { FaultSpec } from "../../../sandbox/mod.ts";

/** The delay of a late change. It exceeds the timeout of a call, so its sender has given up by then. */
export const LATE_MS = 8_000;

/** The actions of EC2, as patterns of the mock. A dry run has the action of its change. */
const READS = ["Describe*"];
const CHANGES = ["*Route", "*ssociateAddress", "Modify*"];
const UNAVAILABLE: FaultSpec = { kind: "error", code: "Unavailable" };

const on = (actions: readonly string[], fault: FaultSpec): FaultSpec[] =>
  actions.map((action) => ({ ...fault, action }));

/** The faults of the mock by their verbs. `api-cut` has none, because the network drops its server's packets. */
export const API_FAULTS = {
  "api-down": on([...READS, ...CHANGES], UNAVAILABLE),
  "api-throttle": on([...READS, ...CHANGES], { kind: "throttle" }),
  "api-hang": on([...READS, ...CHANGES], { kind: "hang" }),
  "api-no-reads": on(READS, { kind: "throttle" }),
  "api-no-changes": on(CHANGES, UNAVAILABLE),
  "api-late": on(CHANGES, { kind: "late", ms: LATE_MS }),
  "api-cut": [],
} as const satisfies Record<string, readonly FaultSpec[]>;
export type ApiFault = keyof typeof API_FAULTS;

export function isApiFault(verb: string): verb is ApiFault {
  return Object.hasOwn(API_FAULTS, verb);
}
