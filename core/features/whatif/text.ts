/**
 * Formats the output of `baton simulate`.
 *
 * @module
 */
import { duration } from "../../base/durations.ts";
import { defined } from "../../base/defined.ts";
import { placeOf } from "../../config/places.ts";
import type { Advice } from "./model/advice.ts";
import { describeWhy } from "../../messages/view.ts";
import { clause } from "../../messages/why.ts";
import { textOf } from "../../simulation/trace.ts";
import type { Outcome } from "./model/outcome.ts";
import { gather, type Report } from "./model/report.ts";
import {
  adviceText,
  afterText,
  outageText,
  outcomeSummary,
  splitBrainGroups,
  splitBrainText,
  traceLines,
} from "./model/describe.ts";
import { folded, type Style } from "../../base/style.ts";

/** The indentation of wrapped trace lines: past the time and the beginning of the server's name. */
const TRACE_INDENT = 14;

/** The configuration file that advice refers to. */
export interface SimulatedFile {
  /** The name that the user gave. */
  label: string;
  text: string;
}

/** Returns the lines of the trace, broken to fit a terminal. `all`: includes those that are usually left out. */
export function traceText(outcome: Outcome, all: boolean): string[] {
  return traceLines(outcome, { all }).map((line) => folded(`  ${line}`, TRACE_INDENT));
}

/** Returns the trace and the result of one simulation. */
export function renderReport(report: Report, file: SimulatedFile, style: Style, trace: boolean): string {
  const { outcome, advice } = report;
  const lines = [
    folded(style.bold(report.name)),
    ...traceText(outcome, trace),
    "",
  ];
  const push = (...more: string[]) => lines.push(...more.map((line) => folded(line)));
  for (const [group, why] of outcome.startedByHand) {
    push(
      `before the fault: group ${group} did not start automatically, so the simulation started it. Cause: ${
        why === null ? "" : clause(why)
      }`,
    );
  }
  for (const group of outcome.groups) {
    push(
      `${style.bold(group.group)}: active on ${group.before.join(" and ") || "no server"} before the fault, on ${
        afterText(group)
      } after ${duration(outcome.runMs)}`,
      `  outage: ${(group.down && !group.stopped ? style.bad : style.good)(outageText(group))}`,
      `  split brain: ${(group.two ? style.bad : style.good)(splitBrainText(group.two))}`,
      `  explanation: ${group.decides}`,
    );
  }
  lines.push(...violationLines(report, style));
  const splitGroups = splitBrainGroups(outcome);
  push(...advice.map((each) => `advice: ${locationText(each, file)}: ${adviceText(each, splitGroups)}`));
  return lines.join("\n");
}

/** Returns the results of many simulations as a list, with the advice below. */
export function renderList(reports: readonly Report[], file: SimulatedFile, style: Style): string {
  const { common, numbers } = gather(reports);
  const lines: string[] = [];
  for (const [index, report] of reports.entries()) {
    const marks = (numbers[index] ?? []).map((number) => ` [${number}]`).join("");
    lines.push(folded(`${style.bold(report.name)}${marks}`));
    const { groups } = report.outcome;
    for (const group of groups) {
      const bad = group.two !== null || (group.down && !group.stopped);
      const result = `${groups.length === 1 ? "" : `${group.group}: `}outage: ${outageText(group)}; split brain: ${
        splitBrainText(group.two)
      }; active afterwards: ${afterText(group)}`;
      lines.push(folded(`  ${bad ? style.warn(result) : result}`), folded(`    ${group.decides}`, 4));
    }
    lines.push(...violationLines(report, style));
  }
  for (const [index, advice] of common.entries()) {
    lines.push("", folded(`[${index + 1}] ${locationText(advice, file)}: ${advice.text}`, 4));
    for (const { label, tried } of advice.changes) {
      lines.push(folded(`    ${label}:`));
      for (const { name, outcome, splitGroups } of tried) {
        lines.push(folded(`      ${name}: ${outcomeSummary(outcome, splitGroups)}`));
      }
    }
  }
  return lines.join("\n");
}

/** Returns what happened in a simulation as data. */
export function traceData({ trace }: Pick<Outcome, "trace">): object[] {
  return trace.map((line) => ({ ms: line.ms, server: line.server, ...line.reason, text: textOf(line) }));
}

/** Returns everything as data. */
export function reportData(report: Report, file: SimulatedFile, trace: boolean): Record<string, unknown> {
  const { name, scenario, outcome, advice, failed } = report;
  return {
    name,
    failed,
    faults: scenario.faults,
    ...defined({ healMs: scenario.healMs }),
    runMs: outcome.runMs,
    startedByHand: Object.fromEntries(
      [...outcome.startedByHand].map(([group, why]) => [group, why && describeWhy(why)]),
    ),
    groups: outcome.groups.map((group) => ({
      ...group,
      waits: group.waits.map(({ server, why }) => ({ server, why: describeWhy(why) })),
    })),
    off: outcome.off,
    broken: outcome.broken,
    ...(trace ? { trace: traceData(outcome) } : {}),
    advice: advice.map(({ keyPath, near, text, tried }) => ({
      file: file.label,
      line: placeOf(file.text, keyPath, near).line,
      keyPath,
      text,
      tried: tried.map(({ label, outcome: { groups } }) => ({
        label,
        groups: groups.map(({ group, outageMs, down, after, two }) => ({ group, outageMs, down, after, two })),
      })),
    })),
  };
}

/**
 * Returns the place in the file, such as `cluster.yaml:23: groups.failover1.failover`, or where a missing key would be.
 */
function locationText({ keyPath, near }: Pick<Advice, "keyPath" | "near">, file: SimulatedFile): string {
  const place = placeOf(file.text, keyPath, near);
  const key = keyPath.join(".");
  return `${file.label}:${place.line}: ${key}${place.keyPath === key ? "" : " (not set yet)"}`;
}

function violationLines({ outcome }: Report, style: Style): string[] {
  return outcome.broken.map((text) => folded(style.bad(`The simulation violated one of Baton's guarantees: ${text}.`)));
}
