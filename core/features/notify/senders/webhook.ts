/**
 * Posts a notification as JSON. Unlike other requests of Baton, these go through the proxy of the environment: their
 * receivers are usually on the internet.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import type { StoreSettings } from "../../../aws/store_sdk.ts";
import { Fault, FAULT_CODES } from "../../../base/fault.ts";
import type { WebhookDestination } from "../../../config/receiver.ts";
import { readCaFile } from "./ca_file.ts";
import { Secrets } from "./secret.ts";
import type { Sender } from "./sender.ts";
import { FORMATS, REPEAT_MS } from "./webhook_formats.ts";

/** The prefix of a key in Base64. Any other key counts as it is written. */
const BASE64_KEY = "whsec_";
/** PagerDuty needs a request for each alert, and all of them share the time of one attempt. */
const PAGERDUTY_ALERTS = 5;

/** Returns the sender. Any status from 200 to 299 means that the receiver has accepted the notification. */
export function webhookSender(to: WebhookDestination, aws: StoreSettings): Sender {
  const secrets = new Secrets(to, aws);
  return {
    ...(to.format === "pagerduty" ? { maxAlerts: PAGERDUTY_ALERTS } : {}),
    ...(to.format === "alertmanager" ? { repeatMs: REPEAT_MS } : {}),
    prepare: () => secrets.prepare(),
    async send(notification, signal) {
      const url = URL.parse(typeof to.url === "string" ? to.url : await secrets.read(to.url, signal));
      if (url === null || !/^https?:$/.test(url.protocol)) {
        throw new Fault(FAULT_CODES.notification, "the secret of webhook.url is not a URL with https or http", {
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
        const problem = await post(url, { method: "POST", headers, body, client, signal });
        if (problem === undefined) continue;
        // The path may be the secret.
        const said = secrets.hideIn(problem.replaceAll(url.href, url.origin));
        throw new Fault(FAULT_CODES.notification, `${url.origin} ${said}`, { symptom: "not-delivered" });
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

/** Returns what went wrong, as the end of a sentence; undefined if nothing did. */
async function post(url: URL, init: RequestInit & { client: Deno.HttpClient }): Promise<string | undefined> {
  try {
    // A redirect would take the secrets somewhere else.
    const response = await fetch(url, { ...init, redirect: "manual" });
    // Its words may repeat the request, and may have any length.
    await response.body?.cancel();
    return response.ok ? undefined : `has answered ${response.status} ${response.statusText}`.trimEnd();
  } catch (thrown) {
    init.signal?.throwIfAborted();
    const { message } = (thrown as Error).cause as Error | undefined ?? thrown as Error;
    return `can't be reached: ${message.replace(/^error sending request .*?\): /, "")}`;
  }
}
