import { RECOVERY_CODES, type RecoveryHappenings } from "./recovery.ts";
import { SERVICE_CODES, type ServiceHappenings } from "./service.ts";
import { REPAIR_CODES, type RepairHappenings } from "./repair.ts";

/** The journal events about receivers of notifications. The type also bundles the events of recovery and services. */
export interface NotifyHappenings extends RecoveryHappenings, RepairHappenings, ServiceHappenings {
  /** The first of a series of failures. `message`: the underlying error. */
  "receiver-fails": { receiver: string; message: string };
  "receiver-works": { receiver: string };
  /** The notification state that the previous agent saved can't be read. */
  "notifications-forgotten": { path: string; message: string };
}

/** The codes of these events for `baton explain`. */
export const NOTIFY_CODES = {
  ...REPAIR_CODES,
  ...SERVICE_CODES,
  ...RECOVERY_CODES,
  "receiver-fails": "notify",
  "receiver-works": "notify",
  "notifications-forgotten": "notify",
} as const;
