import type { Summary } from "../../status/summary.ts";
import type { OpenActions } from "./table.tsx";
import { Groups } from "./groups.tsx";
import { Mirrors, Monitors } from "./monitors.tsx";
import { Resources } from "./resources.tsx";
import { Servers, Votes } from "./servers.tsx";
import { Verdict } from "./verdict.tsx";

/** The cluster at a glance, the most urgent first. */
export function Overview({ summary, act }: { summary: Summary; act: OpenActions }) {
  return (
    <div>
      <Verdict summary={summary} />
      <Groups summary={summary} act={act} />
      <Resources summary={summary} />
      <Servers summary={summary} act={act} />
      <Votes summary={summary} />
      <Mirrors summary={summary} act={act} />
      <Monitors summary={summary} act={act} />
    </div>
  );
}
