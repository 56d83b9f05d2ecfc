/** Results as text, for the output of the lab. */
import { aligned } from "../network/table.ts";
import { EVENTS } from "./events.ts";
import { find, judge, type Result, seconds } from "./judge.ts";
import { COLUMNS } from "./manager.ts";

/** Returns a result in the notation that README.md explains. */
export function summary(result: Result): string {
  const { recovered, downMs, dropped, stopped, unclean, powerActions, overlapMs, health = "right", error } = result;
  const marks = [
    stopped && (unclean ? "U" : "S"),
    result.cutOff && "C",
    powerActions && "P",
    overlapMs && "O",
    health !== "right" && "H",
    error && "N",
  ];
  const time = recovered ? seconds(downMs) : `>${Math.floor(downMs / 1_000)}`;
  return `${time}${dropped ? `/${dropped}` : ""} ${marks.filter(Boolean).join("")}`.trim();
}

/** Returns a table for each service, with the events and columns that have any result. */
export function tables(results: readonly Result[]): string {
  return [...Map.groupBy(results, ({ service }) => service)].map(([service, its]) => {
    const columns = COLUMNS.filter((name) => its.some(({ column }) => column === name));
    const rows = Object.keys(EVENTS).filter((name) => its.some(({ event }) => event === name)).map((event) => [
      event,
      ...columns.map((column) => {
        const result = find(its, { ...its[0]!, column, event });
        return result ? `${summary(result)}${judge(result, its).failed.length > 0 ? "!" : ""}` : "-";
      }),
    ]);
    return aligned([[service, ...columns], ...rows]);
  }).join("\n\n");
}
