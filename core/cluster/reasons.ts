/**
 * Creates the engine's journal entries. An entry (`Reason`) is structured data: a `kind` and its fields, a level, and a
 * code. The journal, the command line, the status endpoint, the rules of `baton simulate` and the tests all read the
 * same data.
 *
 * - The **kind** says exactly what happened. `reasons/journal_events.ts` and the files next to it declare and describe
 *   each kind, and `core/messages/journal.ts` has its message.
 * - The **code** is the category that an operator looks up with `baton explain`. `core/explain/reasons.ts` explains
 *   each code.
 *
 * Kinds and codes are public names that journals store, so some keep older words. For example, `file` is the
 * configuration, `memory` the state that the previous agent has saved, `copies` the replicas of mirrored data,
 * `emergency-stop` self-fencing, and `safeguard` the watchdog or a dead man's switch.
 *
 * @module
 */
import type { ReasonCode } from "./reasons/code.ts";
import type { JournalEvent, OperatorKind } from "./reasons/journal_events.ts";
import { FAILED_STOP_CODES } from "./reasons/failed_stop.ts";
import { NOTIFY_CODES } from "./reasons/notify.ts";
import { RECOVERY_CODES } from "./reasons/recovery.ts";
import { REPAIR_CODES } from "./reasons/repair.ts";
import { SERVICE_CODES } from "./reasons/service.ts";
import { SWITCH_CODES } from "./reasons/switch.ts";

/** A journal entry: one decision or observation. */
export type Reason = JournalEvent & {
  /**
   * A stable name for `baton explain`, such as `claim` or `lease-lost`. Several kinds may share one code.
   *
   * @open
   */
  code: ReasonCode;
  level: "info" | "warning" | "error";
  // The entry's subject, if it has one.
  /** The group that the entry concerns. */
  group?: string;
  epoch?: number;
  /** The monitor that the entry concerns. */
  monitor?: string;
  /** The resource that the entry concerns. */
  resource?: string;
};

