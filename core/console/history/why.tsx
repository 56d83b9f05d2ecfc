import { defined } from "../../base/defined.ts";
import type { Summary } from "../../status/summary.ts";
import type { WhyAnswer } from "../../features/history/why_route.ts";
import { Section, timeText } from "../display.tsx";
import { useQuery } from "./use_query.ts";
import { Timeline } from "./timeline.tsx";

/** Returns the link to a group's latest state change, or to the one at `ms` (milliseconds since 1970). */
export function whyLink(group: string, ms?: number): string {
  return `#why?${new URLSearchParams(defined({ group, at: ms === undefined ? undefined : String(Math.ceil(ms)) }))}`;
}

/**
 * The console's equivalent of `baton why`: the outage report (`story`) for one state change of a group, as a timeline
 * and as text, followed by the earlier changes.
 */
export function Why({ summary, query }: { summary: Summary; query: URLSearchParams }) {
  const params = defined({ group: query.get("group") ?? undefined, at: query.get("at") ?? undefined });
  const refreshKey = summary.groups.filter(({ name }) => name === (params.group ?? name))
    .map(({ state, latestChange }) => `${state} ${latestChange?.what}`).join();
  const { answer, problem } = useQuery<WhyAnswer>("/api/v1/why", params, refreshKey);
  if (answer === null) return <p class="card" role="status">{problem ?? "Loading the history from all servers…"}</p>;
  const { story: outageReport, earlier, missing, present } = answer;
  if (outageReport === null) {
    return <p class="card">The history has no state change for {params.group ?? "any group"}.</p>;
  }
  const beganMs = outageReport.began?.ms ?? outageReport.phases[0]?.fromMs ?? outageReport.servedMs;
  return (
    <div>
      <section class="card story">
        {beganMs !== null && (
          <p>
            <a href={whyLink(outageReport.group, outageReport.servedMs ?? beganMs + 1_000)}>{timeText(beganMs)}</a>
          </p>
        )}
        <h2>{outageReport.brief ?? outageReport.title}</h2>
        {outageReport.beginning.map((text) => <p key={text}>{text}</p>)}
        <Timeline outageReport={outageReport} />
        {outageReport.drill?.result && <p>{outageReport.drill.result.text}</p>}
        {present?.problems.map(({ what, why, todo }) => (
          <p key={what}>
            <strong>Now: {what}.</strong> {why} {todo.map((step) => `To do: ${step}.`).join(" ")}
          </p>
        ))}
        {missing.map(({ server, why }) => (
          <p key={server} class="quiet">The history of {server} is unavailable: {why}.</p>
        ))}
      </section>
      {earlier.length > 0 && (
        <Section title="Earlier changes">
          <ul class="card lines">
            {earlier.map(({ group, ms, outageMs, title, brief = title }) => (
              <li key={`${group} ${ms}`}>
                <span class="quiet">{ms !== null && timeText(ms)}</span>
                {ms === null ? brief : <a href={whyLink(group, ms + Math.max(0, outageMs ?? 0))}>{brief}</a>}
              </li>
            ))}
          </ul>
        </Section>
      )}
    </div>
  );
}
