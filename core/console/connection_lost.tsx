import { useEffect, useState } from "hono/jsx/dom";
import { duration } from "../base/durations.ts";
import type { ServerSummary, Summary } from "../status/summary.ts";
import { timeText } from "./display.tsx";
import { useTask } from "./use_task.ts";

/** The maximum number of other servers that are suggested. */
const MAX_SUGGESTED = 3;
/** The timeout for probing another server's console, and the delay before redirecting there. */
const PROBE_TIMEOUT_MS = 3_000;
const REDIRECT_DELAY_MS = 10_000;

/**
 * The banner for a lost connection to the agent. It warns that the page is stale, and redirects to another server's
 * console if the browser can reach one.
 */
export function ConnectionLost({ summary }: { summary: Summary | null }) {
  return (
    <div class="lost" role="alert">
      {summary === null ? <h2>The agent is not responding</h2> : <OtherConsoles summary={summary} />}
    </div>
  );
}

function OtherConsoles({ summary: { server, servers, statusPort, at } }: { summary: Summary }) {
  const others = servers.filter(({ name, status }) => name !== server && status === "online").slice(0, MAX_SUGGESTED);
  const [reached, setReached] = useState<ServerSummary | null>(null);
  const [stays, setStays] = useState(false);
  useEffect(() => void Promise.any(others.map(probeConsole)).then(setReached, () => {}), []);
  useTask(() => {
    if (reached === null || stays) return;
    // The delay allows for an agent that is only restarting. Don't redirect while a dialog is open, which may hold the
    // user's input.
    const timer = setInterval(
      () => document.querySelector("dialog") ?? location.assign(reached.console + location.hash),
      REDIRECT_DELAY_MS,
    );
    return () => clearInterval(timer);
  }, [reached, stays]);
  return (
    <div>
      <h2>{server} is not responding. This page shows the cluster as of {timeText(at, new Date().toISOString())}.</h2>
      {reached
        ? (
          <p class="bar">
            <span>
              <a href={reached.console + location.hash}>The console of {reached.name}</a> is reachable.{" "}
              {!stays && `Redirecting there in ${duration(REDIRECT_DELAY_MS)}.`}
            </span>
            {!stays && <button type="button" onClick={() => setStays(true)}>Stay here</button>}
          </p>
        )
        : (
          <div>
            <p>Trying to reconnect. {others.length > 0 && "To see the current state, connect to another server:"}</p>
            {others.map(({ name, host }) => (
              <p key={name}>
                <code>ssh -L {statusPort + 1}:127.0.0.1:{statusPort} {host}</code> and then open{" "}
                <a href={`http://127.0.0.1:${statusPort + 1}/console${location.hash}`}>{name} through this tunnel</a>
              </p>
            ))}
          </div>
        )}
    </div>
  );
}

/** Resolves with the server if the browser reaches its console and trusts its certificate. */
async function probeConsole(other: ServerSummary): Promise<ServerSummary> {
  if (other.console === null) throw new Error("the server's console is not remotely accessible");
  await fetch(`${other.console}/icon.svg`, {
    mode: "no-cors",
    cache: "no-store",
    signal: AbortSignal.timeout(PROBE_TIMEOUT_MS),
  });
  return other;
}
