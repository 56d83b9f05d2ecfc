import * as z from "zod/mini";
import { defined } from "../../base/defined.ts";
import { hindranceText } from "./refusals.ts";
import { Refused } from "../../http/refusal.ts";
import { json, reply, type Route, route } from "../../http/route.ts";
import { ms, text } from "../../http/schemas/reason.ts";

/** The longest outage that somebody may name, in milliseconds. */
const MAX_OUTAGE_MS = 3_600_000;

const BEGUN = z.object({
  carrier: text("the server that loses the group"),
  to: text("the server that comes next"),
  isolationMs: z.nullable(ms("how long the carrier is isolated; null if it is not")),
  shortened: z.boolean().check(z.describe("true: `maxMs` ends the isolation before a failover is certainly over")),
}).check(z.meta({ id: "Drill", description: "The drill has begun; for a dry run, it could." }));

/** The longest time that a result may name, in milliseconds. */
const MAX_RESULT_MS = 86_400_000;

const GROUP = z.string().check(z.minLength(1), z.maxLength(256), z.describe("the name of the group"));

/** The effect of a drill on the carrier. */
const how = (about: string) => z.enum(["move", "agent", "isolation", "power"]).check(z.describe(about));

/** A time of a result. */
const time = (about: string) => z.number().check(z.minimum(0), z.maximum(MAX_RESULT_MS), z.describe(about));

const drill = route({
  id: "beginDrill",
  method: "POST",
  path: "/api/v1/operations/drill",
  right: "operate",
  summary: "rehearse a failover",
  description:
    "Clients are without the group for a while. It is refused unless the cluster is well. `baton drill` also " +
    "measures the outage.",
  body: {
    group: GROUP,
    how: z.optional(
      how(
        "what happens to the carrier: the group moves away (default); its agent is killed; it is isolated; the fence " +
          "stops it",
      ),
    ),
    maxMs: z.optional(
      z.int().check(
        z.minimum(1),
        z.maximum(MAX_OUTAGE_MS),
        z.describe(
          "an isolation ends when clients are without the group for so long, in milliseconds; default: after a failover",
        ),
      ),
    ),
    consentPower: z.optional(z.boolean().check(z.describe("true: the machine of the carrier may end; default false"))),
    dryRun: z.optional(z.boolean().check(z.describe("true: only say whether it would be refused; default false"))),
  },
  answers: { 200: json("The servers of the drill.", BEGUN) },
  async handle({ agent, by, body: { group, how = "move", maxMs, consentPower = false, dryRun = false } }) {
    const begun = await agent.drills.begin({ group, how, by, consentPower, dryRun, ...defined({ maxMs }) })
      .catch((thrown: Error) => {
        throw new Refused(409, thrown.message);
      });
    if (!("hindrance" in begun)) return reply(200, begun);
    const { hindrance } = begun;
    throw new Refused(409, hindranceText(hindrance), hindrance.kind === "request" ? { why: hindrance.why } : {});
  },
});

const drillEnded = route({
  id: "endDrill",
  method: "POST",
  path: "/api/v1/operations/drill-ended",
  right: "operate",
  summary: "record what a drill has shown",
  description: "The history keeps it, and `baton why` tells it. `baton drill` sends it by itself.",
  body: {
    group: GROUP,
    how: how("what happened to the carrier, as in the request that began the drill"),
    carrier: z.string().check(z.minLength(1), z.maxLength(256), z.describe("the server that lost the group")),
    probed: z.boolean().check(z.describe("true: a probe has measured the outage; false: it follows from the history")),
    outageMs: z.nullable(z.number().check(z.minimum(0), z.maximum(MAX_RESULT_MS))).check(
      z.describe("for how long clients were without the group, in milliseconds; null: not known"),
    ),
    promisedMs: time("the longest outage that `baton check` promises, in milliseconds"),
    limitMs: time("the longest outage with which the drill has passed, in milliseconds"),
  },
  answers: { 200: json("The history has it.", z.object({}).check(z.meta({ description: "Nothing." }))) },
  handle({ agent, by, body: { group, how, carrier, probed, outageMs, promisedMs, limitMs } }) {
    agent.drills.end({ group, by, how, carrier, probed, outageMs, promisedMs, limitMs });
    return reply(200, {});
  },
});

/** The routes of the feature. */
export const ROUTES: readonly Route[] = [drill, drillEnded];
