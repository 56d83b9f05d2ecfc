/**
 * Parses the `notify` section of `cluster.yaml`: the receivers of notifications, and which notifications each one gets.
 *
 * @module
 */
import { resolve } from "node:path";
import { FAULT_CODES } from "../base/fault.ts";
import { defined } from "../base/defined.ts";
import { nearest } from "../base/nearest.ts";
import { PROBLEM_KINDS } from "../problems/problem.ts";
import type { FileContext } from "./context.ts";
import type { Cursor } from "./document.ts";
import { type Destination, EVENT_KINDS, type ReceiverConfig, type SecretSource } from "./receiver.ts";
import { readSection, readTable } from "./shape/read.ts";
import type { SectionShape, ShapeKeys, TableShape } from "./shape/shape.ts";

/** The prefix of a reference to a secret. */
const SECRET_PREFIX = /^(file|aws):(?=.)/;
const SECRET_SYNTAX = "file:PATH, or aws:NAME for AWS Secrets Manager";
const ADDRESS = { test: /^[^\s@<>,]+@[^\s@<>,]+$/, expected: "an email address such as ops@example.com" } as const;

const section = <const Keys extends ShapeKeys>(description: string, keys: Keys): SectionShape<Keys> => ({
  form: "section",
  description,
  keys,
});

const WEBHOOK = section("sends each notification as JSON in an HTTP POST request", {
  url: {
    type: "string",
    required: true,
    description: `URL of the webhook; if the URL is secret, specify it as ${SECRET_SYNTAX}`,
  },
  format: {
    type: "string",
    oneOf: ["baton", "slack", "pagerduty", "alertmanager"],
    default: "baton",
    description: "format of the webhook's JSON payload",
  },
  signingKey: {
    type: "string",
    description:
      `key for signing each request according to the Standard Webhooks specification; specify it as ${SECRET_SYNTAX}`,
  },
  token: {
    type: "string",
    description:
      `bearer token for the webhook, or the integration key for the pagerduty format; specify it as ${SECRET_SYNTAX}`,
  },
  caFile: { type: "path", description: "PEM file with additional CA certificates to trust" },
});

const SMTP = section("sends each notification by email", {
  server: {
    type: "endpoint",
    required: true,
    description: "host and port of the SMTP server, such as mail.example.com:587",
  },
  from: { type: "string", required: true, pattern: ADDRESS, description: "email address of the sender" },
  to: {
    type: "strings",
    single: true,
    required: true,
    pattern: ADDRESS,
    description: "email addresses of the recipients",
  },
  tls: {
    type: "string",
    oneOf: ["starttls", "implicit", "none"],
    default: "starttls",
    description: "encryption of the SMTP connection. starttls: STARTTLS, usually on port 587; implicit: TLS from the " +
      "start, usually on port 465; none: no encryption",
  },
  user: { type: "string", description: "user name for SMTP authentication; default: no authentication" },
  password: { type: "string", description: `password for SMTP authentication; specify it as ${SECRET_SYNTAX}` },
  caFile: { type: "path", description: "PEM file with additional CA certificates to trust" },
});

const SNS = section("publishes each notification to an Amazon SNS topic", {
  topic: {
    type: "string",
    required: true,
    pattern: {
      test: /^arn:[a-z-]+:sns:[a-z0-9-]+:\d{12}:[\w-]{1,256}$/,
      expected: "the ARN of a standard topic, like arn:aws:sns:ap-northeast-1:123456789012:ops",
    },
    description: "ARN of the SNS topic",
  },
  attributes: {
    type: "boolean",
    default: false,
    description: "add message attributes that SNS filter policies can match; email and SMS subscribers then also " +
      "receive JSON instead of plain text",
  },
});

const RECEIVER = section("a receiver of notifications, with exactly one of the keys webhook, command, smtp and sns", {
  webhook: WEBHOOK,
  command: {
    type: "strings",
    command: true,
    description: "program and arguments to run for each notification; the program receives the notification as JSON " +
      "on standard input",
  },
  smtp: SMTP,
  sns: SNS,
  severity: {
    type: "string",
    oneOf: ["critical", "warning", "notice"],
    default: "warning",
    description: "minimum severity of the notifications sent to this receiver",
  },
  kinds: {
    type: "strings",
    single: true,
    description: "send only these kinds of problems and events to this receiver",
  },
  except: {
    type: "strings",
    single: true,
    description: "never send these kinds of problems and events to this receiver",
  },
  after: {
    type: "duration",
    min: 0,
    max: 3_600_000,
    default: "5s",
    description: "how long a problem must persist, or stay resolved, before a notification is sent",
  },
  timeout: {
    type: "duration",
    min: 1_000,
    max: 60_000,
    default: "10s",
    description: "timeout for one delivery attempt",
  },
  link: {
    type: "string",
    pattern: { test: /^https?:\/\/\S+$/, expected: "a URL like https://wiki.example.com/baton" },
    description: "URL to include in each notification; {server} is replaced by the name of the sending server",
  },
});

