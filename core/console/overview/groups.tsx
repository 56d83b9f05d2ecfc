import { measured } from "../../base/durations.ts";
import type { GroupSummary, Summary } from "../../status/summary.ts";
import { whyLink } from "../history/why.tsx";
import { Section, State, timeText } from "../display.tsx";
import { ActionsButton, type OpenActions, shortList, Table } from "./table.tsx";

/**
 * The table of groups, with each one's active server and eligible standbys (`reserve`). Groups that are not serving
 * come first.
 */
export function Groups({ summary: { groups, at }, act }: { summary: Summary; act: OpenActions }) {
  const sorted = groups.toSorted((a, b) => Number(a.serving) - Number(b.serving));
  return (
    <Section title="Groups">
      <Table
        heads={["Group", "State", "Server", "Standby", "Lease", "Latest change", ""]}
        rows={sorted.map((group) => [
          group.name,
          <span key="state">
            <State
              word={group.paused ? "paused" : group.state === "online" && !group.serving ? "failing" : group.state}
            />{" "}
            {group.frozen && <State word="frozen" />}
          </span>,
          placeText(group),
          group.state !== "online" ? "" : shortList(group.reserve) || <State key="none" word="none" tone="warn" />,
          group.leaseMs !== null && <Lease key="lease" ms={group.leaseMs} at={at} />,
          group.latestChange && (
            <a key="why" href={whyLink(group.name)}>
              {timeText(group.latestChange.at, at)}
              {group.latestChange.outageMs !== null && `, down for ${measured(group.latestChange.outageMs)}`}
            </a>
          ),
          <ActionsButton key="act" act={act} kind="group" name={group.name} />,
        ])}
      />
    </Section>
  );
}

function placeText({ servers, lastKnown }: GroupSummary): string {
  return servers.join(" and ") || (lastKnown === null ? "" : `last seen on ${lastKnown}`);
}

/** The remaining time of a lease, as a bar that runs out unless the next summary renews it. */
function Lease({ ms, at }: { ms: number; at: string }) {
  return (
    <span class="lease">
      <span class="track" aria-hidden="true">
        <span key={at} style={{ animationDuration: `${ms}ms` }} />
      </span>
      {measured(ms)}
    </span>
  );
}
