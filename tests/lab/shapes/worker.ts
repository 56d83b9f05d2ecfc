/** The program that runs one episode in its network namespace, and stores the outcome and the logs. */
import { logsOf, saveLogs } from "../services/journal.ts";
import { Cluster } from "./cluster.ts";
import { releaseOfControl } from "./controls.ts";
import { NoStart, playEpisode } from "./episode.ts";
import { filesOf } from "./groups.ts";
import { impactOf, impactOfNoStart } from "./impact.ts";
import { violationsOf } from "./oracle.ts";
import type { Outcome } from "./known.ts";
import type { Job } from "./run.ts";
import { SABOTAGES } from "./sabotages.ts";
import { timeline } from "./timeline.ts";

const { plan, sabotage, control, release, directory }: Job = JSON.parse(Deno.args[0]!);

await using cluster = await Cluster.start(plan, control, releaseOfControl(control ?? release));
const units = cluster.groups.flatMap((group) => Object.entries(filesOf(group)));
const files: Record<string, string> = { shapes: units.map(([path, text]) => `# ${path}\n${text}`).join("\n") };
const outcome: Outcome = { violations: [] };
try {
  const record = await playEpisode(cluster, plan, sabotage && SABOTAGES[sabotage].commit);
  outcome.impact = impactOf(record);
  if (control === undefined) outcome.violations = violationsOf(record);
  Object.assign(files, { timeline: timeline(record), "record.json": JSON.stringify(record) });
} catch (error) {
  outcome.error = (error as Error).message;
  if (error instanceof NoStart) outcome.impact = impactOfNoStart(plan);
}
await saveLogs(directory, { ...await logsOf(cluster.guests), ...files, "outcome.json": JSON.stringify(outcome) });
