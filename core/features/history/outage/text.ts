/**
 * Adds the text to an outage report: how a group moved, or why it was down. It prints no times of day, because those
 * depend on the reader's clock and time zone.
 *
 * @module
 */
import { briefTitle, outageTitle } from "../../../messages/outage.ts";
import { asStep, briefBeginning, briefPhase } from "./brief.ts";
import type { Drill } from "./drill.ts";
import type { Phase } from "./phases.ts";
import type { OutageReport } from "./report.ts";
import type { Reason } from "../../../cluster/reasons.ts";
import { formatWithCode } from "../../../cluster/numbers.ts";
import { messageOf } from "../../../messages/journal.ts";
import { measured } from "../../../base/durations.ts";
import { list, quoted } from "../../../messages/format.ts";
import { explainedVoters } from "../../../messages/why.ts";

/**
 * A start, move or outage of a group. Its phases add up to the outage.
 *
 * @api Story
 */
export interface DescribedOutage extends OutageReport {
  /** A summary of the change, in one or two sentences. */
  title: string;
  /** The title without caveats. Earlier releases omit it. */
  brief?: string;
  /** Each entry is a sentence about how the outage began. */
  beginning: string[];
  drill: (Drill & { result: (NonNullable<Drill["result"]> & { text: string }) | null }) | null;
  /** Each entry is a resource that could not be started. */
  without: string[];
  phases: DescribedPhase[];
  because: (Reason & { text: string })[];
}

/**
 * One phase of an outage, and what the time was spent on.
 *
 * @api Phase
 */
export interface DescribedPhase extends Phase {
  /** The phase, described in a sentence. */
  text: string;
  /** The phase in a few words. Earlier releases omit it. */
  brief?: string;
}

/** Adds the messages to an outage report. `certain` is passed on to `outageTitle`. */
export function describeOutage(outageReport: OutageReport, certain = false): DescribedOutage {
  const result = outageReport.drill?.result ?? null;
  return {
    title: outageTitle(outageReport, certain),
    brief: briefTitle(outageReport, certain),
    beginning: beginningText(outageReport),
    ...outageReport,
    drill: outageReport.drill && { ...outageReport.drill, result: result && { ...result, text: messageOf(result) } },
    without: [...outageReport.without],
    phases: outageReport.phases.map((phase) => ({
      ...phase,
      text: phaseText(phase, outageReport),
      brief: briefPhaseText(phase, outageReport),
    })),
    because: outageReport.because.map((reason) => ({ ...reason, text: messageOf(reason) })),
  };
}

/**
 * Describes how the outage began: the journal entries that led to it, or what is known about a server that recorded
 * nothing.
 */
export function beginningText({ group, began, from, because }: OutageReport): string[] {
  const server = from?.server ?? "the server";
  switch (began?.how) {
    case "agent-ended":
      return [`The agent on ${server} exited unexpectedly: it was killed, it crashed, or its machine went down.`];
    case "silent":
      return [`${server} was last seen at this time. It may have served clients a little longer.`];
    case "ended":
      return [
        `${server} was last seen at this time. Then its agent was killed or crashed, or the machine went down.`,
      ];
    case "switch":
      if (because.length > 0) {
        return [
          `The agent on ${server} was being restarted and did not resume control of ${group}, ` +
          "so the group was stopped.",
        ];
      }
      return [`The agent on ${server} hung, so its dead man's switch (a helper process) stopped ${group}.`];
    case "failed":
    case "stopped":
      // Without that server's history, the cause is unknown.
      if (because.length === 0) return [`${server} stopped ${group}.`];
      return because.map((reason) =>
        reason.kind === "suspended"
          ? `The machine of ${server} slept for ${measured(reason.forMs)}.`
          : reason.kind === "repaired"
          ? `Clients could not reach ${group}, because the resource "${reason.resource}" was not working. ` +
            quoted(reason.failure)
          : messageOf(reason)
      );
    default:
      return from === null ? ["The history has no earlier records of this group."] : [];
  }
}

/** Like {@linkcode beginningText}, in short. It omits a move request that the following stop repeats. */
export function briefBeginningText(outageReport: OutageReport): string[] {
  const brief = briefBeginning(outageReport);
  if (brief !== undefined) return [brief];
  const isRepeated = outageReport.because.some((reason) =>
    reason.kind === "deactivating" && reason.why.kind === "moved"
  );
  const because = outageReport.because.filter(({ kind }) => !isRepeated || kind !== "operator-moves");
  return beginningText({ ...outageReport, because }).map(asStep);
}

/** Like {@linkcode phaseText}, in short. */
export function briefPhaseText(phase: Phase, outageReport: OutageReport): string {
  return briefPhase(phase, outageReport, phaseText(phase, outageReport));
}

