/** The journal events about receivers of notifications. */
export interface NotifyJournalEvents {
  /** The first of a series of failures. `message`: the underlying error. */
  "receiver-fails": { receiver: string; message: string };
  "receiver-works": { receiver: string };
  /** The notification state that the previous agent saved can't be read. */
  "notifications-forgotten": { path: string; message: string };
}

/** The codes of these events for `baton explain`. */
export const NOTIFY_CODES = {
  "receiver-fails": "notify",
  "receiver-works": "notify",
  "notifications-forgotten": "notify",
} as const;
