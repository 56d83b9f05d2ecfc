/**
 * Posts a notification as JSON. Unlike other requests of Baton, these go through the proxy of the environment: their
 * receivers are usually on the internet.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import type { ServiceSettings } from "../../../aws/service_sdk.ts";
import { Fault, FAULT_CODES } from "../../../base/fault.ts";
import type { WebhookDestination } from "../../../config/receiver.ts";
import { type Alert, type Notification, textOf } from "../alert.ts";
import { readCaFile, Secrets, type Sender } from "./sender.ts";
import { type Post, postWithoutDns, watchWebhook } from "./dns_fallback.ts";
import { bounded } from "../../../base/deadline.ts";

/** The prefix of a Base64-encoded signing key. Any other key is used as it is. */
const BASE64_KEY = "whsec_";
/** PagerDuty needs a request for each alert, and all of them share the timeout of one attempt. */
const PAGERDUTY_ALERTS = 5;
/** The timeout for reading a secret URL in advance. */
const SECRET_TIMEOUT_MS = 2_000;

/** Returns the sender. Any status from 200 to 299 means that the receiver has accepted the notification. */
export function webhookSender(to: WebhookDestination, aws: ServiceSettings): Sender {
  const secrets = new Secrets(to, aws);
  return {
    ...(to.format === "pagerduty" ? { maxAlerts: PAGERDUTY_ALERTS } : {}),
    ...(to.format === "alertmanager" ? { repeatMs: REPEAT_MS } : {}),
    async prepare() {
      await secrets.prepare();
      const { url } = to;
      if (typeof url === "string") return watchWebhook(url);
      // The first delivery reports a secret that can't be read.
      await bounded(new AbortController().signal, SECRET_TIMEOUT_MS, (signal) => secrets.read(url, signal))
        .then(watchWebhook, () => {});
    },
    async send(notification, signal) {
      const url = URL.parse(typeof to.url === "string" ? to.url : await secrets.read(to.url, signal));
      if (url === null || !/^https?:$/.test(url.protocol)) {
        throw new Fault(FAULT_CODES.notification, "the secret for webhook.url is not an https or http URL", {
          symptom: "url-invalid",
        });
      }
      const token = to.token && await secrets.read(to.token, signal);
      const key = to.signingKey && await secrets.read(to.signingKey, signal);
      const caCerts = to.caFile === undefined ? [] : [await readCaFile(to.caFile)];
      using client = Deno.createHttpClient({ caCerts });
      for (const [index, data] of FORMATS[to.format](notification, token).entries()) {
        const body = JSON.stringify(data);
        const id = index === 0 ? notification.id : `${notification.id}-${index}`;
        const headers = {
          "Content-Type": "application/json",
          "User-Agent": "Baton",
          ...(token === undefined || to.format === "pagerduty" ? {} : { Authorization: `Bearer ${token}` }),
          ...standardHeaders(id, Math.floor(Date.now() / 1_000), body, key),
        };
        const problem = await post(url, { headers, body, signal }, client, caCerts);
        if (problem === undefined) continue;
        // The path may be the secret.
        const message = secrets.redact(problem.replaceAll(url.href, url.origin));
        throw new Fault(FAULT_CODES.notification, `${url.origin} ${message}`, { symptom: "not-delivered" });
      }
    },
  };
}

/** Returns the headers of https://www.standardwebhooks.com; without a key there is no signature. */
export function standardHeaders(id: string, timeS: number, body: string, key?: string): Record<string, string> {
  const headers = { "webhook-id": id, "webhook-timestamp": String(timeS) };
  if (key === undefined) return headers;
  const bytes = key.startsWith(BASE64_KEY) ? Buffer.from(key.slice(BASE64_KEY.length), "base64") : key;
  const signature = createHmac("sha256", bytes).update(`${id}.${timeS}.${body}`).digest("base64");
  return { ...headers, "webhook-signature": `v1,${signature}` };
}

/** Returns a description of the failure, to follow the URL in a message; undefined on success. */
async function post(url: URL, init: Post, client: Deno.HttpClient, caCerts: string[]): Promise<string | undefined> {
  try {
    // A redirect would take the secrets somewhere else.
    const response = await postWithoutDns(url, init, caCerts) ??
      await fetch(url, { ...init, method: "POST", client, redirect: "manual" });
    // The body is not read: it may echo the request, and may have any length.
    await response.body?.cancel();
    return response.ok ? undefined : `responded with ${response.status} ${response.statusText}`.trimEnd();
  } catch (thrown) {
    init.signal.throwIfAborted();
    const { message } = (thrown as Error).cause as Error | undefined ?? thrown as Error;
    return `can't be reached: ${message.replace(/^error sending request .*?\): /, "")}`;
  }
}

// The request bodies for the webhooks of other products.

/** Returns the body of each request for a notification. */
type Format = (notification: Notification, token: string | undefined) => unknown[];

/** Alertmanager keeps alerts only in memory, and expects them to be resent periodically, as Prometheus does. */
export const REPEAT_MS = 60_000;
const FIRING_MS = 4 * REPEAT_MS;
/**
 * An end time that is in the future by Alertmanager's clock would not resolve the alert, so it is backdated by this
 * much.
 */
const SKEW_MS = 30_000;
/** How long an event stays active in Alertmanager: longer than its default `group_interval`. */
const EVENT_ACTIVE_MS = 600_000;

const SEVERITIES = ["notice", "warning", "critical"] as const;

export const FORMATS: Readonly<Record<WebhookDestination["format"], Format>> = {
  baton: (notification) => [notification],

  // https://api.slack.com/reference/surfaces/formatting#escaping
  slack: (notification) => [{
    text: textOf(notification).replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;"),
  }],

  // Events API v2. An event opens an incident that has to be resolved manually.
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
    // The severity is a label, so a problem that got worse also exists as milder alerts, which are resolved too.
    const milder = SEVERITIES.slice(0, SEVERITIES.indexOf(severity));
    if (status === "resolved") return [severity, ...milder].map((each) => one(each, -SKEW_MS));
    return [one(severity, status === "firing" ? FIRING_MS : EVENT_ACTIVE_MS)];
  })],
};
