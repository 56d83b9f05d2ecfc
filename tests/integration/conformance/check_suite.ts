import {
  checkCases,
  type CheckSubject as Subject,
  type CheckUnderTest,
} from "../../../core/plugin/conformance/check.ts";
import { register } from "./register.ts";

/** A plugin type under test, in an environment that starts out healthy. */
export type CheckSubject = Subject & Required<Pick<Subject, "breakIt">>;

/** The failures that this environment can't inject. Tests that need them are reported as ignored. */
export type MissingCapabilities = readonly ("hideIt" | "hang")[];

/** Registers the tests that every check passes. */
export function checkSuite(
  title: string,
  question: CheckUnderTest,
  create: () => Promise<CheckSubject>,
  without: MissingCapabilities = [],
): void {
  register<Subject>(title, checkCases(question), create, without);
}
