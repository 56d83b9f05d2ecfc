/**
 * Makes sentences of a story: how a group changed hands, or was down. It gives no times of the day, because those need
 * the clock and the time zone of the reader.
 *
 * @module
 */
import type { Drill } from "./drill.ts";
import type { Phase, Story } from "./story.ts";
import type { Reason } from "../../../cluster/reasons.ts";
import { numbered } from "../../../cluster/numbered.ts";
import { sentenceOf } from "../../../sentences/reason.ts";
import { exactly, measured } from "../../../base/durations.ts";
import { list } from "../../../sentences/words.ts";
import { voters } from "../../../sentences/why.ts";

/** The subject of the title of a story. */
export interface Titled {
  group: string;
  from: { server: string } | null;
  to: { server: string } | null;
  began: Pick<NonNullable<Story["began"]>, "how" | "laterMs" | "cutOffMs"> | null;
  outageMs: number | null;
  /** The drill that it belongs to; null if there was none. */
  drill: Pick<NonNullable<Story["drill"]>, "by"> | null;
  /** Resources that could not be started. */
  without: readonly string[];
}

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

/**
 * Returns what happened, in one sentence or two: where the group went, and for how long clients were without it.
 * `certain`: if it came online nowhere, is this certain? Only an agent that is in a majority knows it.
 */
export function storyTitle(story: Titled, certain = false): string {
  if (story.to === null) return downText(story, certain);
  return `${changeText(story, story.to.server)} ${outageText(story)}`.trimEnd();
}

function downText({ group, from, began, drill }: Titled, certain: boolean): string {
  const server = from?.server ?? "nobody";
  const rehearsed = rehearsedText(drill);
  if (began?.how === "failed") return `${group} has failed on ${server}${rehearsed}, and is not known to serve since.`;
  if (certain) return `${group} is down${rehearsed}; ${server} carried it last. It has not come online since.`;
  return began?.how === "silent"
    ? `It is not known whether ${group} runs: ${server} carried it last, and has been silent since.`
    : `${group} went down on ${server}${rehearsed}. It is not known whether another server has it.`;
}

function rehearsedText(drill: Titled["drill"]): string {
  return drill === null ? "" : `, in a drill by ${drill.by}`;
}

function changeText({ group, from, drill, began }: Titled, to: string): string {
  const rehearsed = rehearsedText(drill);
  if (from === null) return `${group} came online on ${to}.`;
  return from.server === to
    ? `${group} ${began?.how === "failed" ? "failed" : "went down"} on ${to} and came back there${rehearsed}.`
    : `${group} went from ${from.server} to ${to}${rehearsed}.`;
}

function outageText({ began, outageMs, from, without }: Titled): string {
  if (without.length > 0) return `It is online without ${list(without)}, so clients may not be served.`;
  if (from === null) return "";
  if (began === null || outageMs === null) {
    return "How long clients were without it is not known.";
  }
  if (outageMs <= 0) return "Clients were served all the time.";
  const { how, laterMs, cutOffMs } = began;
  const lasted = `Clients were without it for`;
  if (laterMs === null || laterMs >= outageMs) return `${lasted} at most ${exactly(outageMs)}.`;
  const least = laterMs === 0 ? "" : `${exactly(outageMs - laterMs)} to `;
  const less = how === "silent" ? `, or for less if ${from.server} ran on unheard` : "";
  const more = cutOffMs === 0
    ? ""
    : `, or for up to ${exactly(outageMs + cutOffMs)} if they could not reach ${from.server} either`;
  return `${lasted} ${least}${exactly(outageMs)}${less}${more}.`;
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
