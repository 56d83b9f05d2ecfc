/** The list of known failures, and the verdict on an episode's outcome in the light of that list. */
import type { Impact } from "./impact.ts";
import { type Rule, RULES, type Violation } from "./oracle.ts";

const LIST = new URL("known_failures.txt", import.meta.url);

export interface Outcome {
  violations: Violation[];
  impact?: Impact;
  /** Why the episode could not be run. */
  error?: string;
}

/** Returns, by the names of episodes, the rules that each is known to violate. */
export async function knownFailures(): Promise<Map<string, Rule[]>> {
  const known = new Map<string, Rule[]>();
  for (const line of (await Deno.readTextFile(LIST)).split("\n")) {
    const [name, ...rules] = line.replace(/#.*/, "").trim().split(/\s+/);
    if (!name) continue;
    if (known.has(name) || rules.length === 0 || !rules.every((rule) => Object.hasOwn(RULES, rule))) {
      throw new Error(
        `known_failures.txt: "${line}" must be a new name and some of these rules: ${Object.keys(RULES)}`,
      );
    }
    known.set(name, rules as Rule[]);
  }
  return known;
}

/**
 * `FAILED` and `FIXED` fail the lab. A listed episode may violate only its listed rules, and a sabotage must violate its
 * own.
 */
export function verdictOf(
  { violations, error }: Outcome,
  listed: readonly Rule[] | undefined,
  sabotage?: Rule,
): "ok" | "known" | "FAILED" | "FIXED" {
  if (error !== undefined) return "FAILED";
  if (sabotage !== undefined) return violations.some(({ rule }) => rule === sabotage) ? "ok" : "FAILED";
  if (violations.length === 0) return listed ? "FIXED" : "ok";
  return violations.every(({ rule }) => listed?.some((one) => one === rule)) ? "known" : "FAILED";
}
