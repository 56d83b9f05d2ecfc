/**
 * The short text of an outage report, which `baton why` prints by default. It omits the definitions and caveats of
 * `text.ts`, and keeps the code and message of every failure.
 *
 * @module
 */
import { measured } from "../../../base/durations.ts";
import type { Phase } from "./phases.ts";
import type { OutageReport } from "./report.ts";

/** Describes how the outage began; undefined if the full text has no shorter form. */
export function briefBeginning({ group, began, from, because }: OutageReport): string | undefined {
  const server = from?.server ?? "the server";
  switch (began?.how) {
    case "agent-ended":
      return `agent on ${server} exited unexpectedly`;
    case "silent":
      return `${server} last seen`;
    case "ended":
      return `${server} last seen before its agent or machine went down`;
    case "switch":
      return because.length > 0 ? undefined : `agent on ${server} hung; its dead man's switch stopped ${group}`;
    default:
      return undefined;
  }
}

/** Describes a phase in a few words. `full` is its full text, which serves if there is no shorter form. */
export function briefPhase(phase: Phase, outageReport: OutageReport, full: string): string {
  const brief = phase.failure === undefined ? briefAction(phase, outageReport) : undefined;
  return brief ?? asStep(full);
}

/** Removes the full stop of a single sentence, because the steps of a timeline have none. */
export function asStep(text: string): string {
  return text.includes(". ") ? text : text.replace(/\.$/, "");
}

function briefAction({ kind, cause, server, reason }: Phase, { group, from }: OutageReport): string | undefined {
  const former = from?.server ?? "the previously active server";
  if (cause !== undefined || reason?.monitor !== undefined || reason?.kind === "address-reconciled") return undefined;
  if (kind === "votes" && reason?.kind === "won") {
    return `${server} elected (${reason.votes.length} of ${reason.total} votes, epoch ${reason.epoch})`;
  }
  if (kind === "votes" && reason?.kind !== "resumed") return `${server} elected`;
  if (kind !== "detection" || reason?.kind === "restart-expired" || reason?.kind === "adopted") return undefined;
  if (reason?.kind === "peer-died") return `dead man's switch on ${former} stopped ${group}`;
  const silence = reason?.kind === "peer-silent" ? ` (no heartbeat for ${measured(reason.forMs)})` : "";
  return `${server} declared ${former} down${silence}`;
}
