import * as z from "zod/mini";
import { json, reply, type Route, route } from "../../http/route.ts";

const preflight = route({
  id: "runPreflight",
  method: "POST",
  path: "/api/v1/operations/preflight",
  // It calls AWS and runs programs.
  right: "operate",
  summary: "check whether this server, or all, could carry their groups",
  description: "Nothing is changed. The latest result is in the status too.",
  body: { all: z.optional(z.boolean().check(z.describe("true: all servers; default false"))) },
  answers: { 200: json("The findings.", async () => (await import("../../http/schemas/preflight.ts")).PREFLIGHT) },
  handle: async ({ agent, body: { all = false } }) => reply(200, await agent.preflight(all)),
});

/** The routes of the feature. */
export const ROUTES: readonly Route[] = [preflight];
