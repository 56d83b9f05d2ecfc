import * as z from "zod/mini";
import { PROBLEM_KINDS } from "../../problems/problem.ts";

/** A short text with a description. */
export function text(description: string): z.ZodMiniString {
  return z.string().check(z.describe(description));
}

/** A wall clock time. */
export function time(description: string): z.ZodMiniString {
  return z.string().check(z.describe(`${description}, ISO 8601`));
}

/** A duration in milliseconds. */
export function ms(description: string): z.ZodMiniNumber {
  return z.number().check(z.describe(`${description}, in milliseconds`));
}

/** A reason of the engine. */
export const REASON = z.object({
  kind: text("the kind of the reason; it determines the other facts"),
  text: text("the same as a sentence"),
}).check(z.meta({ id: "Reason", description: "A reason as data: its kind, further facts, and the sentence." }));

/** Facts that depend on their kind. */
export function facts(description: string): z.ZodMiniUnknown {
  return z.unknown().check(z.describe(description));
}

/** A line of the journal. */
export const JOURNAL_LINE = z.object({
  time: time("when it was written"),
  server: text("the server that wrote it"),
  code: text("the word that `baton explain` takes"),
  kind: text("the kind of the event; it determines the other facts"),
  level: z.enum(["info", "warning", "error"]),
  text: text("a whole sentence"),
  group: z.optional(text("the group that it is about")),
  monitor: z.optional(text("the monitor that it is about")),
  resource: z.optional(text("the resource that it is about")),
}).check(z.meta({ id: "JournalLine", description: "A decision or an observation, with its facts." }));

/** The number and the symptom of something that was seen. */
export const SEEN = {
  code: z.optional(z.number().check(z.describe("the number that `baton explain` takes"))),
  symptom: z.optional(text("what was seen, in one word for programs; docs/types.md lists them")),
};

/** A failure with its number. */
export const FAILURE = z.object({
  ...SEEN,
  message: text("what failed"),
  timedOut: z.optional(z.boolean().check(z.describe("true when it took too long"))),
}).check(z.meta({ id: "Failure", description: "A failure, with its number if it has one." }));

/** A problem with its words. */
export const PROBLEM = z.object({
  kind: z.enum(PROBLEM_KINDS).check(z.describe("the kind; later versions may add some")),
  severity: z.enum(["critical", "warning", "notice"]),
  subject: z.object({
    kind: text("the kind of the thing: group, server, resource, monitor, vote, drop-in or cluster"),
    name: text("its name"),
    group: z.optional(text("the group that the problem is about too")),
  }),
  forMs: z.nullable(ms("how long it has lasted; null: not known")),
  what: text("the problem in one line"),
  why: text("what has led to it, or what follows from it"),
  todo: z.array(text("a step to take, the most urgent first")),
  facts: facts("what depends on the kind, and may change with later versions"),
}).check(z.meta({ id: "Problem", description: "Something that is wrong, why, and what to do." }));

/** The verdict of a status. */
export const VERDICT = z.enum(["ok", "warning", "critical"]).check(
  z.describe("the worst severity; notices do not count"),
);
