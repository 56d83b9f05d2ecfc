/**
 * Makes sentences of a story: how a group changed hands, or was down. It gives no times of the day, because those need
 * the clock and the time zone of the reader.
 *
 * @module
 */
import { storyTitle } from "../../../sentences/outage.ts";
import type { Drill } from "./drill.ts";
import type { Phase, Story } from "./story.ts";
import type { Reason } from "../../../cluster/reasons.ts";
import { numbered } from "../../../cluster/numbers.ts";
import { sentenceOf } from "../../../sentences/reason.ts";
import { measured } from "../../../base/durations.ts";
import { list } from "../../../sentences/words.ts";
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
      return [`The agent on ${server} stood still, so its dead man's switch stopped ${group}.`];
    case "failed":
    case "stopped":
      // Without its history, only the fact is known.
      if (because.length === 0) return [`${server} took ${group} down.`];
      return because.map((reason) =>
        reason.kind === "suspended"
          ? `The machine of ${server} was suspended for ${measured(reason.forMs)}.`
          : sentenceOf(reason)
      );
    default:
      return from === null ? ["The history has nothing about the time before."] : [];
  }
}

/** Returns what a part of the time was needed for. */
export function phaseText({ kind, server, resource, failure, reason }: Phase, { group, from }: Story): string {
  const former = from?.server ?? "the former carrier";
  const failed = failure && ` ${numbered(failure.code, failure.message)}`;
  switch (kind) {
    case "stop":
      return failed ? `${server} failed to stop ${resource}.${failed}` : `${server} stopped ${resource}.`;
    case "emergency-stop":
      if (reason?.kind === "paused") return `${server} paused ${group}.`;
      if (reason?.kind === "pause-ended") return sentenceOf(reason);
      return failed
        ? `${server} could not take all of ${group} down.${failed}`
        : `${server} took ${group} down at once.`;
    case "detection": {
      if (reason?.kind === "service-fails") return `${reason.monitor} on ${server} found that ${group} did not serve.`;
      if (reason?.kind === "peer-died") return `The dead man's switch on ${former} stopped ${group}, and said so.`;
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
      if (reason?.kind === "service-answers") return `${group} began to answer ${reason.monitor} on ${server}.`;
      if (resource === undefined) return `${server} completed the start.`;
      return failed ? `${server} failed to start ${resource}.${failed}` : `${server} started ${resource}.`;
    case "waiting":
      return `Nothing more has happened up to now.`;
  }
}
