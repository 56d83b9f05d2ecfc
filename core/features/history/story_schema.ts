import * as z from "zod/mini";
import { facts, FAILURE, ms, PROBLEM, REASON, text } from "../../http/schemas/reason.ts";

const at = (description: string) => ms(`${description}, since 1970 by the clock of \`reference\``);
const epoch = z.number().check(z.describe("the number of the claim by which it had the group"));
const carriage = (description: string) =>
  z.nullable(z.object({ server: text("the server"), epoch })).check(z.describe(description));

const PHASE = z.object({
  kind: z.enum(["stop", "emergency-stop", "detection", "fence", "agent-start", "votes", "start", "waiting"]),
  cause: z.optional(text(
    "more exact than `kind`: restart, check, administrator, pause, repair, script, unrecovered or no-server; " +
      "later versions may add some",
  )),
  fromMs: at("its begin"),
  toMs: at("its end"),
  server: text("the server that did it"),
  resource: z.optional(text("the resource that was started or stopped")),
  failure: z.optional(FAILURE),
  reason: z.optional(facts("the line of the journal that ended it")),
  text: text("a whole sentence"),
}).check(z.meta({ id: "Phase", description: "A part of an outage, and what it was needed for." }));

/** An outage of a group, from its cause to its end. */
const STORY = z.object({
  title: text("what happened, in one sentence or two"),
  beginning: z.array(text("how it began, in sentences")),
  group: text("the group"),
  from: carriage("the server that carried it before; null: none"),
  to: carriage("the server that carries it since; null: none yet"),
  drill: z.nullable(z.object({
    by: text("who asked for it"),
    how: text("move, agent, isolation or power"),
    result: z.nullable(REASON).check(z.describe("what was measured; null: nothing")),
  })),
  began: z.nullable(z.object({
    ms: at("the time"),
    how: text("what it is known by: failed, stopped, switch, agent-ended, ended or silent"),
    laterMs: z.nullable(ms("how much later it may have been, unless `from` ran on unheard; null: not known")),
    cutOffMs: ms("how much longer clients were without it that could not reach `from` either"),
  })),
  without: z.array(text("a resource that could not be started")),
  resumed: z.optional(z.boolean().check(z.describe("true: it was only paused, and its processes went on"))),
  servedMs: z.nullable(at("when clients were served again")),
  onlineMs: z.nullable(at("when Baton had confirmed that")),
  outageMs: z.nullable(ms("how long clients were without the group at most; null: not known, or not over")),
  phases: z.array(PHASE),
  because: z.array(REASON),
}).check(z.meta({ id: "Story", description: "A change of a group: the lengths of its phases add up to the outage." }));

/** The answer of `GET /api/v1/why`. */
export const WHY = z.object({
  reference: text("the server that answers, whose clock the times are given in"),
  story: z.nullable(STORY).check(z.describe("null: the history has none")),
  now: z.array(z.object({
    group: text("a group"),
    server: text("the server on which it is online now"),
    epoch,
    sinceMs: at("since when"),
  })),
  earlier: z.array(z.object({
    group: text("a group"),
    ms: z.nullable(at("when it began")),
    outageMs: z.nullable(ms("how long clients were without the group at most; null: not known, or not over")),
    title: text("what happened, in one sentence or two"),
  })).check(z.describe("the changes before the story, the latest first; at most five")),
  clocks: z.array(z.object({
    server: text("another server"),
    aheadMs: ms("how far its clock is ahead"),
    measured: z.boolean().check(z.describe("false: nobody has compared them")),
  })),
  powerActions: z.optional(z.array(REASON)).check(
    z.describe("the latest shutdowns and reboots by Baton, the latest first; at most three"),
  ),
  missing: z.array(z.object({ server: text("a server whose records are missing"), why: text("the reason") })),
  present: z.nullable(z.object({
    certain: z.boolean().check(z.describe("true: the group is certainly online nowhere")),
    problems: z.array(PROBLEM),
  })).check(z.describe("what keeps the group down now; null: the story has an end")),
}).check(z.meta({ id: "Why", description: "What happened to a group, why, and how long it took." }));
