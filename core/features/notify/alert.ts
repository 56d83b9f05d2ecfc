/**
 * The content of notifications, and their plain-text form. The JSON form is a public format (docs/history.md), so
 * fields must keep their meaning.
 *
 * @module
 */
import { withoutLogQuotes } from "../../base/log_quote.ts";
import type { ReceiverConfig } from "../../config/receiver.ts";
import type { Problem, Severity, Subject } from "../../problems/problem.ts";
import { keyOf } from "../../problems/problems.ts";
import { describeProblem } from "../../messages/problems/describe.ts";

/** A problem that has begun or ended, or an event. */
export interface Alert {
  /** The same on all servers and for as long as the problem lasts. */
  key: string;
  status: "firing" | "resolved" | "event";
  /** A kind of problem or event, or `test`. */
  kind: string;
  severity: Severity;
  subject: Subject;
  /** The summary: one line without a full stop. `why` is the cause, and `todo` the next steps. */
  what: string;
  why: string;
  todo: string[];
  /** When it began, in ISO 8601. */
  since: string;
}

/** One message to a receiver. */
export interface Notification {
  /** The same for each attempt to send it. */
  id: string;
  cluster: string;
  /** The sender. */
  server: string;
  /** In ISO 8601. */
  time: string;
  link: string | null;
  /** At least one, the most urgent first. */
  alerts: Alert[];
}

/** An event that could not be delivered for this long is dropped. */
export const EVENT_TTL_MS = 3_600_000;

/** A higher number is more urgent. */
export const URGENCY: Readonly<Record<Severity, number>> = { notice: 0, warning: 1, critical: 2 };

/** Returns the alert for a problem that began at `sinceMs`, in milliseconds since 1970. */
export function alertOf(problem: Problem, sinceMs: number): Alert {
  const { kind, severity, subject, what, why, todo } = describeProblem(problem);
  const since = new Date(sinceMs).toISOString();
  return {
    key: keyOf(problem).trim().replace(/ +/g, "/"),
    status: "firing",
    kind,
    severity,
    subject,
    what,
    why,
    todo,
    since,
  };
}

/** Returns the alert without the lines of a service's log, which must not leave the cluster. */
export function withoutLog(alert: Alert): Alert {
  const { what, why, todo } = alert;
  return { ...alert, what: withoutLogQuotes(what), why: withoutLogQuotes(why), todo: todo.map(withoutLogQuotes) };
}

/** Returns whether a receiver gets alerts of this kind and severity. */
export function isFor(receiver: ReceiverConfig, { kind, severity }: Pick<Alert, "kind" | "severity">): boolean {
  return URGENCY[severity] >= URGENCY[receiver.severity] && (receiver.kinds?.includes(kind) ?? true) &&
    !receiver.except.includes(kind);
}

/** Returns a new notification to a receiver. */
export function notificationOf(
  { link }: ReceiverConfig,
  from: { cluster: string; server: string },
  alerts: readonly Alert[],
): Notification {
  const rank = ({ status, severity }: Alert) => status === "resolved" ? -1 : URGENCY[severity];
  return {
    id: crypto.randomUUID(),
    cluster: from.cluster,
    server: from.server,
    time: new Date().toISOString(),
    link: link?.replaceAll("{server}", from.server) ?? null,
    alerts: alerts.toSorted((a, b) => rank(b) - rank(a)),
  };
}

// Plain text for people: in an email, a chat or a text message.

/** Returns the subject line of a notification. */
export function subjectOf({ cluster, alerts: [first, ...others] }: Notification): string {
  return `[${cluster}] ${headline(first!)}${others.length === 0 ? "" : ` (and ${others.length} more)`}`;
}

/** Returns the full text of a notification. */
export function textOf({ cluster, server, link, alerts }: Notification): string {
  const paragraphs = alerts.map((alert) => {
    if (alert.status === "resolved") return headline(alert);
    const since = `${alert.status === "event" ? "At" : "Since"} ${alert.since.slice(0, 19).replace("T", " ")} UTC.`;
    return [headline(alert), `${alert.why} ${since}`.trim(), ...alert.todo.map((step) => `To do: ${step}`)].join("\n");
  });
  return [...paragraphs, `Sent by ${server} in cluster ${cluster}.${link === null ? "" : `\n${link}`}`].join(
    "\n\n",
  );
}

function headline({ status, severity, what }: Alert): string {
  return `${(status === "resolved" ? status : severity).toUpperCase()}: ${what}`;
}
