/** The cells of the scorecard, and the order in which they are measured. */
import { type Cell, exists } from "../services/judge.ts";
import { type Column, COLUMNS } from "../services/manager.ts";

/** A table, which is measured in one run. */
export interface Table {
  services: readonly string[];
  columns: readonly Column[];
  /** In the order in which a cluster goes through them: no server recovers the service twice. */
  repeated: readonly string[];
  once: readonly string[];
  /** For each round, how many tries one cluster makes. */
  rounds: readonly number[];
}

export const TABLES = {
  services: {
    services: ["nginx", "postgresql"],
    columns: COLUMNS,
    repeated: ["crash", "move", "power"],
    once: ["quorum-15s", "kill", "reboot", "cut"],
    rounds: [1, 1, 1, 1, 1],
  },
  conditions: {
    services: ["nginx", "postgresql"],
    columns: COLUMNS,
    // The lock comes last, because it replaces the check.
    repeated: ["limit", "hang", "lock"],
    once: [],
    rounds: [1],
  },
  mirror: {
    services: ["postgresql-mirror"],
    columns: ["script", "baton"],
    repeated: ["move", "power"],
    once: ["quorum-5s", "standby-reboot"],
    // A new cluster takes minutes.
    rounds: [2, 3],
  },
} as const satisfies Record<string, Table>;
export type TableName = keyof typeof TABLES;

/** Returns a table with its own rounds, or with this many rounds of one try. */
export function withRounds(name: TableName, rounds?: number): Table {
  return { ...TABLES[name], ...rounds !== undefined && { rounds: Array.from({ length: rounds }, () => 1) } };
}

/** Returns the cells of each new cluster. The columns take turns, so that a change of the machine's speed hits all. */
export function turnsOf({ services, columns, repeated, once, rounds }: Table): Cell[][] {
  const eventsOf = (tries: number, round: number): string[] =>
    [...round === 0 ? [once] : [], ...Array.from({ length: tries }, () => repeated)].flat();
  return rounds.map(eventsOf).flatMap((events, round) =>
    services.flatMap((service) =>
      (round % 2 === 0 ? columns : columns.toReversed()).map((column) =>
        events.map((event) => ({ service, column, event, busy: false })).filter(exists)
      )
    )
  );
}
