/**
 * Builds the title of an outage report: a sentence or two on where a group went, and how long clients were without it.
 *
 * @module
 */
import { formatMinimum, formatPrecise, measured } from "../base/durations.ts";
import { list } from "./format.ts";

/** The evidence for the beginning of an outage. */
export type OutageEvidence = "failed" | "stopped" | "switch" | "ended" | "agent-ended" | "silent";

/** The facts that the title is built from. */
export interface TitleFacts {
  group: string;
  from: { server: string } | null;
  to: { server: string } | null;
  began: { how: OutageEvidence; laterMs: number | null; cutOffMs: number } | null;
  outageMs: number | null;
  /** The drill that it belongs to; null if there was none. */
  drill: { by: string } | null;
  /** Resources that could not be started. */
  without: readonly string[];
  /** True if the group was only paused. */
  resumed?: true;
}

/**
 * Returns where the group went, and how long clients were without it. `certain` matters if the group is not known to
 * have come online again: it says that the group is certainly down, which only an agent with quorum can know.
 */
export function outageTitle(facts: TitleFacts, certain = false): string {
  if (facts.to === null) return downText(facts, certain);
  return `${changeText(facts, facts.to.server)} ${outageText(facts)}`.trimEnd();
}

/** Like {@linkcode outageTitle}, but gives an estimated outage as one figure or a range, without its assumptions. */
export function briefTitle(facts: TitleFacts, certain = false): string {
  const estimate = facts.to && estimateText(facts);
  return estimate ? `${changeText(facts, facts.to!.server)} ${estimate}` : outageTitle(facts, certain);
}

/** Bounds that differ by more than this share of the upper one are given as a range. */
const RANGE_SHARE = 0.2;

/** Returns the short form of an outage that is known only within bounds; undefined for any other. */
function estimateText({ began, outageMs, from, without }: TitleFacts): string | undefined {
  if (without.length > 0 || from === null || began === null || outageMs === null || outageMs <= 0) return undefined;
  const { how, laterMs, cutOffMs } = began;
  if (laterMs === null || laterMs >= outageMs) return `Outage at most ${formatMinimum(outageMs)}.`;
  if (laterMs === 0 && cutOffMs === 0 && how !== "silent") return undefined;
  const [leastMs, mostMs] = [outageMs - laterMs, outageMs + cutOffMs];
  return mostMs - leastMs > RANGE_SHARE * mostMs
    ? `Outage between ${measured(leastMs)} and ${measured(mostMs)}.`
    : `Outage about ${measured((leastMs + mostMs) / 2)}.`;
}

function downText({ group, from, began, drill }: TitleFacts, certain: boolean): string {
  const server = from?.server ?? "an unknown server";
  const inDrill = drillText(drill);
  if (began?.how === "failed") {
    return `${group} has failed on ${server}${inDrill}, and is not known to have recovered.`;
  }
  if (certain) return `${group} is down${inDrill}; it last ran on ${server}. It has not come online since.`;
  return began?.how === "silent"
    ? `It is not known whether ${group} is running: it last ran on ${server}, which has been unreachable since.`
    : `${group} went down on ${server}${inDrill}. It is not known whether another server has taken over.`;
}

function drillText(drill: TitleFacts["drill"]): string {
  return drill === null ? "" : `, in a drill by ${drill.by}`;
}

function changeText({ group, from, drill, began, resumed }: TitleFacts, to: string): string {
  const inDrill = drillText(drill);
  if (resumed) return `${group} was paused on ${to} and resumed there${inDrill}.`;
  if (from === null) return `${group} came online on ${to}.`;
  return from.server === to
    ? `${group} ${began?.how === "failed" ? "failed" : "went down"} on ${to} and came back there${inDrill}.`
    : `${group} moved from ${from.server} to ${to}${inDrill}.`;
}

function outageText({ began, outageMs, from, without }: TitleFacts): string {
  if (without.length > 0) {
    return `The group is online, but its resource${without.length === 1 ? "" : "s"} ${list(without)} did not start, ` +
      "so clients may not be served.";
  }
  if (from === null) return "";
  if (began === null || outageMs === null) {
    return "The length of the outage is unknown.";
  }
  if (outageMs <= 0) return "Clients saw no outage.";
  const { how, laterMs, cutOffMs } = began;
  if (laterMs === null || laterMs >= outageMs) return `The outage lasted at most ${formatPrecise(outageMs)}.`;
  const lasted = laterMs === 0
    ? `Clients were without it for ${formatPrecise(outageMs)}.`
    : `The outage lasted between ${formatPrecise(outageMs - laterMs)} and ${formatPrecise(outageMs)}.`;
  const less = how === "silent"
    ? ` This estimate assumes that ${from.server} stopped serving clients when it became unreachable. ` +
      "The real outage may have been shorter."
    : "";
  const more = cutOffMs === 0
    ? ""
    : ` However, ${from.server} lost contact with the cluster before the group went down. ` +
      `Clients may have lost access at that earlier time, so the real outage may have lasted up to ${
        formatPrecise(outageMs + cutOffMs)
      }.`;
  return `${lasted}${less}${more}`;
}
