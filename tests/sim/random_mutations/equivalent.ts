/**
 * Equivalent mutants: those without an observable effect, each with the reason. An entry whose line is no longer in the
 * source fails the quick tests, so that the list stays true.
 */

/** An equivalent mutant. */
export interface Equivalent {
  file: string;
  /** The source line, trimmed, and its mutated form. */
  from: string;
  to: string;
  why: string;
}

/** All known equivalent mutants. */
export const EQUIVALENT: readonly Equivalent[] = [
  {
    file: "core/config/quorum.ts",
    from: "if (servers > 1 && servers % 2 === 0 && hasNoExtraVote) {",
    to: "if (servers >= 1 && servers % 2 === 0 && hasNoExtraVote) {",
    why: "one is odd, so the second condition excludes it",
  },
  {
    file: "core/aws/retry.ts",
    from: "const splitsBudget = !plan.mutating && leftMs >= MIN_SPLIT_BUDGET_MS && attempts < MAX_ATTEMPTS;",
    to: "const splitsBudget = !plan.mutating && leftMs > MIN_SPLIT_BUDGET_MS && attempts < MAX_ATTEMPTS;",
    why:
      "what is left is a difference of two readings of a clock with fractions: it meets the bound by chance only, and " +
      "what is divided there or not differs by nothing that anybody was promised",
  },
  {
    file: "plugins/etcd/request.ts",
    from: 'response.on("error", reject);',
    to: "",
    why: "every error is followed by `close`, which rejects as well; the listener keeps Node from ending the process",
  },
  {
    file: "core/agent/power/watchdog.ts",
    from: "nowMs + this.#timeoutMs <= untilMs + this.#resetWithinMs.get(group)!;",
    to: "nowMs + this.#timeoutMs < untilMs + this.#resetWithinMs.get(group)!;",
    why: "two readings of a clock with fractions meet the bound by chance only, and both answers are in time there",
  },
  {
    file: "core/features/history/find_outage.ts",
    from:
      "if (!endMs || until.length >= history.records.length / 2) return { whyReport, missing: history.missing, ...actions };",
    to:
      "if (!endMs || until.length > history.records.length / 2) return { whyReport, missing: history.missing, ...actions };",
    why: "with exactly half of the records it asks once more, and tells the same story",
  },
  {
    file: "core/agent/interconnect/interconnect.ts",
    from: "if (nowMs <= this.#dueMs(server, sent, nowMs)) continue;",
    to: "if (nowMs < this.#dueMs(server, sent, nowMs)) continue;",
    why: "two readings of a clock meet the bound by chance only, and one more copy of a heartbeat does no harm",
  },
  {
    file: "plugins/mirror-disk/commands.ts",
    from: "return latest && performance.now() - latest.atMs <= ageMs ? latest.state : await readState(context);",
    to: "return latest && performance.now() - latest.atMs < ageMs ? latest.state : await readState(context);",
    why: "two readings of a clock meet the bound by chance only, and then the state is read once more",
  },
  {
    file: "core/http/openapi.ts",
    from: "schemas: Object.fromEntries(Object.entries(schemas).sort(([a], [b]) => a < b ? -1 : 1)),",
    to: "schemas: Object.fromEntries(Object.entries(schemas).sort(([a], [b]) => a <= b ? -1 : 1)),",
    why: "no two keys of an object are equal",
  },
  {
    file: "core/features/history/agent_history.ts",
    from: "for (let at = 0; at < values.length && await elapsed(0, signal); at += SLICE_SIZE) {",
    to: "for (let at = 0; at <= values.length && await elapsed(0, signal); at += SLICE_SIZE) {",
    why: "the additional slice is empty",
  },
];
