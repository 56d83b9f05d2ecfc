/**
 * The agent's HTTP API without its sockets: a Hono app that finds the route, checks the caller's right, validates the
 * request, and writes the response.
 *
 * @module
 */
import { type Context, Hono } from "hono";
import * as z from "zod/mini";
import { plainValue } from "../base/plain_text.ts";
import { TokenBucket } from "../base/token_bucket.ts";
import { type Caller, hasRight } from "./access.ts";
import { audited, authorOf } from "./audit.ts";
import { consoleRoutes } from "./console/routes.ts";
import { Sessions } from "./console/sessions.ts";
import type { EventFeed } from "./event_feed.ts";
import type { HttpFeature } from "./feature.ts";
import { addPreviewRoutes } from "./preview_routes.ts";
import { refusal, Refused } from "./refusal.ts";
import { bodyOf, type Fields, type Reply, type ResponseSpecs, type Route, type ValuesOf } from "./route.ts";
import { allRoutes } from "./routes.ts";
import type { StatusSource } from "./source.ts";

/** The context of a request. The caller is the second argument of `fetch`, which Hono calls the bindings. */
type RequestContext = Context<{ Bindings: Caller }>;

/** The values that handlers receive besides the request. */
type HandlerDependencies = {
  routes: readonly Route[];
  agent: StatusSource;
  version: string;
  events: EventFeed;
  historyQueryLimit: TokenBucket;
};

/**
 * The rate limit and burst size for history queries by read-only callers. Each query makes all servers read their
 * histories.
 */
const HISTORY_QUERY_RATE = { perSecond: 0.2, atOnce: 5 } as const;

const MAIN_ROUTES = "try / (the status as text), /api/v1/summary, /api/v1/status, /health, /groups/GROUP/active, " +
  "/metrics, /console, or /api for all routes";

/** Creates the app. Each request must be passed to it together with its {@linkcode Caller}. */
export async function createApp(
  agent: StatusSource,
  version: string,
  events: EventFeed,
  features: readonly HttpFeature[],
  sessions = new Sessions(),
): Promise<Hono<{ Bindings: Caller }>> {
  const app = new Hono<{ Bindings: Caller }>();
  const dependencies: HandlerDependencies = {
    routes: await allRoutes(features),
    agent,
    version,
    events,
    historyQueryLimit: new TokenBucket(HISTORY_QUERY_RATE.perSecond, HISTORY_QUERY_RATE.atOnce),
  };
  app.route("/", consoleRoutes({ ...dependencies, sessions, features }));
  addPreviewRoutes(app, agent, version);
  const denials = new Denials(agent.journal);
  const allowed = new Map<string, string[]>();
  for (const route of dependencies.routes) {
    const path = route.path.replaceAll(/\{(\w+)\}/g, ":$1");
    app.on(route.method, path, async ({ req, env: caller }) => {
      if (!hasRight(caller, route.right)) {
        if (route.method === "POST") denials.recordDenial(operationOf(route), caller, performance.now());
        throw caller.denial();
      }
      return toResponse(route, await handleRequest(req, caller, route, dependencies));
    });
    allowed.set(path, [...allowed.get(path) ?? [], ...route.method === "GET" ? ["GET", "HEAD"] : [route.method]]);
  }
  for (const [path, methods] of allowed) {
    app.all(path, ({ req: { path: requestedPath, method } }) => {
      throw new Refused(405, `${requestedPath} accepts only ${methods.join(" and ")}, not ${method}`, {
        headers: { Allow: methods.join(", ") },
      });
    });
  }
  app.notFound(({ req }) => refusal(new Refused(404, `unknown path ${req.path}; ${MAIN_ROUTES}`)));
  app.onError((thrown) => refusal(thrown));
  return app;
}

async function handleRequest(
  req: RequestContext["req"],
  caller: Caller,
  route: Route,
  dependencies: HandlerDependencies,
) {
  const fields = bodyOf(route);
  const operation = operationOf(route);
  let body: ValuesOf<Fields> = {};
  try {
    if (fields) body = readBody(fields, await req.arrayBuffer());
  } catch (thrown) {
    return await audited(dependencies.agent, { operation, by: authorOf(undefined), caller, fields: {} }, () => {
      throw thrown;
    });
  }
  const by = authorOf(body["by"]);
  const call = {
    ...dependencies,
    caller,
    by,
    path: readParameters(route.in ?? {}, (name) => req.param(name)),
    query: readParameters(route.query ?? {}, (name) => req.query(name)),
    latestEvent: req.header("Last-Event-ID"),
    body,
  };
  if (!fields) return await route.handle(call);
  return await audited(dependencies.agent, { operation, by, caller, fields: body }, () => route.handle(call));
}

