/**
 * `notify`: the receivers of notifications, and which ones each gets.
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

/** The beginning of the place of a secret. */
const SECRET_PLACE = /^(file|aws):(?=.)/;
const SECRET = "file:PATH, or aws:NAME in Secrets Manager";
const ADDRESS = { test: /^[^\s@<>,]+@[^\s@<>,]+$/, expected: "a mail address like ops@example.com" } as const;

const section = <const Keys extends ShapeKeys>(description: string, keys: Keys): SectionShape<Keys> => ({
  form: "section",
  description,
  keys,
});

const WEBHOOK = section("a POST request with JSON", {
  url: { type: "string", required: true, description: `the URL; if it is a secret: ${SECRET}` },
  format: {
    type: "string",
    oneOf: ["baton", "slack", "pagerduty", "alertmanager"],
    default: "baton",
    description: "the format of the body",
  },
  signingKey: { type: "string", description: `signs each request as Standard Webhooks says: ${SECRET}` },
  token: { type: "string", description: `a bearer token; for pagerduty the integration key: ${SECRET}` },
  caFile: { type: "path", description: "PEM file with further trusted CA certificates" },
});

const SMTP = section("a mail", {
  server: { type: "endpoint", required: true, description: "the mail server, like mail.example.com:587" },
  from: { type: "string", required: true, pattern: ADDRESS, description: "the address of the sender" },
  to: { type: "strings", single: true, required: true, pattern: ADDRESS, description: "the addresses to send it to" },
  tls: {
    type: "string",
    oneOf: ["starttls", "implicit", "none"],
    default: "starttls",
    description: "starttls: as on port 587; implicit: as on port 465; none: not encrypted",
  },
  user: { type: "string", description: "the name to log in with; default: no login" },
  password: { type: "string", description: `the password of the user: ${SECRET}` },
  caFile: { type: "path", description: "PEM file with further trusted CA certificates" },
});

const SNS = section("a message in Amazon SNS", {
  topic: {
    type: "string",
    required: true,
    pattern: {
      test: /^arn:[a-z-]+:sns:[a-z0-9-]+:\d{12}:[\w-]{1,256}$/,
      expected: "the ARN of a standard topic, like arn:aws:sns:ap-northeast-1:123456789012:ops",
    },
    description: "the ARN of the topic",
  },
  attributes: {
    type: "boolean",
    default: false,
    description: "send the JSON to every subscription, with attributes for filter policies",
  },
});

const RECEIVER = section("a receiver; it has one of webhook, command, smtp and sns", {
  webhook: WEBHOOK,
  command: {
    type: "strings",
    command: true,
    description: "a program with its arguments; it gets JSON on its standard input",
  },
  smtp: SMTP,
  sns: SNS,
  severity: {
    type: "string",
    oneOf: ["critical", "warning", "notice"],
    default: "warning",
    description: "the least severity that it gets",
  },
  kinds: { type: "strings", single: true, description: "it gets only these kinds of problems and events" },
  except: { type: "strings", single: true, description: "it never gets these kinds" },
  after: {
    type: "duration",
    min: 0,
    max: 3_600_000,
    default: "5s",
    description: "how long a problem has to last, or to be over, before it is reported",
  },
  timeout: { type: "duration", min: 1_000, max: 60_000, default: "10s", description: "time limit of one attempt" },
  link: {
    type: "string",
    pattern: { test: /^https?:\/\/\S+$/, expected: "a URL like https://wiki.example.com/baton" },
    description: "the link in each notification; {server} stands for the name of the sender",
  },
});

export const NOTIFY_SHAPE: TableShape = {
  form: "table",
  description: "the receivers of notifications about problems and failovers; default: none",
  of: RECEIVER,
};

/** Reads `notify`. */
export function readNotify(at: Cursor | undefined, context: FileContext): ReceiverConfig[] {
  return readTable(at, NOTIFY_SHAPE, context).flatMap(({ key: name, value, place }) => {
    const { values, written } = readSection(value, RECEIVER, context);
    const ways = ["webhook", "command", "smtp", "sns"].filter((way) => written.has(way));
    if (ways.length !== 1 && value.form === "map") {
      const has = ways.length === 0 ? "no destination" : ways.join(" and ");
      context.problems.add(place, `has ${has}; it needs one of webhook, command, smtp and sns`, FAULT_CODES.fileSense);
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
    const meant = nearest(kind, known);
    const right = meant === undefined ? `the kinds are ${known.join(", ")}` : `did you mean ${meant}?`;
    problems.add(at!.place, `${kind} is not a kind of problem or event; ${right}`);
  }
}

/** Reads the place of a secret. Reports any other value, without showing it. */
function readSecret(at: Cursor | undefined, context: FileContext): SecretSource | undefined {
  if (at?.form !== "scalar") return undefined;
  const text = String(at.scalar);
  const [prefix, kind] = SECRET_PLACE.exec(text) ?? [];
  if (kind === "file") return { file: resolve(context.baseDir, text.slice(prefix!.length)) };
  if (kind === "aws") return { aws: text.slice(prefix!.length) };
  const why = `is a secret, and this file is copied and shown; write where it is: ${SECRET}`;
  context.problems.add(at.place, why, FAULT_CODES.fileSense);
}

function readWebhook(at: Cursor | undefined, context: FileContext): Destination | undefined {
  if (at === undefined) return undefined;
  const { values: { url: text, format, caFile }, written } = readSection(at, WEBHOOK, context);
  const [signingKey, token] = ["signingKey", "token"].map((key) => readSecret(written.get(key), context));
  if (format === "pagerduty" && !written.has("token")) {
    context.problems.add(at.missing("token"), `is missing: the integration key of PagerDuty: ${SECRET}`);
  }
  if (text === undefined) return undefined;
  const parsed = URL.parse(text);
  // Slack has no other secret than its URL.
  const isSecret = SECRET_PLACE.test(text) || format === "slack" || (parsed !== null && parsed.password !== "");
  const url = isSecret ? readSecret(written.get("url"), context) : text;
  if (!isSecret && !/^https?:$/.test(parsed?.protocol ?? "")) {
    context.problems.add(written.get("url")!.place, `must be a URL with https or http, or ${SECRET}`);
  }
  return url === undefined ? undefined : { kind: "webhook", url, format, ...defined({ signingKey, token, caFile }) };
}

function readSmtp(at: Cursor | undefined, context: FileContext): Destination | undefined {
  if (at === undefined) return undefined;
  const { values: { server, from, to, tls, user, caFile }, written } = readSection(at, SMTP, context);
  const password = readSecret(written.get("password"), context);
  if (written.has("user") !== written.has("password")) {
    context.problems.add(at.missing(user === undefined ? "user" : "password"), "is missing: a login needs both");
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
