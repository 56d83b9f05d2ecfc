import * as z from "zod/mini";
import type { PreflightState } from "../../agent/reports.ts";
import { json, reply, type Route, route } from "../../http/route.ts";
import { shape } from "../../http/shapes.ts";

const preflight = route({
  id: "runPreflight",
  method: "POST",
  path: "/api/v1/operations/preflight",
  // Requires more than read access, because a preflight calls AWS and runs programs.
  right: "operate",
  summary: "check whether this server, or all servers, could run their groups",
  description: "The checks change nothing. The latest result is also included in the status.",
  body: {
    all: z.optional(z.boolean().check(z.describe("true to check all servers; default false (this server only)"))),
  },
  answers: {
    200: json("The findings of the preflight checks.", shape<PreflightState>("Preflight")),
  },
  handle: async ({ agent, body: { all = false } }) => reply(200, await agent.preflight(all)),
});

/** The routes of the feature. */
export const ROUTES: readonly Route[] = [preflight];
