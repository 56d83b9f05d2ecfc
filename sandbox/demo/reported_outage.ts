/**
 * Compares the length of an outage according to `baton why` with what clients saw.
 *
 * @module
 */

/** The parts of `baton why --json` that determine the length of an outage. */
export interface ToldStory {
  from: { server: string } | null;
  to: { server: string } | null;
  began: { how: string; laterMs: number | null; cutOffMs: number } | null;
  phases: readonly { kind: string; fromMs: number; toMs: number }[];
}

/** The lower and upper bounds of a duration, in milliseconds. */
export interface Span {
  leastMs: number;
  mostMs: number;
}

/** How long a server may have kept serving beyond Baton's last evidence of it, in milliseconds. */
export interface Unknown {
  /** After its last heartbeat, if the network was intact: the heartbeat interval. */
  intervalMs: number;
  /**
   * After it was last seen, if the report gives no bound. Infinity: it ran in isolation until its lease expired.
   */
  silentMs: number;
  /** After the computed time at which its dead man's switch acted. */
  switchMs: number;
}

/** Returns the outage lengths that are consistent with a report. A report of "at most" allows a range. */
export function meantBy({ began, phases }: ToldStory, { intervalMs, silentMs, switchMs }: Unknown): Span[] {
  const sumMs = phases.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
  const atMost = (mostMs: number, lessMs: number) => ({ leastMs: Math.max(0, mostMs - lessMs), mostMs });
  if (began?.how === "silent" || began?.how === "ended") {
    return [atMost(sumMs, silentMs === Infinity ? silentMs : began.laterMs ?? silentMs)];
  }
  if (began?.how === "failed") return [atMost(sumMs, began.laterMs ?? 0)];
  if (began?.how === "switch") return [atMost(sumMs, switchMs)];
  const cutOffMs = began?.cutOffMs ?? 0;
  // Clients may have been cut off together with the server. In that case, the longer figure applies.
  return [atMost(sumMs, 0), ...cutOffMs === 0 ? [] : [atMost(sumMs + cutOffMs, intervalMs)]];
}

/** Returns how far the nearest of `spans` is from what clients saw, in milliseconds; 0 if they overlap. */
export function apartMs(spans: readonly Span[], had: Span): number {
  return Math.min(
    ...spans.map(({ leastMs, mostMs }) => Math.max(0, leastMs - had.mostMs, had.leastMs - mostMs)),
  );
}

/** Formats the spans for a message about a mismatch. */
export function spanText(spans: readonly Span[]): string {
  return spans.map(({ leastMs, mostMs }) => {
    const [least, most] = [Math.round(leastMs), Math.round(mostMs)];
    return least === most ? `${most} ms` : `${least} to ${most} ms`;
  }).join(" or ");
}
