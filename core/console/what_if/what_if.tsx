import { useEffect, useRef } from "hono/jsx/dom";
import { measured } from "../../base/durations.ts";
import type { Summary } from "../../status/summary.ts";
import type { WhatIfResult } from "../../features/whatif/request.ts";
import { useQuery } from "../history/use_query.ts";
import { Timeline } from "../history/timeline.tsx";
import { Section, State, toneOf } from "../display.tsx";

/** With more servers than this, only the links of the server that served the page are offered. */
const MAX_SERVERS_FOR_ALL_LINKS = 6;

/** Returns the faults to choose from, by heading, as pairs of an identifier (which `faultsIn` parses) and a label. */
function choicesOf({ servers, server: me, votes }: Summary): [string, [word: string, label: string][]][] {
  const names = servers.map(({ name }) => name);
  const each = (kind: string) => names.map((name): [string, string] => [`${kind}:${name}`, name]);
  const links = names.flatMap((from, at) => names.slice(at + 1).map((to) => [from, to]))
    .filter((ends) => names.length <= MAX_SERVERS_FOR_ALL_LINKS || ends.includes(me))
    .map((ends): [string, string] => [`cut:${ends.join(":")}`, ends.join(" – ")]);
  const third = votes.others.slice(0, 1).map(({ kind }): [string, string] => ["third-vote", `all servers – ${kind}`]);
  return [
    ["Power loss", each("crash")],
    ["Agent crash", each("kill")],
    ["Network isolation", each("isolate")],
    ["Link failure", [...links, ...third]],
  ];
}

const linkTo = (query: Record<string, string>) => `#what-if?${new URLSearchParams(query)}`;

/** Lets the user choose faults, and shows a simulation of how the cluster would respond. */
export function WhatIf({ summary, query }: { summary: Summary; query: URLSearchParams }) {
  const faults = query.get("faults") ?? "";
  const form = useRef<HTMLFormElement>(null);
  // Only when the URL changes: otherwise each new summary would undo what the user has ticked.
  useEffect(() => {
    for (const box of form.current!.querySelectorAll("input")) box.checked = faults.split(",").includes(box.value);
  }, [faults]);
  const submit = (event: Event) => {
    event.preventDefault();
    location.hash = linkTo({ faults: new FormData(form.current!).getAll("fault").join() });
  };
  return (
    <div>
      <Section title="What if…">
        <form class="card" ref={form} onSubmit={submit}>
          <div class="faults">
            {choicesOf(summary).filter(([, choices]) => choices.length > 0).map(([heading, choices]) => (
              <fieldset key={heading}>
                <legend>{heading}</legend>
                {choices.map(([word, label]) => (
                  <label key={word}>
                    <input type="checkbox" name="fault" value={word} /> {label}
                  </label>
                ))}
              </fieldset>
            ))}
          </div>
          <p class="bar">
            <span class="quiet">Simulates the failures from the current state. The real cluster is not affected.</span>
            <button type="submit" class="primary">Simulate</button>
          </p>
        </form>
      </Section>
      {faults !== "" && <SimulationResult faults={faults} group={query.get("group") ?? ""} />}
    </div>
  );
}

function SimulationResult({ faults, group }: { faults: string; group: string }) {
  const { answer, problem } = useQuery<WhatIfResult>("/console/what-if", { faults, group });
  if (answer === null) return <p class="card" role="status">{problem ?? "Simulating…"}</p>;
  const { question, groups, chosen } = answer;
  const cutOffMs = chosen?.story?.began?.cutOffMs ?? 0;
  return (
    <section class="card story" role="status">
      <h2>{question}</h2>
      <ul class="lines">
        {groups.map(({ name, before, after, outage, two, verdict }) => (
          <li key={name}>
            <a href={linkTo({ faults, group: name })}>{name}</a>
            <span>
              <State word={`Outage: ${outage}.`} tone={toneOf(verdict)} /> Before: {before}. After: {after}.{" "}
              Split brain: {two}.
            </span>
          </li>
        ))}
      </ul>
      {chosen && <h3 class="chosen-group">{chosen.group}</h3>}
      {chosen && <p>{chosen.decides}</p>}
      {cutOffMs > 0 && (
        <p>
          The timeline begins {measured(cutOffMs)} after the network failure, when the active server's lease expires.
        </p>
      )}
      {chosen?.story && <Timeline outageReport={chosen.story} simulated />}
      <p class="quiet">
        The simulation starts and stops services instantly. A real outage is longer by your services' start and stop
        times.
      </p>
    </section>
  );
}