/** Maps each kind to its code. A kind that is not listed is its own code, or is handled in `codeOf`. */
const CODES: Readonly<Record<Exclude<JournalEvent["kind"], ReasonCode | OperatorKind | "not-prepared">, ReasonCode>> = {
  "peer-understood": "peer-heard",
  "peer-impossible": "peer-unclear",
  "votes-same": "voter-set",
  "votes-differ": "voter-set",
  "times-fit": "voter-set",
  "times-too-short": "voter-set",
  "vote-given-forgotten": "vote-given",
  "vote-given-unconfirmed": "vote-given",
  "vote-kept": "vote-given",
  "vote-not-taken": "vote-held",
  "fencing-withheld": "power-withheld",
  "terminated": "fence-confirmed",
  "fence-confirmed-by": "fence-confirmed",
  "left-out": "final-action",
  "online-without": "online",
  "emergency-stop-withheld": "power-withheld",
  "emergency-stop-relaxed": "lease-lost",
  "emergency-stop-resumed": "lease-lost",
  "stop-wait-over": "stop-wait",
  "move-waits": "operator",
  "freeze-refused": "freeze",
  "frozen": "freeze",
  "adopted": "freeze",
  "mirror-failed": "mirror",
  "mirror-removed": "mirror",
  "mirror-not-removed": "mirror",
  "adoption-waits": "freeze",
  "not-adopted": "freeze",
  "not-guarded": "freeze",
  "freeze-not-noted": "freeze",
  "pin-ended": "freeze",
  "thawed": "freeze",
  "restart-keeps": "leaving",
  "restart-stops": "leaving",
  "restart-stops-group": "leaving",
  "restart-unknown": "leaving",
  "restart-expired": "peer-silent",
  "inherited": "started",
  "own-unit-unknown": "started",
  "data-current": "copies",
  "goes-on-without": "copies",
  "operation": "operator",
  "operation-denied": "access",
  "drill": "operator",
  "drill-ended": "operator",
  "isolation-ended": "operator",
  "tokens-refused": "access",
  "access-unusable": "access",
  "intents-ended": "operator",
  "version-raised": "operator",
  "stamp-void": "file",
  "removed-from-file": "file",
  "handed-over": "file",
  "retimed": "file",
  "not-retimed": "file",
  "timing-changed": "file",
  "replacement-waits": "peer-unclear",
  "replaced": "peer-heard",
  "group-yielded": "peer-unclear",
  "drain-moves": "operator",
  "drain-waits": "operator",
  "left-at-once": "left",
  "monitor-forced": "operator",
  "monitor-released": "operator",
  "monitor-suspended": "operator",
  "monitor-resumed": "operator",
  "monitor-slow": "monitor",
  "monitor-failed": "monitor",
  "monitor-not-yet": "monitor",
  "grace-over": "monitor",
  "monitor-error": "monitor",
  "monitor-warning": "monitor",
  "monitor-unknown": "monitor",
  "monitor-normal": "monitor",
  "recovery-moves": "recovery",
  "recovery-loops": "recovery",
  "recovery-script-ended": "recovery-script",
  "recovery-script-failed": "recovery-script",
  "recovery-shared": "recovery-skipped",
  "recovery-unreachable": "recovery-skipped",
  "recovery-not-needed": "recovery-skipped",
  "recovery-suspended": "recovery-skipped",
  "recovery-frozen": "recovery-skipped",
  "failover-skipped": "recovery-skipped",
  "final-action-withheld": "power-withheld",
  "power-allowed": "final-action",
  "no-power": "started",
  "key-changed": "key",
  "key-unusable": "key",
  "state-folder-lost": "state-folder",
  "state-folder-back": "state-folder",
  "state-lost": "left",
  "preexisting-found": "adoption",
  "preexisting-adopted": "adoption",
  "preexisting-stopped": "adoption",
  ...REPAIR_CODES,
  ...SERVICE_CODES,
  ...RECOVERY_CODES,
  ...NOTIFY_CODES,
  "history-waits": "history",
  "history-back": "history",
  "history-damaged": "history",
  "check-leftovers": "leftovers",
  "state-unreadable": "memory",
  "state-missing": "memory",
  "state-elsewhere": "memory",
  "wishes-forgotten": "memory",
  "watchdog-not-set": "safeguard",
  "watchdog-unstoppable": "safeguard",
  "watchdog-unused": "safeguard",
  "watchdog-starves": "safeguard",
  "watchdog-not-fed": "safeguard",
  "watchdog-withheld": "safeguard",
  ...SWITCH_CODES,
  ...FAILED_STOP_CODES,
  "traffic-refused": "interconnect",
  "heartbeat-too-large": "interconnect",
  "packets-dropped": "interconnect",
  "packet-not-sent": "interconnect",
  "more-trouble": "interconnect",
  "drop-in-killed": "plugin",
  "drop-ins-killed": "plugin",
  "drop-in-apart": "plugin",
  "drop-in-renewed": "plugin",
  "drop-in-outdated": "plugin",
  "file-in-place": "file",
  "file-fetched": "file",
  "file-goes-on": "file",
  "file-restarts": "file",
  "file-changed-by-hand": "file",
  "file-set-aside": "file",
  "file-warning": "file",
  "file-not-taken-up": "file",
  "file-rejected": "file",
  "change-failed": "file",
};

/** Returns the code of a journal event. */
function codeOf(journalEvent: JournalEvent): ReasonCode {
  if ("about" in journalEvent) return journalEvent.about;
  if (journalEvent.kind.startsWith("operator-")) return "operator";
  return CODES[journalEvent.kind as keyof typeof CODES] ?? journalEvent.kind as ReasonCode;
}

/** Returns a journal entry for an ordinary event. */
export function info(journalEvent: JournalEvent): Reason {
  return { code: codeOf(journalEvent), level: "info", ...journalEvent };
}

/** Returns a journal entry that needs an operator's attention. */
export function warning(journalEvent: JournalEvent): Reason {
  return { code: codeOf(journalEvent), level: "warning", ...journalEvent };
}

/** Returns a journal entry for a failure. */
export function error(journalEvent: JournalEvent): Reason {
  return { code: codeOf(journalEvent), level: "error", ...journalEvent };
}
