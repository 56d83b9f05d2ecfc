/**
 * The subjects that a monitor type can observe. The subject tells the core what a failed check says about the service.
 *
 * @module
 */
import type { MonitorSubject } from "./contract.ts";

/** The conclusions that the core may draw from the checks of a type. */
export interface SubjectTraits {
  /** A failed check means that clients are not served. */
  showsOutage: boolean;
  /** The check fails whenever the service, or a resource before it, is down, as during maintenance. */
  needsService: boolean;
  /** The check reads a state directly, so a failure is never a fault of the check itself. */
  isConclusive: boolean;
  /** The check connects to the `url`, or to the `host` and `port`, of its options, and reports a hang by itself. */
  connects: boolean;
}

const NONE: SubjectTraits = { showsOutage: false, needsService: false, isConclusive: false, connects: false };
const SERVICE: SubjectTraits = { ...NONE, showsOutage: true, needsService: true };

/** The traits of each subject. */
export const SUBJECTS: Readonly<Record<MonitorSubject, SubjectTraits>> = {
  "service": SERVICE,
  "port": { ...SERVICE, connects: true },
  "database": { ...SERVICE, connects: true },
  "service-manager": { ...SERVICE, isConclusive: true },
  "storage": { ...NONE, showsOutage: true },
  "network": NONE,
  "infrastructure": { ...NONE, isConclusive: true },
};
