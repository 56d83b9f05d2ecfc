/**
 * Collects the sections of the support bundle that `baton report` writes.
 *
 * @module
 */
import { readFile } from "node:fs/promises";
import type { AllStatuses } from "../../agent/operations.ts";
import { measured } from "../../base/durations.ts";
import { AgentClient, type Status } from "../../cli/agent_client.ts";
import { configPath, openConfig } from "../../cli/config_file.ts";
import type { Options } from "../../cli/options.ts";
import { renderDetails, renderReadiness } from "../../cli/status/details.ts";
import { renderReport } from "../../status/text.ts";
import { styleFor } from "../../base/style.ts";
import { versionText } from "../../cli/version.ts";
import { secretOptions } from "../../config/change.ts";
import { withoutSecrets } from "../../config/without_secrets.ts";
import { availableBytes } from "../../os/memory.ts";
import { createOs } from "../../os/mod.ts";
import type { Os } from "../../os/os.ts";
import { reportOf } from "../../status/report.ts";
import { ALL_RECORDS, historyOf } from "../history/client.ts";
import type { JoinedHistory } from "../history/joined_history.ts";
import { journalText, timeOption } from "../history/journal_lines.ts";
import { outageReportOf, renderWhyReport } from "../history/why_text.ts";
import { preflightAll } from "../preflight/command.ts";
import { renderReport as renderPreflight } from "../preflight/text.ts";

/** A part of the report. */
export interface Section {
  title: string;
  text: string;
}

/** No colors, because the output goes to a file. */
const style = styleFor(false);
/** The default for `--since`. */
const DEFAULT_SINCE = "1d";

/** Returns the sections and the name of the cluster. */
export async function collect(options: Options): Promise<{ cluster: string; sections: Section[] }> {
  const since = timeOption("since", options.string("since") ?? DEFAULT_SINCE);
  const path = await configPath(options.string("config"));
  let found: Promise<AgentClient> | undefined;
  // Find the agent lazily, because an invalid configuration must not prevent the report, and only once, so that any
  // message about it is printed once.
  const client = () => found ??= AgentClient.find(options);
  // Cached, because several sections need them and the other servers should be queried only once.
  let statuses: Promise<AllStatuses> | undefined;
  const all = () => statuses ??= client().then(allStatuses);
  let records: Promise<JoinedHistory> | undefined;
  const history = () => records ??= client().then((agent) => historyOf(agent, { limit: ALL_RECORDS, fromMs: since }));
  let cluster = "unknown";
  const collectors: [string, () => Promise<string>][] = [
    ["Versions", async () => `${versionText()}\n${await system()}`],
    ["cluster.yaml without secrets and comments", async () => {
      const config = await openConfig(path);
      cluster = config.cluster;
      return withoutSecrets(await readFile(path, "utf8"), secretOptions(config));
    }],
    ["Status", async () => {
      const status = await (await client()).status();
      cluster = status.cluster;
      return statusText(status);
    }],
    ["Status as the other servers see it", async () => {
      const { server: me, statuses, missing } = await all();
      const others = Object.entries(statuses).filter(([server]) => server !== me);
      return [
        ...missing.map(({ server, why }) => `${server} did not respond: ${why}.`),
        ...others.map(([server, status]) => `-- ${server}\n\n${peerStatusText(server, status)}`),
      ].join("\n\n");
    }],
    ["Status of all servers as JSON", async () => JSON.stringify((await all()).statuses)],
    ["Preflight of all servers", async () => {
      const { own, peers, readiness } = await preflightAll(await openConfig(path), options);
      const reports = [...(own ? [own] : []), ...Object.values(peers)];
      return [...reports.flatMap((each) => renderPreflight(each, style)), ...renderReadiness(readiness, style)].join(
        "\n",
      );
    }],
    ["Latest start, move or outage of a group", async () => {
      const agent = await client();
      const outage = await outageReportOf(agent, {});
      return renderWhyReport(outage, outage.missing, undefined, style, outage.present, true);
    }],
    ["Journals of all servers", async () => {
      const { missing } = await history();
      const lost = missing.map(({ server, why }) => `The journal of ${server} is unavailable: ${why}.`);
      return [...lost, ...journalText(await history())].join("\n");
    }],
    [
      "History of all servers as JSON: resource operations, results, clock offsets",
      async () => (await history()).records.map((record) => JSON.stringify(record)).join("\n"),
    ],
    ["Heartbeat paths between the servers", async () => pathsText(await all())],
    ["Network of this server", async () => await networkText(await createOs())],
  ];
  const sections: Section[] = [];
  for (const [title, work] of collectors) {
    // A report is usually made when something is broken, so a failure becomes part of the report.
    const text = await work().catch((error: Error) => `not available: ${error.message}`);
    sections.push({ title, text });
  }
  return { cluster, sections };
}

