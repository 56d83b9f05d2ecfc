import type { Summary } from "../../status/summary.ts";
import { whyLink } from "../history/why.tsx";
import { capitalize, State, timeText, toneOf } from "../display.tsx";

/** The number of problems that are shown without expanding the list. */
const MAX_SHOWN = 4;

/** The cluster's overall health, each problem with its next steps, and the latest change. */
export function Verdict(
  { summary: { verdict, since, at, groups, problems: all, latestChange } }: { summary: Summary },
) {
  // Several problems often share a next step. Show it only with the most urgent one.
  const shownSteps = new Set<string>();
  const problems = all.map((one) => ({
    ...one,
    todo: one.todo.filter((step) => !shownSteps.has(step) && shownSteps.add(step)),
  }));
  const online = groups.filter(({ serving }) => serving).length;
  const unknown = groups.filter(({ state }) => state === "unknown").length;
  const count = `${online} of ${groups.length} ${groups.length === 1 ? "group" : "groups"} online`;
  return (
    <section class={`card verdict ${toneOf(verdict)}`}>
      <div class="bar">
        <h2 aria-live="polite">
          <State word={verdict === "ok" ? "OK" : capitalize(verdict)} tone={toneOf(verdict)} />
        </h2>
        <p>
          {count}
          {unknown > 0 && `, ${unknown} unknown`}
          {since && <span class="quiet since">since {timeText(since, at)}</span>}
        </p>
      </div>
      <Problems problems={problems.slice(0, MAX_SHOWN)} at={at} />
      {problems.length > MAX_SHOWN && (
        <details>
          <summary>{problems.length - MAX_SHOWN} more</summary>
          <Problems problems={problems.slice(MAX_SHOWN)} at={at} />
        </details>
      )}
      {latestChange && (
        <p class="latest">
          <span class="quiet">{`Latest change, ${timeText(latestChange.at, at)}: `}</span>
          <a href={whyLink(latestChange.group)}>{latestChange.brief}</a>
        </p>
      )}
    </section>
  );
}

function Problems({ problems, at }: Pick<Summary, "problems" | "at">) {
  return (
    <ul class="problems">
      {problems.map(({ kind, subject, severity, what, why, todo, since }, index) => (
        <li key={`${kind} ${subject.name} ${index}`}>
          <State word={severity} />
          <div>
            <h3>{what}{since && <span class="quiet since">since {timeText(since, at)}</span>}</h3>
            <p>{why}</p>
            {todo.map((step) => (
              <p key={step}>
                <strong>To do:</strong> {step}
              </p>
            ))}
          </div>
        </li>
      ))}
    </ul>
  );
}
