import type { Problems, Subject } from "../../problems/problem.ts";

/** A problem in words. */
export interface Told {
  /** The problem in one short line, without a final period. */
  what: string;
  /** The cause or the consequence of the problem. */
  why: string;
  /** The next steps, the most urgent first. Each is a sentence without a final period, or ends with a command. */
  todo: string[];
}

/** The words for some kinds of problems. `subject`: the thing that has the problem. */
export type Words<Kind extends keyof Problems> = {
  readonly [One in Kind]: (facts: Problems[One], subject: Subject) => Told;
};
