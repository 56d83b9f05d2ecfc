import { RECOVERY_CODES, type RecoveryHappenings } from "./recovery.ts";
import { SERVICE_CODES, type ServiceHappenings } from "./service.ts";
import { REPAIR_CODES, type RepairHappenings } from "./repair.ts";

/** The lines of the journal about receivers of notifications. */
export interface NotifyHappenings extends RecoveryHappenings, RepairHappenings, ServiceHappenings {
  /** The first failure of several in a row; `message` has words from outside. */
  "receiver-fails": { receiver: string; message: string };
  "receiver-works": { receiver: string };
  /** The memory of the agent before can't be read. */
  "notifications-forgotten": { path: string; message: string };
}

/** Their words for `baton explain`. */
export const NOTIFY_CODES = {
  ...REPAIR_CODES,
  ...SERVICE_CODES,
  ...RECOVERY_CODES,
  "receiver-fails": "notify",
  "receiver-works": "notify",
  "notifications-forgotten": "notify",
} as const;
