/**
 * Formats the results of preflights as text.
 *
 * @module
 */
import type { PreflightReport, ReportedFinding } from "../../agent/reports.ts";
import { measured } from "../../base/durations.ts";
import { localTime } from "../../base/local_time.ts";
import { formatWithCode, shownCode } from "../../cluster/numbers.ts";
import type { FindingStatus } from "../../plugin/finding.ts";
import { worstOf } from "./report.ts";
import { folded, type Style } from "../../base/style.ts";

/** A report older than this was not made for the current request. */
const CACHED_MS = 2_000;
/** The indentation of wrapped lines: the column after the status. */
const HANGING_INDENT = 11;

/**
 * Returns a line with the totals, and one text for each finding, the worst first. `nowMs` is the wall clock time; an
 * older report shows its age.
 */
export function renderReport(report: PreflightReport, style: Style, nowMs = Date.now()): string[] {
  const { server, findings, elapsedMs, at } = report;
  const count = (status: FindingStatus) => findings.filter((finding) => finding.status === status).length;
  const sum = (["error", "unknown", "warning", "ok"] as const).filter((status) => count(status) > 0)
    .map((status) => `${count(status)} ${status}`).join(", ");
  const ageMs = nowMs - Date.parse(at);
  const aged = ageMs < CACHED_MS ? "" : `; ${measured(ageMs)} ago`;
  return [
    `${style.bold(server)}: ${sum || "nothing to check"} (${localTime(at)}, took ${measured(elapsedMs)}${aged})`,
    ...findings.map((finding) => folded(renderFinding(finding, style), HANGING_INDENT)),
  ];
}

/** Returns the parts of a finding: status, number for `baton explain`, subject, message, remedy. */
function renderFinding({ status, code, subject, message, remedy }: ReportedFinding, style: Style): string {
  const shown = shownCode(status, code);
  const text = `${message}${remedy === "" ? "" : `; ${remedy}`}`;
  return `  ${colour(status, style)(status.padEnd(8))} ${subject}: ${
    shown === undefined ? text : formatWithCode(shown, text)
  }`;
}

/**
 * Returns 0 when everything is ok, 1 when something may cause trouble or could not be determined, 2 when something
 * would fail.
 */
export function exitStatus(reports: readonly PreflightReport[]): 0 | 1 | 2 {
  const worst = worstOf(reports.flatMap(({ findings }) => findings));
  return worst === "ok" ? 0 : worst === "error" ? 2 : 1;
}

function colour(status: FindingStatus, style: Style): (text: string) => string {
  return status === "ok" ? style.good : status === "error" ? style.bad : style.warn;
}
