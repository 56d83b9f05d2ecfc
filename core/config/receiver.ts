/**
 * A receiver of notifications, as `cluster.yaml` describes it.
 *
 * @module
 */
import type { Endpoint } from "../plugin/options.ts";
import type { Severity } from "../problems/problem.ts";

/** The kinds of events. An event is reported once, after it has happened. These names differ from those of problems. */
export const EVENT_KINDS = ["failover", "move", "final-action"] as const;

/** Where a secret is stored: the absolute path of a file, or its name or ARN in AWS Secrets Manager. */
export type SecretSource = { file: string } | { aws: string };

/** A POST request. */
export interface WebhookDestination {
  kind: "webhook";
  url: string | SecretSource;
  format: "baton" | "slack" | "pagerduty" | "alertmanager";
  signingKey?: SecretSource;
  token?: SecretSource;
  caFile?: string;
}

/** An email. */
export interface SmtpDestination {
  kind: "smtp";
  server: Endpoint;
  from: string;
  to: string[];
  tls: "starttls" | "implicit" | "none";
  login?: { user: string; password: SecretSource };
  caFile?: string;
}

/** How notifications are delivered to a receiver. */
export type Destination =
  | WebhookDestination
  | SmtpDestination
  | { kind: "command"; command: readonly [string, ...string[]] }
  | { kind: "sns"; topic: string; attributes?: true };

/** A receiver. */
export interface ReceiverConfig {
  name: string;
  to: Destination;
  /** The minimum severity that the receiver gets. */
  severity: Severity;
  /** Absent: all kinds. */
  kinds?: string[];
  except: string[];
  /** How long a problem must persist, or stay resolved, before a notification is sent. */
  afterMs: number;
  /** The timeout of one delivery attempt. */
  timeoutMs: number;
  link?: string;
}

/** Returns the secrets that a destination needs. */
export function secretsOf(to: Destination): SecretSource[] {
  const all = to.kind === "webhook"
    ? [to.url, to.signingKey, to.token]
    : to.kind === "smtp"
    ? [to.login?.password]
    : [];
  return all.filter((one) => typeof one === "object");
}
