/**
 * The endpoint without its socket: it finds the route, checks the caller's right and the request, and writes the
 * answer.
 *
 * @module
 */
import { type Context, Hono } from "hono";
import { Allowance } from "../base/token_bucket.ts";
import { plainValue } from "../base/plain_text.ts";
import { audited, authorOf } from "./audit.ts";
import { type Caller, may } from "./caller.ts";
import { consoleRoutes } from "./console/routes.ts";
import { Sessions } from "./console/sessions.ts";
import { Denials } from "./denials.ts";
import type { EventFeed } from "./event_feed.ts";
import { addPreviewRoutes } from "./preview_routes.ts";
import { readBody, readTexts } from "./read_fields.ts";
import { refusal, Refused } from "./refusal.ts";
import { type Answers, bodyOf, type Fields, type Reply, type Route, type ValuesOf } from "./route.ts";
import { allRoutes } from "./routes.ts";
import type { StatusSource } from "./source.ts";

/** The context of a request: hono calls what `fetch` got beside the request its bindings. */
type Asked = Context<{ Bindings: Caller }>;

/** The values that handlers get beside the request. */
type Own = { routes: readonly Route[]; agent: StatusSource; version: string; events: EventFeed; looks: Allowance };

/** How often all servers read their histories for callers that only may read: in a second, and at once. */
const LOOKS = { perSecond: 0.2, atOnce: 5 } as const;

/** Creates the endpoint. Each request comes with its caller. */
export async function createApp(
  agent: StatusSource,
  version: string,
  events: EventFeed,
  sessions = new Sessions(),
): Promise<Hono<{ Bindings: Caller }>> {
  const app = new Hono<{ Bindings: Caller }>();
  const own = {
    routes: await allRoutes(),
    agent,
    version,
    events,
    looks: new Allowance(LOOKS.perSecond, LOOKS.atOnce),
  };
  app.route("/", consoleRoutes({ ...own, sessions }));
  addPreviewRoutes(app, agent, version);
  const denials = new Denials(agent.journal);
  const allowed = new Map<string, string[]>();
  for (const route of own.routes) {
    const path = route.path.replaceAll(/\{(\w+)\}/g, ":$1");
    app.on(route.method, path, async ({ req, env: caller }) => {
      if (!may(caller, route.right)) {
        if (route.method === "POST") denials.recordDenial(operationOf(route), caller, performance.now());
        throw caller.denial();
      }
      return written(route, await handled(req, caller, route, own));
    });
    allowed.set(path, [...allowed.get(path) ?? [], ...route.method === "GET" ? ["GET", "HEAD"] : [route.method]]);
  }
  for (const [path, methods] of allowed) {
    app.all(path, ({ req: { path: asked, method } }) => {
      throw new Refused(405, `${asked} takes ${methods.join(" and ")}, not ${method}`, {
        headers: { Allow: methods.join(", ") },
      });
    });
  }
  app.notFound(({ req }) => refusal(new Refused(404, `there is no ${req.path}`)));
  app.onError((thrown) => refusal(thrown));
  return app;
}

async function handled(req: Asked["req"], caller: Caller, route: Route, own: Own) {
  const fields = bodyOf(route);
  const operation = operationOf(route);
  let body: ValuesOf<Fields> = {};
  try {
    if (fields) body = readBody(fields, await req.arrayBuffer());
  } catch (thrown) {
    return await audited(own.agent, { operation, by: authorOf(undefined), caller, fields: {} }, () => {
      throw thrown;
    });
  }
  const by = authorOf(body["by"]);
  const call = {
    ...own,
    caller,
    by,
    path: readTexts(route.in ?? {}, (name) => req.param(name)),
    query: readTexts(route.query ?? {}, (name) => req.query(name)),
    latestEvent: req.header("Last-Event-ID"),
    body,
  };
  if (!fields) return await route.handle(call);
  return await audited(own.agent, { operation, by, caller, fields: body }, () => route.handle(call));
}

function operationOf({ path }: Route): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

function written({ answers }: Route, { status, body }: Reply<Answers>): Response {
  const { type } = answers[status]!;
  // Some texts come from programs, plugins and other servers.
  const sent = type === "application/json" ? JSON.stringify(plainValue(body)) : body as string | ReadableStream;
  return new Response(sent, { status, headers: { "Content-Type": type, "Cache-Control": "no-store" } });
}
