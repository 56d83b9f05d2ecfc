/** Generates the tables of `docs/scorecard.md` and README.md from the recorded results. */
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { aligned } from "../network/table.ts";
import { type Cell, exists, nameOf, type Result, seconds } from "../services/judge.ts";
import type { Column } from "../services/manager.ts";
import { type Table, type TableName, withRounds } from "./tables.ts";

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
export const PAGES = [pathOf("../../../docs/scorecard.md"), pathOf("../../../README.md")];

/** The run that measured a table. */
export interface Recorded {
  /** The versions and the machine, as a sentence. */
  setup: string;
  /** The number of rounds, unless they were the table's own. */
  rounds?: number | undefined;
  results: Pick<
    Result,
    keyof Cell | "downMs" | "recovered" | "failedRequests" | "cutOff" | "powerActions" | "overlapMs" | "load"
  >[];
}

const HEADS: Readonly<Record<Column, string>> = {
  single: "One server",
  script: "Script",
  pacemaker: "Pacemaker",
  baton: "Baton",
};
const SERVICES: Readonly<Record<string, string>> = {
  "nginx": "nginx",
  "postgresql": "PostgreSQL",
  "postgresql-mirror": "PostgreSQL",
};
/** The events in the order of the rows. */
const EVENTS: Readonly<Record<string, string>> = {
  "move": "switchover",
  "crash": "crash",
  "hang": "hang",
  "limit": "20 s at its limit",
  "lock": "20 s table lock",
  "power": "power loss",
  "cut": "network loss",
  "reboot": "reboot",
  "kill": "agent killed",
  "standby-reboot": "standby reboot",
  "quorum-5s": "5 s quorum loss",
  "quorum-15s": "15 s quorum loss",
};

/** Returns the path of a table's results. */
export function recordOf(name: TableName): string {
  return pathOf(`${name}.json`);
}

type Tries = Recorded["results"];

/** Returns the median, and with `hasRange` the least and the greatest value. A try without recovery is the greatest. */
function spread(
  tries: Tries,
  valueOf: (one: Tries[number]) => number,
  text: (value: number) => string,
  hasRange = true,
): string {
  const texts = tries.map((one) => one.recovered ? valueOf(one) : Infinity).sort((a, b) => a - b || 0)
    .map((value) => value === Infinity ? "down" : text(value));
  const median = texts[Math.floor(texts.length / 2)]!;
  return hasRange && texts.length > 1 ? `${median} (${texts[0]}–${texts.at(-1)})` : median;
}

function outage(tries: Tries): string {
  const marks = [
    tries.some((one) => one.cutOff) && "C",
    tries.some((one) => one.powerActions > 0) && "P",
    tries.some((one) => one.overlapMs > 0) && "O",
  ];
  return [spread(tries, ({ downMs }) => downMs, seconds), ...marks.filter(Boolean)].join(" ");
}

const failures = (tries: Tries): string => spread(tries, ({ failedRequests }) => failedRequests!, String);

/** Throws if a cell lacks a try: the scorecard has no unmeasured cells. */
function tableOf(table: Table, { results }: Recorded, title: string, textOf: (tries: Tries) => string): string {
  const events = Object.keys(EVENTS).filter((event) => [...table.repeated, ...table.once].includes(event));
  const cell = (cell: Cell): string => {
    if (!exists(cell)) return "–";
    const tries = results.filter((one) => nameOf(one) === nameOf(cell));
    const wanted = table.repeated.includes(cell.event) && tries[0]?.recovered
      ? table.rounds.reduce((sum, tries) => sum + tries)
      : 1;
    if (tries.length < wanted) throw new Error(`${nameOf(cell)} has ${tries.length} of ${wanted} tries`);
    return textOf(tries);
  };
  return aligned([
    [title, ...table.columns.map((column) => HEADS[column])],
    ...table.services.flatMap((service) =>
      events.filter((event) => exists({ service, column: "baton", event, busy: false })).map((event) => [
        `${SERVICES[service]}, ${EVENTS[event]}`,
        ...table.columns.map((column) => cell({ service, column, event, busy: false })),
      ])
    ),
  ]);
}

/** Returns a sentence about the host's load, which the measured cluster and any other work caused together. */
function loadOf({ results }: Recorded): string {
  const loads = results.map(({ load }) => load);
  return `Load average: ${Math.min(...loads).toFixed(1)} to ${Math.max(...loads).toFixed(1)}.`;
}

/** Returns the generated text for a table in the manual. Throws if the results are incomplete. */
export function sectionOf(name: TableName, recorded: Recorded): string {
  const table = withRounds(name, recorded.rounds);
  const tries = table.rounds.reduce((sum, count) => sum + count);
  return [
    tableOf(table, recorded, "Seconds without service", outage),
    tableOf(table, recorded, "Failed requests", failures),
    `${recorded.setup}\n\nRounds: ${table.rounds.length}. Tries of a repeated event: ${tries}. ${loadOf(recorded)}`,
  ].join("\n\n");
}

/** Returns the text of a generated part: a table by its name, or the medians of the repeated events. */
function partOf(part: TableName | "headline"): string {
  const name = part === "headline" ? "services" : part;
  if (!existsSync(recordOf(name))) {
    return `No run is recorded: \`deno task suite tests/lab/scorecard --table ${name}\`.`;
  }
  const recorded: Recorded = JSON.parse(Deno.readTextFileSync(recordOf(name)));
  if (part === name) return sectionOf(name, recorded);
  const median = (tries: Tries): string => spread(tries, ({ downMs }) => downMs, seconds, false);
  const table = { ...withRounds(name, recorded.rounds), once: [] };
  return tableOf(table, recorded, "Seconds without service", median);
}

/** Returns a page with its generated parts renewed. Each lies between `<!-- scorecard: NAME -->` and `<!-- end -->`. */
export function rendered(page: string): string {
  const part = /(<!-- scorecard: (\w+) -->\n)[^]*?(<!-- end -->)/g;
  return page.replace(part, (_, start, name, end) => `${start}\n${partOf(name)}\n\n${end}`);
}