export const NOTIFY_SHAPE: TableShape = {
  form: "table",
  description: "receivers of notifications about problems and failovers, by name; default: none",
  of: RECEIVER,
};

/** Reads `notify`. */
export function readNotify(at: Cursor | undefined, context: FileContext): ReceiverConfig[] {
  return readTable(at, NOTIFY_SHAPE, context).flatMap(({ key: name, value, place }) => {
    const { values, written } = readSection(value, RECEIVER, context);
    const destinationKeys = ["webhook", "command", "smtp", "sns"].filter((key) => written.has(key));
    if (destinationKeys.length !== 1 && value.form === "map") {
      const has = destinationKeys.length === 0 ? "no destination" : destinationKeys.join(" and ");
      context.problems.add(
        place,
        `has ${has}; set exactly one of webhook, command, smtp and sns`,
        FAULT_CODES.fileSense,
      );
    }
    for (const key of ["kinds", "except"] as const) checkKinds(values[key], written.get(key), context);
    const [program, ...args] = values.command ?? [];
    const to: Destination | undefined = program !== undefined
      ? { kind: "command", command: [program, ...args] }
      : readWebhook(written.get("webhook"), context) ?? readSmtp(written.get("smtp"), context) ??
        readSns(written.get("sns"), context);
    if (to === undefined) return [];
    const { severity, kinds, except = [], after: afterMs, timeout: timeoutMs, link } = values;
    return [{ name, to, severity, except, afterMs, timeoutMs, ...defined({ kinds, link }) }];
  });
}

function checkKinds(kinds: string[] | undefined, at: Cursor | undefined, { problems }: FileContext): void {
  const known: string[] = [...EVENT_KINDS, ...PROBLEM_KINDS];
  for (const kind of kinds?.filter((kind) => !known.includes(kind)) ?? []) {
    const suggestion = nearest(kind, known);
    const advice = suggestion === undefined ? `the valid kinds are ${known.join(", ")}` : `did you mean ${suggestion}?`;
    problems.add(at!.place, `${kind} is not a kind of problem or event; ${advice}`);
  }
}

/** Reads a reference to a secret (`file:` or `aws:`). Reports any other value, without showing it. */
function readSecret(at: Cursor | undefined, context: FileContext): SecretSource | undefined {
  if (at?.form !== "scalar") return undefined;
  const text = String(at.scalar);
  const [prefix, kind] = SECRET_PREFIX.exec(text) ?? [];
  if (kind === "file") return { file: resolve(context.baseDir, text.slice(prefix!.length)) };
  if (kind === "aws") return { aws: text.slice(prefix!.length) };
  const why = "is a secret and must not appear in cluster.yaml, which is copied and displayed; specify its location " +
    `instead: ${SECRET_SYNTAX}`;
  context.problems.add(at.place, why, FAULT_CODES.fileSense);
}

function readWebhook(at: Cursor | undefined, context: FileContext): Destination | undefined {
  if (at === undefined) return undefined;
  const { values: { url: text, format, caFile }, written } = readSection(at, WEBHOOK, context);
  const [signingKey, token] = ["signingKey", "token"].map((key) => readSecret(written.get(key), context));
  if (format === "pagerduty" && !written.has("token")) {
    context.problems.add(at.missing("token"), `is missing: specify the PagerDuty integration key as ${SECRET_SYNTAX}`);
  }
  if (text === undefined) return undefined;
  const parsed = URL.parse(text);
  // A Slack webhook's URL is itself the secret.
  const isSecret = SECRET_PREFIX.test(text) || format === "slack" || (parsed !== null && parsed.password !== "");
  const url = isSecret ? readSecret(written.get("url"), context) : text;
  if (!isSecret && !/^https?:$/.test(parsed?.protocol ?? "")) {
    context.problems.add(
      written.get("url")!.place,
      `must be an https or http URL, or the location of a secret URL: ${SECRET_SYNTAX}`,
    );
  }
  return url === undefined ? undefined : { kind: "webhook", url, format, ...defined({ signingKey, token, caFile }) };
}

function readSmtp(at: Cursor | undefined, context: FileContext): Destination | undefined {
  if (at === undefined) return undefined;
  const { values: { server, from, to, tls, user, caFile }, written } = readSection(at, SMTP, context);
  const password = readSecret(written.get("password"), context);
  if (written.has("user") !== written.has("password")) {
    context.problems.add(
      at.missing(user === undefined ? "user" : "password"),
      "is missing: SMTP authentication requires both user and password",
    );
  } else if (password !== undefined && tls === "none") {
    const why = "would send the password in plain text; use starttls or implicit";
    context.problems.add(written.get("tls")!.place, why, FAULT_CODES.fileSense);
  }
  const login = user === undefined || password === undefined ? undefined : { user, password };
  return server && from && to ? { kind: "smtp", server, from, to, tls, ...defined({ login, caFile }) } : undefined;
}

function readSns(at: Cursor | undefined, context: FileContext): Destination | undefined {
  const { topic, attributes } = at ? readSection(at, SNS, context).values : {};
  return topic === undefined ? undefined : { kind: "sns", topic, ...attributes && { attributes } };
}
