import * as z from "zod/mini";
import { PROBLEM_KINDS } from "../../problems/problem.ts";

/** A short text with a description. */
export function text(description: string): z.ZodMiniString {
  return z.string().check(z.describe(description));
}

/** A wall clock time. */
export function time(description: string): z.ZodMiniString {
  return z.string().check(z.describe(`${description} (ISO 8601)`));
}

/** A duration in milliseconds. */
export function ms(description: string): z.ZodMiniNumber {
  return z.number().check(z.describe(`${description} (in milliseconds)`));
}

/** A reason of the engine. */
export const REASON = z.object({
  kind: text("the kind of reason; it determines which other fields are present"),
  text: text("the reason as human-readable text"),
}).check(
  z.meta({ id: "Reason", description: "The reason for a state or decision: its kind, related fields, and text." }),
);

/** Facts that depend on their kind. */
export function facts(description: string): z.ZodMiniUnknown {
  return z.unknown().check(z.describe(description));
}

/** A line of the journal. */
export const JOURNAL_LINE = z.object({
  time: time("when the entry was written"),
  server: text("the server that wrote the entry"),
  code: text("the journal code; `baton explain` describes it"),
  kind: text("the kind of event; it determines which other fields are present"),
  level: z.enum(["info", "warning", "error"]),
  text: text("the human-readable message"),
  group: z.optional(text("the group that the entry concerns")),
  monitor: z.optional(text("the monitor that the entry concerns")),
  resource: z.optional(text("the resource that the entry concerns")),
}).check(z.meta({ id: "JournalLine", description: "A journal entry: an event or decision, with its details." }));

/** The number and the symptom of something that was seen. */
export const SEEN = {
  code: z.optional(z.number().check(z.describe("the numeric code; `baton explain` describes it"))),
  symptom: z.optional(text("a machine-readable name for the symptom; docs/types.md lists the names")),
};

/** A failure with its number. */
export const FAILURE = z.object({
  ...SEEN,
  message: text("the error message"),
  timedOut: z.optional(z.boolean().check(z.describe("true if the failure was a timeout"))),
}).check(z.meta({ id: "Failure", description: "A failure, with its numeric code if it has one." }));

/** A problem with its words. */
export const PROBLEM = z.object({
  kind: z.enum(PROBLEM_KINDS).check(z.describe("the kind of problem; later versions may add kinds")),
  severity: z.enum(["critical", "warning", "notice"]),
  subject: z.object({
    kind: text("the kind of the affected object: group, server, resource, monitor, vote, drop-in or cluster"),
    name: text("the name of the affected object"),
    group: z.optional(text("the group that the problem also affects")),
  }),
  forMs: z.nullable(ms("how long the problem has lasted; null if unknown")),
  what: text("the problem in one line"),
  why: text("the cause or the consequence of the problem"),
  todo: z.array(text("a step to take; the most urgent step comes first")),
  facts: facts("details that depend on the kind of problem; they may change in later versions"),
}).check(z.meta({ id: "Problem", description: "A problem in the cluster, with its cause and next steps." }));

/** The verdict of a status. */
export const VERDICT = z.enum(["ok", "warning", "critical"]).check(
  z.describe("the overall health: the severity of the worst problem, ignoring notices"),
);
