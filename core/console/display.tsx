/**
 * Formats states and times for the web console. A state always has an icon and a label besides its colour.
 *
 * @module
 */
import type { Child } from "hono/jsx/dom";

/**
 * The first four are green, yellow, red and gray. `busy` is a transition, and `wanted` is a state that an operator has
 * requested.
 */
export type Tone = "good" | "warn" | "bad" | "unknown" | "busy" | "wanted";

const ICON_PATHS: Readonly<Record<Tone, string>> = {
  good: "M3 8.5 6.5 12 13 4.5",
  warn: "M8 2.5 14 13H2ZM8 7v2.5",
  bad: "M4 4l8 8M12 4l-8 8",
  unknown: "M5.5 6a2.5 2.5 0 1 1 2.5 2.5V10M8 13v.1",
  busy: "M2.5 8h10M9 4l4 4-4 4",
  wanted: "M6 4v8M10 4v8",
};

const TONES: Readonly<Record<string, Tone>> = {
  ...{ ok: "good", online: "good", normal: "good", reachable: "good" },
  ...{ warning: "warn", critical: "bad", error: "bad", down: "bad", failed: "bad", failing: "bad", unreachable: "bad" },
  ...{ starting: "busy", stopping: "busy", paused: "warn", "failed to start": "bad", "failed to stop": "bad" },
  ...{ notice: "wanted", stopped: "wanted", suspended: "wanted", frozen: "wanted", drained: "wanted", left: "wanted" },
};

/** Returns the tone for a state's label. */
export function toneOf(word: string): Tone {
  return TONES[word] ?? "unknown";
}

export function State({ word, tone = toneOf(word) }: { word: string; tone?: Tone }) {
  return (
    <span class={`state ${tone}`}>
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d={ICON_PATHS[tone]} />
      </svg>
      {word}
    </span>
  );
}

/** A part of the page with its heading. */
export function Section({ title, children }: { title: string; children?: Child }) {
  return (
    <section>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

// The Swedish locale formats dates as ISO 8601.
const DAY = new Intl.DateTimeFormat("sv", { dateStyle: "short" });
const CLOCK = new Intl.DateTimeFormat("sv", { timeStyle: "medium" });
/** The time zone of the browser. */
export const ZONE: string = CLOCK.resolvedOptions().timeZone;

/** Formats a time in the browser's time zone, with its date unless that is the date of `today`. */
export function timeText(time: string | number, today?: string): string {
  const [date, day] = [new Date(time), DAY.format(new Date(time))];
  return today !== undefined && day === DAY.format(new Date(today))
    ? CLOCK.format(date)
    : `${day} ${CLOCK.format(date)}`;
}

/** Capitalizes the first letter. Not for texts that may begin with a name. */
export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
