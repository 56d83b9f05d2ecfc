import * as z from "zod/mini";
import { json, reply, type Route, route } from "../../http/route.ts";
import { text } from "../../http/fields.ts";

const flag = (description: string) => z.optional(z.boolean().check(z.describe(description)));

const recoverMirror = route({
  id: "recoverMirror",
  method: "POST",
  path: "/api/v1/operations/recover-mirror",
  right: "operate",
  summary: "run `baton mirror recover` on this server",
  description: "With `discard`, send this first to the server whose writes are discarded, then to the other server.",
  body: {
    group: text("the group with the mirror disk"),
    discard: z.optional(text("the server whose unreplicated writes are discarded; default: discard nothing")),
    snapshot: flag(
      "true (default): take an EBS snapshot of the mirror disk on the server named in `discard`, before that " +
        "server's unreplicated writes are discarded. false: take no snapshot",
    ),
    dryRun: flag("true: only describe what the recovery would do; default false"),
  },
  answers: { 200: json("The command has finished.", z.object({ text: text("what the recovery did, or would do") })) },
  handle: async ({ agent, by, body: { group, discard, snapshot = true, dryRun = false } }) =>
    reply(200, { text: await agent.recoverMirror({ group, discard, snapshot, dryRun, by }) }),
});

/** The routes of the feature. */
export const ROUTES: readonly Route[] = [recoverMirror];
