import * as z from "zod/mini";
import type { ApplyRefused } from "./coordinator.ts";
import { defined } from "../../base/defined.ts";
import { Refused } from "../../http/refusal.ts";
import { json, reply, type Route, route } from "../../http/route.ts";
import { text } from "../../http/schemas/reason.ts";

const OUTCOME = z.object({
  generation: z.number().check(z.describe("the number of this file")),
  digest: text("its SHA-256"),
  reach: z.enum(["nothing", "live", "groups", "agent"]).check(
    z.describe("what has to start again: nothing; nothing, the agents take it up; groups; agents"),
  ),
  order: z.array(text("a server; the agents take up the file in this order")),
  late: z.array(z.object({ server: text("a server that fetches the file later"), why: text("the reason") })),
  warnings: z.array(text("a remark about the change")),
  stops: z.array(z.object({ group: text("a group that stops for it"), server: text("its carrier") })),
  raisesVersion: z.nullable(z.number().check(z.describe("the cluster version to which it raises the cluster"))),
  changed: z.boolean().check(z.describe("false if all servers had it already; see ifChangedSince")),
}).check(z.meta({ id: "ApplyOutcome", description: "The file is on all servers; the agents take it up now." }));

const apply = route({
  id: "applyFile",
  method: "POST",
  path: "/api/v1/operations/apply",
  right: "operate",
  summary: "give all servers a new cluster.yaml",
  description: "All servers accept the file, or none uses it.",
  body: {
    file: text("the text of the new cluster.yaml"),
    without: z.optional(
      z.array(text("a server")).check(z.describe("servers that are down; they fetch the file later")),
    ),
    gone: z.optional(z.array(text("a server")).check(z.describe("servers whose machines never return"))),
    dropIns: z.optional(
      z.record(z.string(), z.string()).check(
        z.describe("path below plugins -> text, of the drop-ins that the file names"),
      ),
    ),
    dryRun: z.optional(z.boolean().check(z.describe("true: only decide, and change nothing; default false"))),
    mayMove: z.optional(z.boolean().check(z.describe("true: groups may move, each of them once; default false"))),
    ifChangedSince: z.optional(
      z.int().check(z.describe(
        "the generation of this server before the file was read; a file that all servers have is then not applied " +
          "again, and the request is refused if there is a later generation",
      )),
    ),
  },
  answers: { 200: json("All servers have it.", z.object({ outcome: OUTCOME })) },
  async handle({ agent, by, body: { file, without = [], gone, dropIns, dryRun, ifChangedSince, mayMove = false } }) {
    try {
      const outcome = await agent.apply({
        text: file,
        without,
        mayMove,
        by,
        ...defined({ gone, dropIns, dryRun, ifChangedSince }),
      });
      return reply(200, { outcome });
    } catch (error) {
      if (!isRefused(error)) throw error;
      throw new Refused(409, error.message, { why: error.why });
    }
  },
});

function isRefused(error: unknown): error is ApplyRefused {
  return error instanceof Error && error.name === "ApplyRefused";
}

/** The routes of the feature. */
export const ROUTES: readonly Route[] = [apply];
