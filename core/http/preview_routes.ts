/**
 * Serves the HTTP routes of the preview (the release before 0.1.0), using the tables in `core/compat`. An operation is
 * forwarded to the current route with the same caller, so that authorization, validation and journaling stay in one
 * place.
 *
 * @module
 */
import type { Hono } from "hono";
import { plainValue } from "../base/plain_text.ts";
import { OPERATIONS } from "../compat/routes.ts";
import { previewHealth, previewStatus } from "../status/compat/status.ts";
import { problemsOf, verdictOf } from "../problems/problems.ts";
import { type Caller, hasRight } from "./access.ts";
import { Refused } from "./refusal.ts";
import type { StatusSource } from "./source.ts";

/**
 * Adds the routes. They must come before the current routes, because the one for `/healthz` replaces a current
 * response.
 */
export function addPreviewRoutes(app: Hono<{ Bindings: Caller }>, agent: StatusSource, version: string): void {
  app.get("/status", ({ env: caller }) => {
    if (!hasRight(caller, "view")) throw caller.denial();
    const status = agent.view();
    return json({ verdict: verdictOf(problemsOf(status)), ...previewStatus({ version, ...status }) });
  });
  app.get("/healthz", async (context, next) => {
    await next();
    const { req, res: { status }, env: caller } = context;
    if (!/\bapplication\/json\b/i.test(req.header("Accept") ?? "") || (status !== 200 && status !== 503)) return;
    const healthy = status === 200;
    // Otherwise Hono keeps the headers of the response that is replaced.
    context.res = undefined;
    context.res = json(hasRight(caller, "view") ? previewHealth(agent.view(), healthy) : { healthy }, status);
  });
  for (const [path, { operation, fields, answer }] of Object.entries(OPERATIONS)) {
    app.post(path, async ({ req, env: caller }) => {
      const query = req.query();
      const text = async () => textOf(await req.arrayBuffer());
      // The current route rejects a caller without the right, and records that in the journal.
      const body = hasRight(caller, "operate")
        ? { ...await fields({ name: req.param("name"), query, server: agent.view().server, text }), by: query["by"] }
        : {};
      const url = new URL(`/api/v1/operations/${operation}`, req.url);
      const response = await app.fetch(new Request(url, { method: "POST", body: JSON.stringify(body) }), caller);
      return response.ok && answer ? json(answer(await response.json() as never)) : response;
    });
  }
}

function textOf(bytes: ArrayBuffer): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    // The preview used this status code.
    throw new Refused(413, "the uploaded configuration is not UTF-8 text");
  }
}

function json(body: unknown, status = 200): Response {
  return Response.json(plainValue(body), { status, headers: { "Cache-Control": "no-store" } });
}
