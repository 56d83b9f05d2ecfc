/**
 * States and times as the page shows them. A state always has a shape and a word beside its colour.
 *
 * @module
 */
import type { Child } from "hono/jsx/dom";

/** Green, yellow, red and gray as in the guide; `busy` is on its way, and `wanted` is so by an operator's wish. */
export type Tone = "good" | "warn" | "bad" | "unknown" | "busy" | "wanted";

const SHAPES: Readonly<Record<Tone, string>> = {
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

/** Returns the tone of a word for a state. */
export function toneOf(word: string): Tone {
  return TONES[word] ?? "unknown";
}

export function State({ word, tone = toneOf(word) }: { word: string; tone?: Tone }) {
  return (
    <span class={`state ${tone}`}>
      <svg viewBox="0 0 16 16" aria-hidden="true">
        <path d={SHAPES[tone]} />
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

// Swedish writes dates as ISO 8601 does.
const DAY = new Intl.DateTimeFormat("sv", { dateStyle: "short" });
const CLOCK = new Intl.DateTimeFormat("sv", { timeStyle: "medium" });
/** The time zone of the browser. */
export const ZONE: string = CLOCK.resolvedOptions().timeZone;

/** Returns a time in the zone of the browser, with its day unless that is the day of `today`. */
export function timeText(time: string | number, today?: string): string {
  const [date, day] = [new Date(time), DAY.format(new Date(time))];
  return today !== undefined && day === DAY.format(new Date(today))
    ? CLOCK.format(date)
    : `${day} ${CLOCK.format(date)}`;
}

/** Returns a text with a capital letter at its beginning. Not for texts that may begin with a name. */
export function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
