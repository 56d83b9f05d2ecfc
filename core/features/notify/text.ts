/**
 * Notifications for people: in a mail, a chat, a text message.
 *
 * @module
 */
import type { Alert, Notification } from "./alert.ts";

/** Returns the one line of a notification. */
export function subjectOf({ cluster, alerts: [first, ...others] }: Notification): string {
  return `[${cluster}] ${headline(first!)}${others.length === 0 ? "" : ` (and ${others.length} more)`}`;
}

/** Returns the whole notification. */
export function textOf({ cluster, server, link, alerts }: Notification): string {
  const paragraphs = alerts.map((alert) => {
    if (alert.status === "resolved") return headline(alert);
    const since = `${alert.status === "event" ? "At" : "Since"} ${alert.since.slice(0, 19).replace("T", " ")} UTC.`;
    return [headline(alert), `${alert.why} ${since}`.trim(), ...alert.todo.map((step) => `To do: ${step}`)].join("\n");
  });
  return [...paragraphs, `Sent by ${server} of the cluster ${cluster}.${link === null ? "" : `\n${link}`}`].join(
    "\n\n",
  );
}

function headline({ status, severity, what }: Alert): string {
  return `${(status === "resolved" ? status : severity).toUpperCase()}: ${what}`;
}
