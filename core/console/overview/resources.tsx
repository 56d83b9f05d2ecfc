import { measured } from "../../base/durations.ts";
import type { Summary } from "../../status/summary.ts";
import { Section, State } from "../display.tsx";
import { Table } from "./table.tsx";

/** The plain names of a resource's states. */
const STATE_WORDS: Readonly<Record<string, string>> = {
  "online-pending": "starting",
  "offline-pending": "stopping",
  "online-failure": "failed to start",
  "offline-failure": "failed to stop",
};

/** The table of each group's resources in start order, with their state on the server that served the page. */
export function Resources({ summary: { resources, monitors, server } }: { summary: Summary }) {
  const states = new Map(monitors.map(({ name, status }) => [name, status]));
  const time = (ms: number | null) => ms === null ? "" : measured(ms);
  const check = (name: string) => {
    const state = states.get(name) ?? "offline";
    return <div key={name}>{name} {state !== "offline" && <State word={state} />}</div>;
  };
  return (
    <Section title={`Resources on ${server}`}>
      <Table
        heads={["Resource", "Group", "Type", "State", "Check", "Last start took", "Last stop took"]}
        rows={resources.map(({ name, group, type, status, elsewhere, checks, startMs, stopMs }) => [
          name,
          group,
          type,
          status === "offline" && elsewhere !== null
            ? <span key="off" class="quiet">on {elsewhere}</span>
            : <State key="state" word={STATE_WORDS[status] ?? status} />,
          checks.length === 0 ? <span key="none" class="quiet">none</span> : <div key="all">{checks.map(check)}</div>,
          time(startMs),
          time(stopMs),
        ])}
      />
    </Section>
  );
}
