/**
 * The building blocks of the conformance suites, which test that a plugin obeys the contract for its kind. Baton's
 * tests run the cases for built-in types, and `baton plugin test` runs them for drop-ins.
 *
 * @module
 */

/** One requirement. It runs against a type in an environment that is healthy at first. */
export interface ConformanceCase<Subject> {
  title: string;
  /** Members that the subject must have for this case. */
  needs: readonly (keyof Subject & string)[];
  /** Throws when the type does not meet the requirement. */
  run(subject: Subject): Promise<void>;
}

/** Returns the first member that the case needs and the subject lacks, or undefined if it has all. */
export function lacking<Subject extends object>(
  { needs }: ConformanceCase<Subject>,
  subject: Subject,
): string | undefined {
  return needs.find((name) => subject[name] === undefined);
}
