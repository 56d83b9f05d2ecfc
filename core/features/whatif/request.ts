/**
 * The request and the response of the console's what-if simulation ("what if this fails now?").
 *
 * @module
 */
import type { DescribedOutage } from "../history/outage/text.ts";
import type { Fault } from "./model/scenario.ts";
import { Refused } from "../../http/refusal.ts";

/** Faults that occur together, and the group for which an outage report is wanted. */
export interface WhatIf {
  faults: Fault[];
  group: string | undefined;
}

/** The result of the simulation, as text. `question` describes the faults. */
export interface WhatIfResult {
  question: string;
  groups: {
    name: string;
    before: string;
    after: string;
    outage: string;
    /** Describes the group's split brain, if any. */
    two: string;
    verdict: "ok" | "warning" | "critical";
  }[];
  /**
   * The details for one group. `decides`: why it ends in that state. `story`: its outage report; null if clients would
   * notice nothing.
   */
  chosen: { group: string; decides: string; story: DescribedOutage | null } | null;
}

/** The maximum number of faults in one request. */
const MAX_FAULTS = 100;

/**
 * Parses the console's comma-separated list of faults: `crash:A`, `kill:A`, `isolate:A`, `cut:A:B`, `third-vote`.
 * Throws a {@linkcode Refused}.
 */
export function faultsIn(text: string, servers: readonly string[]): Fault[] {
  const words = text.split(",");
  if (words.length > MAX_FAULTS) throw new Refused(400, `choose at most ${MAX_FAULTS} faults`);
  return words.map((word): Fault => {
    const [kind, ...named] = word.split(":");
    const [server = "", other = ""] = named;
    const count = named.every((name) => servers.includes(name)) ? named.length : -1;
    if (kind === "third-vote" && count === 0) return { kind: "tie-breaker" };
    if (kind === "crash" && count === 1) return { kind, servers: [server] };
    if ((kind === "kill" || kind === "isolate") && count === 1) return { kind, server };
    if (kind === "cut" && count === 2 && server !== other) return { kind, from: server, to: other, both: true };
    throw new Refused(
      400,
      `"${word.slice(0, 80)}" is not a fault that can be simulated in this cluster; choose one from the list`,
    );
  });
}
