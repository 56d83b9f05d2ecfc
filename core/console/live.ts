/**
 * Keeps the console's status summary current. It polls the agent regularly, and sooner when the agent's event stream
 * reports a new journal entry.
 *
 * @module
 */
import { useState } from "hono/jsx/dom";
import type { Summary } from "../status/summary.ts";
import { Refused, request } from "./agent.ts";
import { useTask } from "./use_task.ts";

/** The longest and the shortest interval between two polls, and the timeout of a poll. */
const POLL_INTERVAL_MS = 1_000;
const MIN_POLL_INTERVAL_MS = 250;
const POLL_TIMEOUT_MS = 4_000;

/** The page's latest state. */
export interface Live {
  /** `lost`: the agent does not respond, and the summary is stale. `locked`: the agent requires a token. */
  connection: "opening" | "live" | "lost" | "locked";
  summary: Summary | null;
  mayOperate: boolean;
  loggedIn: boolean;
}

/** Returns the state, and a function that reconnects. */
export function useLive(): [Live, () => void] {
  const [live, setLive] = useState<Live>({ connection: "opening", summary: null, mayOperate: false, loggedIn: false });
  const [round, setRound] = useState(0);
  useTask(() => follow((update) => setLive((before) => ({ ...before, ...update }))), [round]);
  return [live, () => setRound((before) => before + 1)];
}

/** Polls the agent and passes each result to `onUpdate`. Returns a function that stops polling. */
function follow(onUpdate: (update: Partial<Live>) => void): () => void {
  let [ended, polling, dueMs] = [false, false, 0];
  let events: EventSource | undefined;
  const poll = async () => {
    [polling, dueMs] = [true, performance.now() + POLL_INTERVAL_MS];
    const update = await fetchSummary();
    polling = false;
    if (ended) return;
    onUpdate(update);
    // A browser allows only six connections to a server, so a hidden page closes its event stream.
    if (update.connection !== "live" || document.hidden) return events?.close();
    if (events !== undefined && events.readyState !== EventSource.CLOSED) return;
    events = new EventSource("/api/v1/events");
    events.onmessage = events.onerror = () => dueMs = 0;
  };
  const timer = setInterval(() => void (!polling && performance.now() >= dueMs && poll()), MIN_POLL_INTERVAL_MS);
  void poll();
  return () => {
    ended = true;
    clearInterval(timer);
    events?.close();
  };
}

async function fetchSummary(): Promise<Partial<Live>> {
  try {
    const answer = await request("/console/summary", { signal: AbortSignal.timeout(POLL_TIMEOUT_MS) });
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
