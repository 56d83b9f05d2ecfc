/**
 * Sorts the findings of a server's preflight, and derives from them whether the server is ready to run each of its
 * groups.
 *
 * @module
 */
import type { PreflightReport, Readiness } from "../../agent/reports.ts";
import { ago } from "../../base/durations.ts";
import { plainValue } from "../../base/plain_text.ts";
import type { Obstacle } from "../../cluster/protocol/obstacle.ts";
import type { GroupView } from "../../cluster/view.ts";
import type { Finding, FindingStatus } from "../../plugin/finding.ts";
import { obstacleText } from "../../messages/obstacle.ts";
import { conditionText } from "../../messages/why.ts";

/** From the worst to the best. */
const RANK: readonly FindingStatus[] = ["error", "unknown", "warning", "ok"];

/** Returns the worst status of all findings; `ok` when there are none. */
export function worstOf(findings: readonly Finding[]): FindingStatus {
  return RANK.find((status) => findings.some((finding) => finding.status === status)) ?? "ok";
}

/** Returns the findings without duplicates, the worst first. */
export function sorted<Some extends Finding>(findings: readonly Some[]): Some[] {
  const seen = new Set<string>();
  // Sanitize the text, because it often comes from plugins, AWS and other servers.
  return findings.map(plainValue)
    .sort((a, b) => RANK.indexOf(a.status) - RANK.indexOf(b.status))
    .filter(({ status, subject, message }) => {
      const text = `${status} ${subject} ${message}`;
      return seen.has(text) ? false : seen.add(text);
    });
}

/** Returns what a server's report means for a group. Does not consider what has happened to the server since. */
export function readinessOf(group: string, server: string, report: PreflightReport | undefined): Readiness {
  if (report === undefined) {
    return { group, server, ready: null, message: `${server} has not yet reported a preflight result for ${group}` };
  }
  const concerned = troublesOf(report).filter((finding) => finding.group === group || finding.group === "*");
  const failing = concerned.filter(({ status }) => status === "error");
  if (failing.length > 0) {
    const [first] = failing;
    const more = failing.length > 1 ? ` (and ${failing.length - 1} more)` : "";
    const number = first!.code === null ? "" : `${first!.code} : `;
    const message = `${server} would fail to take over ${group}: ${first!.subject} (${number}${first!.message})${more}`;
    return { group, server, ready: false, message };
  }
  const unclear = concerned.find(({ status }) => status === "unknown");
  if (unclear !== undefined) {
    return {
      group,
      server,
      ready: null,
      message: `can't determine whether ${server} could run ${group}: ` +
        `no result for "${unclear.subject}" (${unclear.message})`,
    };
  }
  return { group, server, ready: true, message: `${server} is ready to run ${group}` };
}

/**
 * Caches the findings that are not ok, because the status needs them for each group and server, and a report may have
 * hundreds of findings that are ok.
 */
const troubles = new WeakMap<PreflightReport, PreflightReport["findings"]>();

function troublesOf(report: PreflightReport): PreflightReport["findings"] {
  if (!troubles.has(report)) troubles.set(report, report.findings.filter(({ status }) => status !== "ok"));
  return troubles.get(report)!;
}

// Determines whether a server could take over a group now, from its latest preflight and its current state. A preflight
// says nothing about a server that has since died, been cut off, or entered a cool-down.

/**
 * Updates the `predicted` readiness with the server's current state. `ageMs` is the age of the preflight, or null when
 * there is none. `group` is the group as this agent's engine sees it.
 */
export function readyNow(
  predicted: Readiness,
  group: GroupView | undefined,
  ageMs: number | null,
  obstacle?: Obstacle,
): Readiness {
  const { server, ready, message } = predicted;
  const aged = ageMs === null ? predicted : { ...predicted, message: `${message} (checked ${ago(ageMs)})` };
  const now = group?.servers.find(({ name }) => name === server);
  if (ready === false || group === undefined || now === undefined) return aged;
  if (group.carrier === server) {
    return { ...aged, message: `${server} is the active server of ${group.name}; ${aged.message}` };
  }
  if (now.ready && obstacle) {
    return { ...aged, ready: false, message: `${server} ${obstacleText({ group: group.name, ...obstacle })}` };
  }
  if (now.ready) return aged;
  return {
    ...aged,
    ready: false,
    message: `${server} can't take over ${group.name} now: it ${
      now.why === null ? "is not ready" : conditionText(now.why)
    }`,
  };
}
