/**
 * The HTTP route that applies a new configuration to all servers.
 *
 * @module
 */
import * as z from "zod/mini";
import type { ApplyRefused } from "./coordinator.ts";
import { defined } from "../../base/defined.ts";
import { Refused } from "../../http/refusal.ts";
import { json, reply, type Route, route } from "../../http/route.ts";
import { text } from "../../http/fields.ts";

const OUTCOME = z.object({
  generation: z.number().check(z.describe("the generation number of this configuration")),
  digest: text("the SHA-256 digest of the configuration"),
  reach: z.enum(["nothing", "live", "groups", "agent"]).check(
    z.describe(
      "what the change restarts. `nothing`: it has no effect; `live`: it applies without a restart; " +
        "`groups`: the changed groups restart; `agent`: the agents restart",
    ),
  ),
  order: z.array(text("a server name; the servers are listed in the order in which they apply the configuration")),
  late: z.array(
    z.object({
      server: text("a server that will fetch the configuration later"),
      why: text("why the server did not confirm the commit"),
    }),
  ),
  warnings: z.array(text("a warning about the change")),
  stops: z.array(
    z.object({ group: text("a group that stops for this change"), server: text("the group's active server") }),
  ),
  cannotStart: z.optional(z.array(text("a new group that can't start until the skipped servers return"))),
  raisesVersion: z.nullable(
    z.number().check(z.describe("the new cluster (protocol) version, if this change raises it")),
  ),
  changed: z.boolean().check(
    z.describe(
      "true if the configuration was applied; false if it was skipped because all servers already had " +
        "it. Baton skips an identical configuration only if the request includes the optional field " +
        "`ifChangedSince`",
    ),
  ),
}).check(
  z.meta({ id: "ApplyOutcome", description: "The configuration is committed, and the agents are applying it." }),
);

const apply = route({
  id: "applyFile",
  method: "POST",
  path: "/api/v1/operations/apply",
  right: "operate",
  summary: "apply a new cluster.yaml to all servers",
  description: "Either all servers accept the new configuration, or none uses it.",
  body: {
    file: text("the text of the new cluster.yaml"),
    without: z.optional(
      z.array(text("a server")).check(
        z.describe("servers that are down; they fetch the configuration when they return"),
      ),
    ),
    gone: z.optional(z.array(text("a server")).check(z.describe("servers that are down and will never return"))),
    dropIns: z.optional(
      z.record(z.string(), z.string()).check(
        z.describe("the drop-in plugins that the configuration uses: path under plugins/ -> file content"),
      ),
    ),
    dryRun: z.optional(z.boolean().check(z.describe("true: only check whether the change is allowed; default false"))),
    mayMove: z.optional(
      z.boolean().check(
        z.describe(
          "true: Baton may move running groups to another server in order to apply the configuration. No group " +
            "is moved more than once. Default: false",
        ),
      ),
    ),
    force: z.optional(
      z.boolean().check(
        z.describe("true: apply the configuration even if a changed check or resource fails its test; default false"),
      ),
    ),
    ifChangedSince: z.optional(
      z.int().check(z.describe(
        "the configuration generation on which your edit is based. If the cluster is at a different generation, the " +
          "request is refused. Otherwise, the configuration is applied, unless all servers already have it",
      )),
    ),
  },
  answers: { 200: json("All servers have the configuration.", z.object({ outcome: OUTCOME })) },
  async handle(
    { agent, by, body: { file, without = [], gone, dropIns, dryRun, force, ifChangedSince, mayMove = false } },
  ) {
    try {
      const outcome = await agent.apply({
        text: file,
        without,
        mayMove,
        by,
        ...defined({ gone, dropIns, dryRun, force, ifChangedSince }),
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
