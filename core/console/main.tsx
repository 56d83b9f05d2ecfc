/**
 * The entry point of the web console: a single page that shows the cluster as seen by the agent that served it. The URL
 * fragment selects the view, so every view has a link.
 *
 * @module
 */
import { render, useEffect, useState } from "hono/jsx/dom";
import type { Summary } from "../status/summary.ts";
import { ActionDialog } from "./actions/action_dialog.tsx";
import type { Subject } from "./actions/actions.ts";
import { logOut, settle } from "./agent.ts";
import { Dialog } from "./dialog.tsx";
import { Journal } from "./history/journal.tsx";
import { Why } from "./history/why.tsx";
import { useLive } from "./live.ts";
import { Login } from "./login.tsx";
import { ConnectionLost } from "./connection_lost.tsx";
import { Overview } from "./overview/overview.tsx";
import { Setup } from "./setup/setup.tsx";
import { WhatIf } from "./what_if/what_if.tsx";
import { ZONE } from "./display.tsx";

const VIEWS = { "": "Overview", why: "What happened", journal: "Journal", "what-if": "What if" };

/** Returns the view that the URL fragment selects, and its parameters. */
function useAddress(): [keyof typeof VIEWS, URLSearchParams] {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => addEventListener("hashchange", () => setHash(location.hash)), []);
  const [view = "", query] = hash.slice(1).split("?");
  return [Object.hasOwn(VIEWS, view) ? view as keyof typeof VIEWS : "", new URLSearchParams(query)];
}

function titleOf(summary: Summary | null, lost: boolean): string {
  return summary === null
    ? "Baton"
    : `${lost ? "NO RESPONSE" : summary.verdict.toUpperCase()}: ${summary.cluster} · Baton`;
}

function Console() {
  const [{ connection, summary, mayOperate, loggedIn }, reopen] = useLive();
  const [view, query] = useAddress();
  const [loggingIn, setLoggingIn] = useState(false);
  const [subject, setSubject] = useState<Subject | null>(null);
  const lost = connection === "lost";
  document.title = titleOf(summary, lost);
  const done = () => {
    setLoggingIn(false);
    reopen();
  };
  return (
    <div>
      <header>
        <h1>
          <img src="/console/icon.svg" alt="" />
          {summary?.cluster ?? "Baton"}
        </h1>
        <nav aria-label="Views">
          {Object.entries(VIEWS).map(([name, title]) => (
            <a key={name} href={`#${name}`} aria-current={name === view ? "page" : "false"}>{title}</a>
          ))}
        </nav>
        {summary && <span class="quiet seen-by">view from {summary.server} · time zone {ZONE}</span>}
        {connection === "live" && (
          <button
            type="button"
            onClick={() => loggedIn ? void settle(logOut(), reopen, reopen) : setLoggingIn(true)}
          >
            {loggedIn ? "Log out" : "Log in to manage"}
          </button>
        )}
      </header>
      <main class={lost ? "old" : ""}>
        {lost && <ConnectionLost summary={summary} />}
        {connection === "locked" && (
          <section class="card narrow">
            <h2>Log in</h2>
            <Login onDone={done} />
          </section>
        )}
        {summary && view === "" && <Overview summary={summary} act={mayOperate ? setSubject : null} />}
        {summary && view === "why" && <Why summary={summary} query={query} />}
        {summary && view === "journal" && <Journal summary={summary} words={query.get("q") ?? ""} />}
        {summary && view === "what-if" && <WhatIf summary={summary} query={query} />}
      </main>
      {loggingIn && (
        <Dialog title="Log in" onClose={() => setLoggingIn(false)}>
          <Login onDone={done} />
        </Dialog>
      )}
      {summary && subject && (
        <ActionDialog
          subject={subject}
          summary={summary}
          lost={lost}
          onClose={() => setSubject(null)}
        />
      )}
    </div>
  );
}

render(location.pathname === "/setup" ? <Setup /> : <Console />, document.getElementById("page")!);
