/**
 * Compares what `baton why` tells of an outage with what clients had.
 *
 * @module
 */

/** The parts of `baton why --json` that say how long an outage was. */
export interface ToldStory {
  from: { server: string } | null;
  to: { server: string } | null;
  began: { how: string; laterMs: number | null; cutOffMs: number } | null;
  phases: readonly { kind: string; fromMs: number; toMs: number }[];
}

/** The shortest and the longest that something can have lasted, in milliseconds. */
export interface Span {
  leastMs: number;
  mostMs: number;
}

/** For how long a server may have served after what Baton knows of it, in milliseconds. */
export interface Unknown {
  /** After its last heartbeat, if the network was whole: the time between two. */
  intervalMs: number;
  /**
   * After the last sign of its life, if the story does not say it. Infinity: it ran on unheard until its lease ended.
   */
  silentMs: number;
  /** After the computed time at which its dead man's switch acted. */
  switchMs: number;
}

/** Returns what the length of a story can mean. Where Baton says "at most", that is more than one value. */
export function meantBy({ began, phases }: ToldStory, { intervalMs, silentMs, switchMs }: Unknown): Span[] {
  const sumMs = phases.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  const atMost = (mostMs: number, lessMs: number) => ({ leastMs: Math.max(0, mostMs - lessMs), mostMs });
  if (began?.how === "silent" || began?.how === "ended") {
    return [atMost(sumMs, silentMs === Infinity ? silentMs : began.laterMs ?? silentMs)];
  }
  if (began?.how === "failed") return [atMost(sumMs, began.laterMs ?? 0)];
  if (began?.how === "switch") return [atMost(sumMs, switchMs)];
  const cutOffMs = began?.cutOffMs ?? 0;
  // Clients may have been cut off together with the server. Then the longer of the two figures is theirs.
  return [atMost(sumMs, 0), ...cutOffMs === 0 ? [] : [atMost(sumMs + cutOffMs, intervalMs)]];
}

/** Returns how far the nearest of `spans` is from what clients had, in milliseconds; 0 if it can be the same. */
export function apartMs(spans: readonly Span[], had: Span): number {
  return Math.min(
    ...spans.map(({ leastMs, mostMs }) => Math.max(0, leastMs - had.mostMs, had.leastMs - mostMs)),
  );
}

/** Returns the spans as text, for the message of a difference. */
export function spanText(spans: readonly Span[]): string {
  return spans.map(({ leastMs, mostMs }) => {
    const [least, most] = [Math.round(leastMs), Math.round(mostMs)];
    return least === most ? `${most} ms` : `${least} to ${most} ms`;
  }).join(" or ");
}
