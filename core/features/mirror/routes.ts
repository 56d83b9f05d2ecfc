import * as z from "zod/mini";
import { json, reply, type Route, route } from "../../http/route.ts";
import { text } from "../../http/schemas/reason.ts";

const flag = (description: string) => z.optional(z.boolean().check(z.describe(description)));

const recoverMirror = route({
  id: "recoverMirror",
  method: "POST",
  path: "/api/v1/operations/recover-mirror",
  right: "operate",
  summary: "do `baton mirror recover` on this server",
  description: "With `discard`, ask the server that loses first, and then the other one.",
  body: {
    group: text("the group with the mirror disk"),
    discard: z.optional(text("the server whose own writes are given up; default: nothing is given up")),
    snapshot: flag("false: take no snapshot of its EBS volume before that; default true"),
    dryRun: flag("true: only say what it would do; default false"),
  },
  answers: { 200: json("It is done.", z.object({ text: text("what it has done, or would do") })) },
  handle: async ({ agent, by, body: { group, discard, snapshot = true, dryRun = false } }) =>
    reply(200, { text: await agent.recoverMirror({ group, discard, snapshot, dryRun, by }) }),
});

/** The routes of the feature. */
export const ROUTES: readonly Route[] = [recoverMirror];