/**
 * Returns the status as each server sees it. If the agent can't query the others, returns its own status and the
 * reason.
 */
async function allStatuses(agent: AgentClient): Promise<AllStatuses> {
  try {
    return await agent.statuses();
  } catch (thrown) {
    const own = await agent.status();
    const others = own.view.servers.filter(({ name }) => name !== own.server);
    const missing = others.map(({ name }) => ({ server: name, why: (thrown as Error).message }));
    return { server: own.server, statuses: { [own.server]: own }, missing };
  }
}

function statusText(status: Status): string {
  return renderReport(reportOf(status, Date.now()), style, renderDetails(status, style)).join("\n");
}

/** Formats the status of another server, which may run another version. */
function peerStatusText(server: string, status: Status): string {
  try {
    return statusText(status);
  } catch {
    return `${server} runs Baton ${status.version}, which uses a different status format. See the JSON below.`;
  }
}

async function system(): Promise<string> {
  const release = await readFile("/etc/os-release", "utf8").catch(() => "");
  const name = /^PRETTY_NAME="?([^"\n]*)/m.exec(release)?.[1] ?? Deno.build.os;
  const { total } = Deno.systemMemoryInfo(), available = availableBytes();
  const gb = (bytes: number) => (bytes / 1e9).toFixed(1);
  return `${name}, kernel ${Deno.osRelease()}, ${navigator.hardwareConcurrency} processors, load ${
    Deno.loadavg().map((load) => load.toFixed(1)).join(" ")
  }, ${gb(available)} of ${gb(total)} GB memory available, up ${Math.round(Deno.osUptime() / 3_600)} h`;
}

// The part of `baton report` about the network: that of this server, and the paths between the servers.

const OS_QUERY_TIMEOUT_MS = 5_000;

/** Returns the interfaces and the routes of this server. */
export async function networkText(os: Pick<Os, "nics" | "routes">): Promise<string> {
  const signal = AbortSignal.timeout(OS_QUERY_TIMEOUT_MS);
  const nics = await os.nics(signal);
  const routes = await os.routes?.(signal).catch((error: Error) => `The routes are not available: ${error.message}`);
  return [
    ...nics.map(({ name, mac, addresses }) =>
      [name, mac, ...addresses.map(({ ip, prefix }) => `${ip}/${prefix}`)].join(" ")
    ),
    ...(routes === undefined ? [] : ["", routes.trimEnd()]),
  ].join("\n");
}

/** Returns the paths of the interconnect, as each server sees them. */
export function pathsText({ statuses }: AllStatuses): string {
  return Object.values(statuses).flatMap(({ server: me, paths }) =>
    paths.map(({ server, path, address, silentMs, down }) => {
      const lastHeartbeat = silentMs === null ? "no heartbeat received" : `last heartbeat ${measured(silentMs)} ago`;
      return `${me} - ${server}, path ${path + 1}, ${address}: ${down ? "down, " : ""}${lastHeartbeat}`;
    })
  ).join("\n");
}
