import * as z from "zod/mini";
import { facts, FAILURE, ms, PROBLEM, REASON, text } from "../../http/schemas/reason.ts";

const at = (description: string) => ms(`${description}, since 1970 by the clock of \`reference\``);
const epoch = z.number().check(z.describe("the epoch under which the server acquired the group"));
const carriage = (description: string) =>
  z.nullable(z.object({ server: text("the server"), epoch })).check(z.describe(description));

const PHASE = z.object({
  kind: z.enum(["stop", "emergency-stop", "detection", "fence", "agent-start", "votes", "start", "waiting"]),
  cause: z.optional(text(
    "more specific than `kind`: restart, check, administrator, pause, repair, script, unrecovered or no-server; " +
      "later releases may add values",
  )),
  fromMs: at("the start of the phase"),
  toMs: at("the end of the phase"),
  server: text("the server that acted in this phase"),
  resource: z.optional(text("the resource that was started or stopped")),
  failure: z.optional(FAILURE),
  reason: z.optional(facts("the journal entry that ended the phase")),
  text: text("the phase, described in a sentence"),
}).check(z.meta({ id: "Phase", description: "One phase of an outage, and what the time was spent on." }));

/** An outage of a group, from its cause to its end. */
const STORY = z.object({
  title: text("what happened, in one or two sentences"),
  beginning: z.array(text("a sentence about how the outage began")),
  group: text("the group"),
  from: carriage("the active server before the outage; null if there was none"),
  to: carriage("the active server after the outage; null if there is none yet"),
  drill: z.nullable(z.object({
    by: text("who started the drill"),
    how: text("move, agent, isolation or power"),
    result: z.nullable(REASON).check(z.describe("the drill's result; null if none was recorded")),
  })),
  began: z.nullable(z.object({
    ms: at("when the outage began"),
    how: text("the evidence for the start of the outage: failed, stopped, switch, agent-ended, ended or silent"),
    laterMs: z.nullable(
      ms("how much later the outage may have begun, unless `from` kept serving while unreachable; null if unknown"),
    ),
    cutOffMs: ms("the additional outage for clients that were also cut off from the server in `from`"),
  })),
  without: z.array(text("a resource that could not be started")),
  resumed: z.optional(z.boolean().check(z.describe("true: the group was only paused, and its processes resumed"))),
  servedMs: z.nullable(at("when clients were served again")),
  onlineMs: z.nullable(at("when Baton confirmed that the group was online")),
  outageMs: z.nullable(ms("the maximum length of the outage; null if unknown or still ongoing")),
  phases: z.array(PHASE),
  because: z.array(REASON),
}).check(z.meta({ id: "Story", description: "A start, move or outage of a group. Its phases add up to the outage." }));

/** The answer of `GET /api/v1/why`. */
export const WHY = z.object({
  reference: text("the responding server; all times are by its clock"),
  story: z.nullable(STORY).check(z.describe("null if the history has no matching start, move or outage")),
  now: z.array(z.object({
    group: text("a group"),
    server: text("the server on which the group is online now"),
    epoch,
    sinceMs: at("when the group came online there"),
  })),
  earlier: z.array(z.object({
    group: text("a group"),
    ms: z.nullable(at("when the change began")),
    outageMs: z.nullable(ms("the maximum length of the outage; null if unknown or still ongoing")),
    title: text("what happened, in one or two sentences"),
  })).check(z.describe("up to five earlier moves or outages, latest first")),
  clocks: z.array(z.object({
    server: text("another server"),
    aheadMs: ms("how far that server's clock is ahead"),
    measured: z.boolean().check(z.describe("false: the clock offset has not been measured")),
  })),
  powerActions: z.optional(z.array(REASON)).check(
    z.describe("up to three recent shutdowns and reboots by Baton, latest first"),
  ),
  missing: z.array(
    z.object({ server: text("a server whose records are missing"), why: text("why the records are missing") }),
  ),
  present: z.nullable(z.object({
    certain: z.boolean().check(z.describe("true: the group is known to be offline on all servers")),
    problems: z.array(PROBLEM),
  })).check(z.describe("what keeps the group down now; null if the outage is over")),
}).check(z.meta({ id: "Why", description: "What happened to a group, why, and how long it took." }));
