import type { Problems, Subject } from "../../problems/problem.ts";

/** The readable texts of a problem. */
export interface ProblemText {
  /** The problem in one short line, without a final period. */
  what: string;
  /** The cause or the consequence of the problem. */
  why: string;
  /** The next steps, the most urgent first. Each is a sentence without a final period, or ends with a command. */
  todo: string[];
}

/** A function for each of some kinds of problems, which builds the texts from the problem's facts and subject. */
export type ProblemFormatters<Kind extends keyof Problems> = {
  readonly [One in Kind]: (facts: Problems[One], subject: Subject) => ProblemText;
};