/** Describes what the time of a phase was spent on. */
export function phaseText(phase: Phase, outageReport: OutageReport): string {
  return waitText(phase, outageReport) ?? actionText(phase, outageReport);
}

/** Returns the message for a phase in which Baton neither started nor stopped anything. */
function waitText({ kind, cause, server, reason }: Phase, { group }: OutageReport): string | undefined {
  const isOngoing = kind === "waiting";
  const waited = `${server} ${isOngoing ? "is waiting" : "waited"} for`;
  switch (cause) {
    case "check":
      if (reason?.kind === "service-answers") return `${group} passed the check ${reason.monitor} on ${server}.`;
      return reason?.kind === "monitor-not-yet"
        ? `${waited} the check ${reason.monitor} to pass. ${quoted(reason.failure)}`
        : `${waited} the checks of ${group} to pass.`;
    case "administrator":
      if (reason?.kind === "operator-starts") return `${group} stayed down until ${reason.by} started it.`;
      return `${waited} maintenance on ${reason?.resource ?? group} to finish.`;
    case "aws": {
      const answer = reason?.kind === "address-unanswered" ? ` ${quoted(reason.failure)}` : "";
      return `${waited} AWS to move the address ${reason?.resource}.${answer}`;
    }
    case "repair":
      return `${server} repaired ${reason?.resource} in place.`;
    case "script":
      return `${server} ran a recovery script for ${reason?.monitor}.`;
    case "unrecovered":
      if (reason?.kind === "service-kept") return messageOf(reason);
      if (reason?.kind === "recovery-deferred" || (reason?.kind === "service-answers" && reason.kept)) {
        return messageOf(reason);
      }
      if (kind === "start") return `${group} recovered on ${server} without a restart by Baton.`;
      return `Group ${group} ${isOngoing ? "is" : "was"} still failing on ${server}, and Baton ${
        isOngoing ? "has" : "had"
      } ` +
        "not yet begun a restart or failover.";
    case "no-server":
      return `No server was ready to start ${group}.`;
    default:
      return undefined;
  }
}

function actionText({ kind, cause, server, resource, failure, reason }: Phase, { group, from }: OutageReport): string {
  const former = from?.server ?? "the previously active server";
  const failed = failure && ` ${formatWithCode(failure.code, failure.message)}`;
  switch (kind) {
    case "stop":
      return failed
        ? `${server} failed to stop ${resource}.${failed}`
        : `${server} stopped ${resource}${cause === "restart" ? " to restart it" : ""}.`;
    case "emergency-stop":
      if (reason?.kind === "paused") return `${server} paused the processes of ${group} (self-fencing).`;
      if (reason?.kind === "pause-ended") return messageOf(reason);
      return failed
        ? `${server} could not stop all of ${group} during self-fencing.${failed}`
        : `${server} stopped ${group} immediately (self-fencing).`;
    case "detection": {
      if (reason?.monitor !== undefined) {
        return `${reason.monitor} on ${server} detected that ${group} was not serving clients.`;
      }
      if (reason?.kind === "address-reconciled") {
        return `${server} found that the address ${reason.resource} led to another server.`;
      }
      if (reason?.kind === "adopted") return `The agent on ${server} started and found ${group} only partly running.`;
      if (reason?.kind === "peer-died") {
        return `The dead man's switch (a helper process) on ${former} stopped ${group} ` +
          "and notified the other servers.";
      }
      if (reason?.kind === "restart-expired") return `${server} waited for the agent on ${former} to return.`;
      const silence = reason?.kind === "peer-silent" ? ` for ${measured(reason.forMs)}` : "";
      return `${server} received no heartbeat from ${former}${silence} and declared it down.`;
    }
    case "fence":
      return `${server} confirmed that ${former} was powered off.`;
    case "agent-start":
      return `The agent on ${server} started.`;
    case "votes": {
      if (reason?.kind === "resumed") return `Quorum returned, and ${server} resumed ${group} without a restart.`;
      if (reason?.kind !== "won") return `${server} was elected to run group ${group} by a majority of the voters.`;
      const { votes, total, epoch } = reason;
      const names = explainedVoters(votes).map((voter) => voter === server ? "itself" : voter);
      return `${server} was elected to run group ${group} by ${votes.length} of ${total} voters: ${list(names)}. ` +
        `The group's ownership counter (epoch) is now ${epoch}.`;
    }
    case "start":
      if (resource === undefined) return `${server} finished starting ${group}.`;
      return failed
        ? `${server} failed to start ${resource}.${failed}`
        : `${server} started ${resource}${cause === "restart" ? " again" : ""}.`;
    case "waiting":
      return `Nothing further has happened so far.`;
  }
}
