/** The program that runs one episode in its network namespace, and stores the outcome and the logs. */
import { logsOf, saveLogs } from "../journal.ts";
import { Cluster } from "./cluster.ts";
import { CONTROLS } from "./controls.ts";
import { playEpisode } from "./episode.ts";
import { violationsOf } from "./oracle.ts";
import type { Outcome } from "./known.ts";
import type { Job } from "./run.ts";
import { timeline } from "./timeline.ts";

const { plan, control, directory }: Job = JSON.parse(Deno.args[0]!);

await using cluster = await Cluster.start(plan);
const files: Record<string, string> = {};
const outcome: Outcome = { violations: [] };
try {
  const record = await playEpisode(cluster, plan, control && CONTROLS[control].sabotage);
  outcome.violations = violationsOf(record);
  Object.assign(files, { timeline: timeline(record), "record.json": JSON.stringify(record) });
} catch (error) {
  outcome.error = (error as Error).message;
}
await saveLogs(directory, { ...await logsOf(cluster.guests), ...files, "outcome.json": JSON.stringify(outcome) });
