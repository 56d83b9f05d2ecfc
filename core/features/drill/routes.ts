/**
 * The HTTP routes that start a drill (a rehearsed failover) and record its result.
 *
 * @module
 */
import * as z from "zod/mini";
import { defined } from "../../base/defined.ts";
import { drillRefusalText } from "./refusals.ts";
import { Refused } from "../../http/refusal.ts";
import { json, reply, type Route, route } from "../../http/route.ts";
import { ms, text } from "../../http/fields.ts";

/** The largest `maxMs` that a request may specify. */
const MAX_OUTAGE_MS = 3_600_000;

const BEGUN = z.object({
  carrier: text("the server on which the group is running when the drill begins"),
  to: text("the standby that is expected to take over"),
  isolationMs: z.nullable(ms("how long the active server is isolated; null if it is not")),
  shortened: z.boolean().check(
    z.describe(
      "An isolation drill disconnects the active server to force a failover. True if the request's time limit " +
        "(`maxMs`) shortens the disconnection, so the server might reconnect before the failover is complete.",
    ),
  ),
}).check(z.meta({ id: "Drill", description: "The drill has started or, in a dry run, could start." }));

/** The largest duration that a result may contain. */
const MAX_RESULT_MS = 86_400_000;

const GROUP = z.string().check(z.minLength(1), z.maxLength(256), z.describe("the name of the group"));

/** The schema of the type of drill. */
const how = (about: string) => z.enum(["move", "agent", "isolation", "power"]).check(z.describe(about));

/** The schema of a duration in a result. */
const time = (about: string) => z.number().check(z.minimum(0), z.maximum(MAX_RESULT_MS), z.describe(about));

const drill = route({
  id: "beginDrill",
  method: "POST",
  path: "/api/v1/operations/drill",
  right: "operate",
  summary: "rehearse a failover",
  description:
    "A drill causes real downtime, and is refused unless the cluster is healthy. Use `baton drill` to also " +
    "measure the outage.",
  body: {
    group: GROUP,
    how: z.optional(
      how(
        "the type of drill. `move` (default) performs a switchover. `agent` kills the active server's agent. " +
          "`isolation` blocks the cluster traffic between the active server and the other servers. `power` powers " +
          "off the active server by fencing",
      ),
    ),
    maxMs: z.optional(
      z.int().check(
        z.minimum(1),
        z.maximum(MAX_OUTAGE_MS),
        z.describe(
          "in an isolation drill, reconnect the active server once the outage has lasted this many milliseconds; " +
            "default: reconnect it after the failover",
        ),
      ),
    ),
    consentPower: z.optional(
      z.boolean().check(z.describe("true: allow the active server to be powered off or reset; default false")),
    ),
    dryRun: z.optional(
      z.boolean().check(z.describe("true: only check whether the drill would be refused; default false")),
    ),
  },
  answers: { 200: json("The servers involved in the drill.", BEGUN) },
  async handle({ agent, by, body: { group, how = "move", maxMs, consentPower = false, dryRun = false } }) {
    const begun = await agent.drills.begin({ group, how, by, consentPower, dryRun, ...defined({ maxMs }) })
      .catch((thrown: Error) => {
        throw new Refused(409, thrown.message);
      });
    if (!("hindrance" in begun)) return reply(200, begun);
    const { hindrance } = begun;
    throw new Refused(409, drillRefusalText(hindrance), hindrance.kind === "request" ? { why: hindrance.why } : {});
  },
});

const drillEnded = route({
  id: "endDrill",
  method: "POST",
  path: "/api/v1/operations/drill-ended",
  right: "operate",
  summary: "record the result of a drill",
  description: "Stores the result in the history, where `baton why` shows it. `baton drill` calls this automatically.",
  body: {
    group: GROUP,
    how: how(
      "what the drill did to the active server. move: a switchover; agent: killed its agent; isolation: cut its " +
        "agent off from the cluster; power: powered it off",
    ),
    carrier: z.string().check(
      z.minLength(1),
      z.maxLength(256),
      z.describe("the server that was active before the drill"),
    ),
    probed: z.boolean().check(
      z.describe(
        "the source of `outageMs`. true: measured by probing the service during the drill; false: " +
          "calculated from the cluster's event history",
      ),
    ),
    outageMs: z.nullable(z.number().check(z.minimum(0), z.maximum(MAX_RESULT_MS))).check(
      z.describe("the length of the outage, in milliseconds; null if unknown"),
    ),
    promisedMs: time("the worst-case outage that `baton check --verbose` prints, in milliseconds"),
    limitMs: time("the maximum allowed outage, in milliseconds; the drill fails if the outage is longer"),
  },
  answers: { 200: json("The result was recorded.", z.object({}).check(z.meta({ description: "An empty object." }))) },
  handle({ agent, by, body: { group, how, carrier: activeServer, probed, outageMs, promisedMs, limitMs } }) {
    agent.drills.end({ group, by, how, carrier: activeServer, probed, outageMs, promisedMs, limitMs });
    return reply(200, {});
  },
});

/** The routes of the feature. */
export const ROUTES: readonly Route[] = [drill, drillEnded];
