/**
 * The routes below `/console`: the web console's files, its login, and its own views of the cluster. For operations,
 * outage reports and events, the console uses the public API.
 *
 * @module
 */
import { Hono } from "hono";
import type { TokenBucket } from "../../base/token_bucket.ts";
import { plainValue } from "../../base/plain_text.ts";
import { type Caller, hasRight } from "../access.ts";
import type { HttpFeature } from "../feature.ts";
import { Refused } from "../refusal.ts";
import type { StatusSource } from "../source.ts";
import type { Sessions } from "./sessions.ts";

/**
 * The summary is cached for all clients for this long, or for this multiple of the time that it took to build,
 * whichever is longer.
 */
const CACHE_MIN_MS = 200;
const CACHE_BUILD_TIME_FACTOR = 20;

/**
 * The dependencies of the routes. `historyQueryLimit` limits how often read-only callers can make all servers read
 * their histories.
 */
export interface ConsoleParts {
  agent: StatusSource;
  version: string;
  sessions: Sessions;
  historyQueryLimit: TokenBucket;
  features: readonly HttpFeature[];
}

/** Returns the routes. They import their modules on first use, which saves memory if nobody opens the console. */
export function consoleRoutes(
  { agent, version, sessions, historyQueryLimit, features }: ConsoleParts,
): Hono<{ Bindings: Caller }> {
  const app = new Hono<{ Bindings: Caller }>();
  let cached = { text: "", untilMs: 0 };

  app.get("/console/summary", async ({ env: caller }) => {
    if (!hasRight(caller, "view")) throw caller.denial();
    const { summaryOf } = await import("../../status/summary.ts");
    const startedMs = performance.now();
    if (startedMs >= cached.untilMs) {
      const text = JSON.stringify(plainValue(summaryOf(agent.view(), version, agent.layout(), Date.now())));
      cached = {
        text,
        untilMs: startedMs + Math.max(CACHE_MIN_MS, CACHE_BUILD_TIME_FACTOR * (performance.now() - startedMs)),
      };
    }
    return json(cached.text, { "Baton-Token": caller.token });
  });

  for (const [name, answer] of features.flatMap(({ queries = {} }) => Object.entries(queries))) {
    app.get(`/console/${name}`, async ({ req, env: caller }) => {
      if (!hasRight(caller, "view")) throw caller.denial();
      return json(JSON.stringify(plainValue(await answer({ agent, caller, historyQueryLimit }, req.query()))));
    });
  }

  app.post("/console/login", ({ req: { raw: { headers } }, env: caller }) => {
    if (!headers.has("Authorization")) {
      throw new Refused(400, "logging in requires a token in the Authorization header");
    }
    if (!hasRight(caller, "view")) throw caller.denial();
    const { cookie, proof } = sessions.open(headers, caller.right);
    return json(JSON.stringify({ proof }), { "Set-Cookie": cookie });
  });

  app.post("/console/logout", ({ req }) => json("{}", { "Set-Cookie": sessions.close(req.raw.headers) }));

  app.get("/console/:name?", async (context) => {
    const { fileResponse } = await import("./files.ts");
    const name = context.req.param("name");
    const others = name === undefined ? agent.layout().servers.flatMap(({ console }) => console ?? []) : [];
    return fileResponse(name ?? "index.html", context.req.raw.headers, others) ?? context.notFound();
  });

  app.get("/", async (context, next) => {
    if (context.req.header("Accept")?.startsWith("text/html")) return context.redirect("/console");
    await next();
  });
  return app;
}

function json(text: string, headers: Record<string, string> = {}): Response {
  return new Response(text, {
    headers: { "Content-Type": "application/json", "Cache-Control": "no-store", ...headers },
  });
}
