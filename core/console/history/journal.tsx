import { useState } from "hono/jsx/dom";
import type { SearchPage } from "../../features/history/search.ts";
import type { Summary } from "../../status/summary.ts";
import { usePrefilled } from "../prefilled.ts";
import { State, timeText } from "../display.tsx";
import { useQuery } from "./use_query.ts";

/**
 * The console's journal view: the entries of all servers, newest first. It shows only entries that contain all `words`.
 */
export function Journal({ summary, words }: { summary: Summary; words: string }) {
  const [searchCount, setSearchCount] = useState(0);
  const field = usePrefilled(words);
  const submit = (event: Event) => {
    event.preventDefault();
    location.hash = `journal?${new URLSearchParams({
      q: String(new FormData(event.target as HTMLFormElement).get("q")),
    })}`;
    setSearchCount(searchCount + 1);
  };
  return (
    <section>
      <h2>Journal of all servers</h2>
      <form class="bar search" role="search" onSubmit={submit}>
        <input
          name="q"
          type="search"
          aria-label="Search terms"
          placeholder="server1 warning"
          ref={field}
        />
        <button type="submit">Search</button>
      </form>
      <div class="card">
        <JournalPage key={`${searchCount} ${words}`} words={words} to="" today={summary.at} />
      </div>
    </section>
  );
}

/** One page of entries up to the time `to`, with a button that loads the older ones. */
function JournalPage({ words, to, today }: { words: string; to: string; today: string }) {
  const { answer, problem } = useQuery<SearchPage>("/console/search", { q: words, to });
  const [older, setOlder] = useState(false);
  if (answer === null) return <p role="status">{problem ?? "Loading the history from all servers…"}</p>;
  const { lines, nextMs, missing } = answer;
  return (
    <div>
      {to === "" &&
        missing.map(({ server, why }) => (
          <p key={server} class="quiet">The journal of {server} is unavailable: {why}.</p>
        ))}
      <ul class="lines">
        {lines.map(({ ms, server, level, text }, index) => (
          <li key={index}>
            <span class="quiet">{timeText(ms, today)} {server}</span>
            <span>{level !== "info" && <State word={level} />} {text}</span>
          </li>
        ))}
      </ul>
      {nextMs === null
        ? (
          <p class="quiet">
            The history has {lines.length === 0 && to === "" ? "no matching entries" : "no older entries"}.
          </p>
        )
        : older
        ? <JournalPage words={words} to={String(nextMs)} today={today} />
        : <button type="button" onClick={() => setOlder(true)}>Search before {timeText(nextMs + 1, today)}</button>}
    </div>
  );
}
