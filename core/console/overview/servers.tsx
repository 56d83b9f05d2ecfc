import { measured } from "../../base/durations.ts";
import type { ServerSummary, Summary } from "../../status/summary.ts";
import { capitalize, Section, State } from "../display.tsx";
import { ActionsButton, type OpenActions, shortList } from "./table.tsx";

/** The servers, grouped by availability zone. */
export function Servers({ summary, act }: { summary: Summary; act: OpenActions }) {
  const zones = [...Map.groupBy(summary.servers, ({ zone }) => zone ?? "")];
  return (
    <Section title="Servers">
      <div class="zones">
        {zones.map(([zone, servers]) => (
          <div key={zone} class={zone === "" ? "zone" : "zone named"}>
            {zone !== "" && <p class="quiet">{zone}</p>}
            <ul class="cards">{servers.map((server) => <Server key={server.name} server={server} act={act} />)}</ul>
          </div>
        ))}
      </div>
    </Section>
  );
}

function Server({ server, act }: { server: ServerSummary; act: OpenActions }) {
  const { name, status, left, silentMs, drained, groups, version, file } = server;
  const word = left ? "left" : status === "offline" ? "unreachable" : status;
  const idleText = status === "online"
    ? "Runs no groups"
    : silentMs === null
    ? "No heartbeat received"
    : `Last heartbeat ${measured(silentMs)} ago`;
  return (
    <li class="card">
      <div class="bar">
        <h3>{name}</h3>
        <State word={word} />
        {drained && <State word="drained" />}
        <ActionsButton act={act} kind="server" name={name} />
      </div>
      <p>
        {groups.length > 0
          ? (
            <span>
              Runs <strong>{shortList(groups)}</strong>
            </span>
          )
          : idleText}
      </p>
      <p class="quiet">Version {version ?? "unknown"} · configuration {file ?? "unknown"}</p>
    </li>
  );
}

/** The reachable votes, and the state of the witness or the tie-breakers. */
export function Votes({ summary: { votes: { visible, total, majority, others } } }: { summary: Summary }) {
  const enough = visible.length >= majority;
  return (
    <Section title="Votes">
      <div class="card">
        <div class="bar">
          <State word={enough ? "quorum" : "no quorum"} tone={enough ? "good" : "bad"} />
          <span class="votes" aria-hidden="true">
            {Array.from(
              { length: total },
              (_, index) => <i key={index} class={index < visible.length ? "seen" : ""} />,
            )}
          </span>
          <p>{visible.length} of {total} votes reachable, {majority} required</p>
        </div>
        {others.map(({ kind, name, reached, message }) => (
          <p key={name} class="bar">
            <span>
              {capitalize(kind)} <strong>{name}</strong>
            </span>
            <State
              word={reached ? "reachable" : reached === null ? "not checked yet" : "unreachable"}
              tone={reached ? "good" : reached === null ? "unknown" : "warn"}
            />
            {reached === false && <span class="quiet">{message}</span>}
          </p>
        ))}
      </div>
    </Section>
  );
}
