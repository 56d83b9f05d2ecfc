/**
 * Makes sentences of a story: how a group changed hands, or was down. It gives no times of the day, because those need
 * the clock and the time zone of the reader.
 *
 * @module
 */
import { storyTitle } from "../../../sentences/outage.ts";
import type { Drill } from "./drill.ts";
import type { Phase } from "./phases.ts";
import type { Story } from "./story.ts";
import type { Reason } from "../../../cluster/reasons.ts";
import { numbered } from "../../../cluster/numbers.ts";
import { sentenceOf } from "../../../sentences/reason.ts";
import { measured } from "../../../base/durations.ts";
import { list, quoted } from "../../../sentences/words.ts";
import { voters } from "../../../sentences/why.ts";

/** A story with its sentences. */
export interface ToldStory extends Story {
  title: string;
  beginning: string[];
  drill: (Drill & { result: (NonNullable<Drill["result"]> & { text: string }) | null }) | null;
  without: string[];
  phases: (Phase & { text: string })[];
  because: (Reason & { text: string })[];
}

/** Adds the sentences to a story. For `certain` see {@linkcode storyTitle}. */
export function toldStory(story: Story, certain = false): ToldStory {
  const result = story.drill?.result ?? null;
  return {
    title: storyTitle(story, certain),
    beginning: beginningText(story),
    ...story,
    drill: story.drill && { ...story.drill, result: result && { ...result, text: sentenceOf(result) } },
    without: [...story.without],
    phases: story.phases.map((phase) => ({ ...phase, text: phaseText(phase, story) })),
    because: story.because.map((reason) => ({ ...reason, text: sentenceOf(reason) })),
  };
}

/** Returns how it began: the lines of the journal that led to it, or what is known of a server that wrote nothing. */
export function beginningText({ group, began, from, because }: Story): string[] {
  const server = from?.server ?? "the server";
  switch (began?.how) {
    case "agent-ended":
      return [`The agent on ${server} ended without a word: it was killed, it crashed, or its machine went down.`];
    case "silent":
      return [`This was the last sign of life of ${server}. It may have served a little longer.`];
    case "ended":
      return [
        `This was the last sign of life of ${server}. Then it was killed, it crashed, or its machine went down.`,
      ];
    case "switch":
      if (because.length > 0) {
        return [`The agent on ${server} did not take ${group} back after a restart, so it was stopped.`];
      }
      return [`The agent on ${server} stood still, so its dead man's switch stopped ${group}.`];
    case "failed":
    case "stopped":
      // Without its history, only the fact is known.
      if (because.length === 0) return [`${server} took ${group} down.`];
      return because.map((reason) =>
        reason.kind === "suspended"
          ? `The machine of ${server} was suspended for ${measured(reason.forMs)}.`
          : reason.kind === "repaired"
          ? `Clients could not reach ${group} through ${reason.resource}. ${quoted(reason.failure)}`
          : sentenceOf(reason)
      );
    default:
      return from === null ? ["The history has nothing about the time before."] : [];
  }
}

/** Returns what a part of the time was needed for. */
export function phaseText(phase: Phase, story: Story): string {
  return waitText(phase, story) ?? actionText(phase, story);
}

/** Returns the sentence for a phase in which Baton neither started nor stopped anything. */
function waitText({ kind, cause, server, reason }: Phase, { group }: Story): string | undefined {
  const goesOn = kind === "waiting";
  const waited = `${server} ${goesOn ? "is waiting" : "waited"} for`;
  switch (cause) {
    case "check":
      if (reason?.kind === "service-answers") return `${group} began to answer ${reason.monitor} on ${server}.`;
      return reason?.kind === "monitor-not-yet"
        ? `${waited} the check ${reason.monitor}. ${quoted(reason.failure)}`
        : `${waited} the checks of ${group}.`;
    case "administrator":
      if (reason?.kind === "operator-starts") return `${group} stayed down until ${reason.by} started it.`;
      return `${waited} an administrator's work on ${reason?.resource ?? group}.`;
    case "repair":
      return `${server} repaired ${reason?.resource} in place.`;
    case "script":
      return `${server} ran a recovery script of ${reason?.monitor}.`;
    case "unrecovered":
      if (reason?.kind === "recovery-deferred" || (reason?.kind === "service-answers" && reason.kept)) {
        return sentenceOf(reason);
      }
      if (kind === "start") return `${group} came back on ${server} without a restart by Baton.`;
      return `${group} ${goesOn ? "keeps" : "kept"} failing on ${server}, with no restart or failover under way.`;
    case "no-server":
      return `No server was ready to start ${group}.`;
    default:
      return undefined;
  }
}

function actionText({ kind, cause, server, resource, failure, reason }: Phase, { group, from }: Story): string {
  const former = from?.server ?? "the former carrier";
  const failed = failure && ` ${numbered(failure.code, failure.message)}`;
  switch (kind) {
    case "stop":
      return failed
        ? `${server} failed to stop ${resource}.${failed}`
        : `${server} stopped ${resource}${cause === "restart" ? " to restart it" : ""}.`;
    case "emergency-stop":
      if (reason?.kind === "paused") return `${server} paused ${group}.`;
      if (reason?.kind === "pause-ended") return sentenceOf(reason);
      return failed
        ? `${server} could not take all of ${group} down.${failed}`
        : `${server} took ${group} down at once.`;
    case "detection": {
      if (reason?.monitor !== undefined) return `${reason.monitor} on ${server} found that ${group} did not serve.`;
      if (reason?.kind === "peer-died") return `The dead man's switch on ${former} stopped ${group}, and said so.`;
      if (reason?.kind === "restart-expired") return `${server} waited for the agent on ${former} to return.`;
      const silence = reason?.kind === "peer-silent" ? ` for ${measured(reason.forMs)}` : "";
      return `${server} had not heard ${former}${silence}, and took it for down.`;
    }
    case "fence":
      return `${server} made sure that ${former} was off.`;
    case "agent-start":
      return `The agent on ${server} started.`;
    case "votes": {
      if (reason?.kind === "resumed") return `Quorum returned, and ${server} resumed ${group} without a restart.`;
      if (reason?.kind !== "won") return `${server} won the votes.`;
      const { votes, total, epoch } = reason;
      return `${server} got the votes of ${list(voters(votes))}, ${votes.length} of ${total} (epoch ${epoch}).`;
    }
    case "start":
      if (resource === undefined) return `${server} completed the start.`;
      return failed
        ? `${server} failed to start ${resource}.${failed}`
        : `${server} started ${resource}${cause === "restart" ? " again" : ""}.`;
    case "waiting":
      return `Nothing more has happened up to now.`;
  }
}