function operationOf({ path }: Route): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

function toResponse({ answers }: Route, { status, body }: Reply<ResponseSpecs>): Response {
  const { type } = answers[status]!;
  // Strip control characters, because some texts come from programs, plugins and other servers.
  const sent = type === "application/json" ? JSON.stringify(plainValue(body)) : body as string | ReadableStream;
  return new Response(sent, { status, headers: { "Content-Type": type, "Cache-Control": "no-store" } });
}

// Records in the journal the operations that were denied because of their token. Unauthenticated clients can send any
// number of them, so the entries are rate-limited, and the next entry says how many were skipped.

/** The number of journal entries for denied operations in a burst, and per hour. */
export const MAX_DENIALS = 20;

/** The rate-limited log of denied operations. */
export class Denials {
  readonly #allowance = new TokenBucket(MAX_DENIALS / 3_600, MAX_DENIALS);
  #unrecorded = 0;

  constructor(private readonly journal: Pick<StatusSource["journal"], "record">) {}

  /** Records that the caller was denied `operation`. `nowMs` must be monotonic. */
  recordDenial(operation: string, { from, token }: Pick<Caller, "from" | "token">, nowMs: number): void {
    if (!this.#allowance.take(nowMs)) {
      this.#unrecorded += 1;
      return;
    }
    const unrecorded = this.#unrecorded;
    this.#unrecorded = 0;
    const facts = { kind: "operation-denied", operation, from, token, unrecorded } as const;
    this.journal.record([{ code: "access", level: "warning", ...facts }]);
  }
}

// Validates a request against the declaration of its route.

/** Parses the path or query parameters, whose text `given` returns. Throws a {@linkcode Refused}. */
function readParameters<Some extends Fields>(
  fields: Some,
  given: (name: string) => string | undefined,
): ValuesOf<Some> {
  return read(fields, Object.fromEntries(Object.keys(fields).map((name) => [name, given(name)])));
}

/** Parses the fields of a JSON body. A missing body counts as an empty object. Throws a {@linkcode Refused}. */
function readBody<Some extends Fields>(fields: Some, bytes: ArrayBuffer): ValuesOf<Some> {
  let body: unknown;
  try {
    body = bytes.byteLength === 0 ? {} : JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  } catch {
    throw new Refused(400, "the request body is not valid UTF-8 JSON");
  }
  if (typeof body !== "object" || body === null || Array.isArray(body)) {
    throw new Refused(400, "the request body is not a JSON object");
  }
  const names = Object.keys(fields);
  const unknown = Object.keys(body).find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw new Refused(
      400,
      `the request body has an unknown field ${JSON.stringify(unknown)}; the allowed fields are ${names.join(", ")}`,
    );
  }
  return read(fields, body);
}

function read<Some extends Fields>(fields: Some, given: object): ValuesOf<Some> {
  const values = Object.entries(fields).map(([name, schema]) => {
    const value = Object.hasOwn(given, name) ? given[name as keyof typeof given] : undefined;
    const result = z.safeParse(schema, value);
    if (result.success) return [name, result.data];
    const fault = value === undefined ? "missing" : limitBrokenBy(result.error.issues[0]) ?? "invalid";
    throw new Refused(400, `the request parameter ${name} is ${fault}: ${descriptionOf(schema)}`);
  });
  return Object.fromEntries(values) as ValuesOf<Some>;
}

/** Returns "too long (at most 200 characters)" and the like; undefined if the issue is not about a limit. */
function limitBrokenBy(issue: z.core.$ZodIssue | undefined): string | undefined {
  if (issue?.code !== "too_big" && issue?.code !== "too_small") return undefined;
  const unit = { string: " characters", array: " items" }[issue.origin as string] ?? "";
  return issue.code === "too_big"
    ? `too ${unit ? "long" : "large"} (${issue.inclusive === false ? "less than" : "at most"} ${issue.maximum}${unit})`
    : `too ${unit ? "short" : "small"} (${
      issue.inclusive === false ? "more than" : "at least"
    } ${issue.minimum}${unit})`;
}

/** Returns the description of a value, which may be on the inner schema of an optional or transformed one. */
function descriptionOf(schema: z.core.$ZodType): string {
  const { innerType, in: before } = schema._zod.def as { innerType?: z.core.$ZodType; in?: z.core.$ZodType };
  const inner = innerType ?? before;
  return z.globalRegistry.get(schema)?.description ?? (inner === undefined ? "" : descriptionOf(inner));
}
