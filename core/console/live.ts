/**
 * Keeps the summary current: it asks again when the journal has news, and regularly besides.
 *
 * @module
 */
import { useEffect, useState } from "hono/jsx/dom";
import type { Summary } from "../status/summary.ts";
import { Refused, request } from "./agent.ts";

/** The longest and the shortest time between two questions, and the longest for an answer. In milliseconds. */
const LOOK_MS = 1_000;
const APART_MS = 250;
const ANSWER_MS = 4_000;

/** The latest that the page knows. */
export interface Live {
  /** `lost`: the agent does not answer, and the summary is old. `locked`: it wants a token. */
  connection: "opening" | "live" | "lost" | "locked";
  summary: Summary | null;
  mayOperate: boolean;
  loggedIn: boolean;
}

/** Returns the state, and a function that opens the connection anew. */
export function useLive(): [Live, () => void] {
  const [live, setLive] = useState<Live>({ connection: "opening", summary: null, mayOperate: false, loggedIn: false });
  const [round, setRound] = useState(0);
  useEffect(() => follow((news) => setLive((before) => ({ ...before, ...news }))), [round]);
  return [live, () => setRound((before) => before + 1)];
}

/** Follows the agent. Returns the function that ends this. */
function follow(tell: (news: Partial<Live>) => void): () => void {
  let [ended, asking, dueMs] = [false, false, 0];
  let events: EventSource | undefined;
  const look = async () => {
    [asking, dueMs] = [true, performance.now() + LOOK_MS];
    const news = await ask();
    asking = false;
    if (ended) return;
    tell(news);
    // A browser has only six connections to a server, so a page that is hidden gives its stream back.
    if (news.connection !== "live" || document.hidden) return events?.close();
    if (events !== undefined && events.readyState !== EventSource.CLOSED) return;
    events = new EventSource("/api/v1/events");
    events.onmessage = events.onerror = () => dueMs = 0;
  };
  const timer = setInterval(() => void (!asking && performance.now() >= dueMs && look()), APART_MS);
  void look();
  return () => {
    ended = true;
    clearInterval(timer);
    events?.close();
  };
}

async function ask(): Promise<Partial<Live>> {
  try {
    const answer = await request("/console/summary", { signal: AbortSignal.timeout(ANSWER_MS) });
    return {
      connection: "live",
      summary: await answer.json(),
      mayOperate: ["own", "operate"].includes(answer.headers.get("Baton-Token")!),
      loggedIn: answer.headers.get("Baton-Token") !== "none",
    };
  } catch (thrown) {
    const locked = thrown instanceof Refused && thrown.status === 401;
    return {
      mayOperate: false,
      ...(locked ? { connection: "locked", summary: null, loggedIn: false } : { connection: "lost" }),
    };
  }
}
