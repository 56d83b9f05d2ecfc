/**
 * The bodies that webhooks of other products take.
 *
 * @module
 */
import type { WebhookDestination } from "../../../config/receiver.ts";
import type { Alert, Notification } from "../alert.ts";
import { textOf } from "../text.ts";

/** Returns the body of each request for a notification. */
type Format = (notification: Notification, token: string | undefined) => unknown[];

/** Alertmanager keeps alerts only in memory, and expects them again and again, as Prometheus sends them. */
export const REPEAT_MS = 60_000;
const FIRING_MS = 4 * REPEAT_MS;
/** An end that is still to come by Alertmanager's clock would not end the alert. So it is dated back by so much. */
const SKEW_MS = 30_000;
/** The time for which an event stands in Alertmanager: longer than its default `group_interval`. */
const EVENT_MS = 600_000;

const SEVERITIES = ["notice", "warning", "critical"] as const;

export const FORMATS: Readonly<Record<WebhookDestination["format"], Format>> = {
  baton: (notification) => [notification],

  // https://api.slack.com/reference/surfaces/formatting#escaping
  slack: (notification) => [{
    text: textOf(notification).replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;"),
  }],

  // Events API v2. An event opens an incident that somebody has to resolve.
  pagerduty: ({ cluster, server, link, alerts }, token) =>
    alerts.map(({ key, status, kind, severity, subject, what, why, todo, since }) => ({
      routing_key: token,
      dedup_key: `${cluster}/${key}`.slice(0, 255),
      event_action: status === "resolved" ? "resolve" : "trigger",
      payload: {
        summary: `[${cluster}] ${what}`.slice(0, 1_024),
        source: server,
        severity: severity === "notice" ? "info" : severity,
        timestamp: since,
        component: subject.name,
        group: cluster,
        class: kind,
        custom_details: { why, todo },
      },
      links: link === null ? [] : [{ href: link, text: "Baton" }],
    })),

  // POST /api/v2/alerts. The labels identify an alert, so the sender is not among them.
  alertmanager: ({ cluster, server, time, link, alerts }) => [alerts.flatMap((alert) => {
    const { key, status, kind, severity, subject, what, why, todo, since } = alert;
    const at = (inMs: number) => new Date(Date.parse(time) + inMs).toISOString();
    const one = (severity: Alert["severity"], lastsMs: number) => ({
      labels: { alertname: kind, cluster, severity, subject: subject.name, key },
      annotations: { summary: what, description: why, todo: todo.join("\n"), server },
      // The clock of the server that saw the beginning may be ahead.
      startsAt: [since, at(Math.min(0, lastsMs))].sort()[0],
      endsAt: at(lastsMs),
      ...(link === null ? {} : { generatorURL: link }),
    });
    // A problem that has got worse was another alert before.
    const milder = SEVERITIES.slice(0, SEVERITIES.indexOf(severity));
    if (status === "resolved") return [severity, ...milder].map((each) => one(each, -SKEW_MS));
    return [one(severity, status === "firing" ? FIRING_MS : EVENT_MS)];
  })],
};
