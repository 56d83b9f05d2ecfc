/**
 * Renders the agent's status as Prometheus metrics, following the Prometheus conventions for names and base units.
 *
 * @module
 */
import type { AgentView } from "../agent/agent.ts";
import type { HistogramView } from "../agent/lateness.ts";
import { previewMeasurement, previewMetrics } from "../status/compat/metrics.ts";
import { SEVERITIES } from "../problems/problem.ts";
import { problemsOf } from "../problems/problems.ts";
import { serves } from "../problems/troubles.ts";

// The Prometheus text format. A library would keep a registry between requests, whereas this output is rendered from
// one snapshot of the status.

/** The content type of this format. */
export const METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8";

type Labels = Readonly<Record<string, string>>;

/** A sample. Without a value it is left out. */
type Sample = readonly [labels: Labels, value: number | boolean | null | undefined];

/** Renders all samples of one metric; empty if there are none. */
function family(name: string, help: string, samples: readonly Sample[], type = "gauge"): string {
  const lines = samples.flatMap(([labels, value]) =>
    value === null || value === undefined ? [] : [`${name}${labelled(labels)} ${Number(value)}\n`]
  );
  return lines.length === 0 ? "" : `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}`;
}

/**
 * Renders a histogram with one series per set of labels. `within` holds the cumulative buckets: the number of values
 * that were at most `upTo`, smallest bound first.
 */
function histogram(
  name: string,
  help: string,
  series: readonly { labels: Labels; within: readonly { upTo: number; count: number }[]; count: number; sum: number }[],
): string {
  if (series.length === 0) return "";
  const lines = series.flatMap(({ labels, within, count, sum }) => [
    ...[...within, { upTo: "+Inf", count }].map(({ upTo, count }) =>
      `_bucket${labelled({ ...labels, le: String(upTo) })} ${count}`
    ),
    `_sum${labelled(labels)} ${sum}`,
    `_count${labelled(labels)} ${count}`,
  ]);
  return [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`, ...lines.map((line) => name + line), ""].join("\n");
}

function labelled(labels: Labels): string {
  const parts = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`);
  return parts.length === 0 ? "" : `{${parts.join(",")}}`;
}

function escaped(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}

/** Returns a duration in the base unit. */
function seconds(ms: number | null): number | null {
  return ms === null ? null : ms / 1_000;
}

const VERDICTS = ["normal", "warning", "error", "unknown"] as const;

/** Renders all metrics. */
export function metrics(agent: AgentView, version: string): string {
  const { view, checks, modules } = agent;
  const types = new Map(modules.filter(({ kind }) => kind === "monitor").map(({ name, type }) => [name, type]));
  const latest = Object.entries(checks).flatMap(([monitor, check]) => check === null ? [] : [{ monitor, check }]);
  const changes = Object.entries(agent.changes ?? {});
  return [
    family("baton_info", "Always 1; the labels show the agent's version.", [[
      { cluster: agent.cluster, server: agent.server, version },
      1,
    ]]),
    family("baton_start_time_seconds", "Start time of the agent, in seconds since the Unix epoch.", [[
      {},
      Date.parse(agent.startedAt) / 1_000,
    ]]),
    family("baton_file_generation", "Version number of this server's configuration; increases with each change.", [[
      {},
      agent.file?.generation,
    ]]),
    family("baton_problems", "Number of current problems of each kind, as seen by this server.", problems(agent)),
    family("baton_votes_visible", "Number of quorum votes that this server can currently count on.", [[
      {},
      view.votes.visible.length,
    ]]),
    family("baton_votes_majority", "Number of votes required for quorum.", [[{}, view.votes.majority]]),
    durationHistogram("baton_disk_write_seconds", "Time taken to write the agent's state to disk.", agent.writes),
    family("baton_disk_write_waiting_seconds", "Elapsed time of the current write of the agent's state; 0 if none.", [
      [{}, seconds(view.disk.waitingMs ?? 0)],
    ]),
    family(
      "baton_disk_slow",
      "1 when the disk with the agent's state is slow; groups are then placed on other servers where possible.",
      [[
        {},
        view.disk.slow !== null,
      ]],
    ),
    durationHistogram(
      "baton_loop_lateness_seconds",
      "Delay with which the agent's event loop handles its timers.",
      agent.lateness,
    ),
    durationHistogram(
      "baton_loop_delay_seconds",
      "Timer delays of more than 5 ms in the agent's event loop, by cause.",
      ...agent.lateBy ?? [],
    ),
    family("baton_no_power", "1 when the agent only logs shutdowns, reboots and fencing (--no-power).", [[
      {},
      Boolean(agent.noPower),
    ]]),
    family(
      "baton_server_silent_seconds",
      "Time since the last heartbeat from the server.",
      view.servers.map(({ name, silentMs }) => [
        { server: name },
        seconds(silentMs),
      ]),
    ),
    family(
      "baton_server_not_understood",
      "1 when packets arrive from the server but cannot be used, for example because of a different cluster key, a " +
        "duplicate server name, or a network path that drops large packets.",
      view.servers.flatMap(({ name, unclear }) =>
        unclear ? [[{ server: name, cause: unclear.cause }, 1] as const] : []
      ),
    ),
    family(
      "baton_group_active",
      "1 when the group is online on this server.",
      view.groups.map(({ name, status }) => [
        { group: name },
        status === "online",
      ]),
    ),
    family(
      "baton_group_serving",
      "1 when the group is online on any server and no check shows that its service is failing.",
      view.groups.map((group) => [{ group: group.name }, serves(agent, group)]),
    ),
    family(
      "baton_group_carrier",
      "1 for the group's active server, as far as this server knows.",
      view.groups.flatMap(({ name, carrier: activeServer }) =>
        activeServer === null ? [] : [[{ group: name, server: activeServer }, 1] as const]
      ),
    ),
    family(
      "baton_group_ready",
      "1 when the server is the group's active server or an eligible standby.",
      view.groups.flatMap(({ name: group, servers }) =>
        servers.map(({ name: server, ready }) => [{ group, server }, ready] as const)
      ),
    ),
    family(
      "baton_group_lease_seconds",
      "Time left on this server's lease for the group. A healthy active server renews the lease continuously.",
      view.groups.map(({ name, leaseLeftMs }) => [{ group: name }, seconds(leaseLeftMs)]),
    ),
    family(
      "baton_group_outages_total",
      "Number of outages of the group, on any server, since the agent started.",
      changes.map(([group, { outages }]) => [{ group }, outages]),
      "counter",
    ),
    family(
      "baton_group_outage_seconds_total",
      "Total downtime of the group, on any server, since the agent started.",
      changes.map(([group, { outagesMs }]) => [{ group }, seconds(outagesMs)]),
      "counter",
    ),
    family(
      "baton_group_failovers_total",
      "Number of failovers and switchovers of the group since the agent started.",
      changes.map(([group, { failovers }]) => [{ group }, failovers]),
      "counter",
    ),
    family(
      "baton_group_latest_outage_seconds",
      "Downtime during the group's latest failover, switchover or restart.",
      changes.map(([group, { latest }]) => [{ group }, seconds(latest?.outageMs ?? null)]),
    ),
    family(
      "baton_group_epoch",
      "Epoch of the group: a counter that increases each time a server acquires the group.",
      view.groups.map(({ name, epoch }) => [
        { group: name },
        epoch,
      ]),
    ),
    family(
      "baton_resource_online",
      "1 when the resource is active on this server.",
      view.groups.flatMap(({ name: group, resources }) =>
        resources.map(({ name, status }) => [{ group, resource: name }, status === "online"] as const)
      ),
    ),
    family(
      "baton_monitor_status",
      "1 for the status that the monitor's latest check returned, 0 for the other statuses.",
      latest.flatMap(
        ({ monitor, check }) =>
          VERDICTS.map((status) =>
            [{ monitor, type: types.get(monitor) ?? "", status }, check.verdict.status === status] as const
          ),
      ),
    ),
    family(
      "baton_monitor_failures",
      "Number of consecutive failed checks of the monitor.",
      view.monitors.map(({ name, failures }) => [{ monitor: name }, failures]),
    ),
    family(
      "baton_monitor_recoveries_total",
      "Number of recoveries that the monitor has triggered since the agent started.",
      view.monitors.map(({ name, recoveries }) => [{ monitor: name }, recoveries]),
      "counter",
    ),
    family(
      "baton_monitor_check_seconds",
      "Duration of the monitor's latest check.",
      latest.map(({ monitor, check }) => [
        { monitor },
        seconds(check.elapsedMs),
      ]),
    ),
    family(
      "baton_monitor_measurement",
      "Values measured by the monitor's latest check. Times are in seconds.",
      latest.flatMap(
        ({ monitor, check }) =>
          Object.entries(check.verdict.measurements ?? {}).flatMap((
            [name, value],
          ) => [measurementSample(monitor, name, value), ...previewMeasurement(monitor, name, value)]),
      ),
    ),
    family(
      "baton_tie_breaker_reached",
      "1 when the tie-breaker responded to the latest probe.",
      agent.tieBreakers.map(
        ({ name, reached }) => [{ tie_breaker: name }, reached],
      ),
    ),
    family(
      "baton_drop_in_memory_bytes",
      "Memory used by the process that runs the drop-in plugin.",
      (agent.dropIns ?? []).map(
        ({ type, memoryMb }) => [{ type }, memoryMb === null ? null : memoryMb * 1024 * 1024],
      ),
    ),
    family(
      "baton_drop_in_failures_total",
      "Number of failed calls to the drop-in plugin.",
      (agent.dropIns ?? []).map(
        ({ type, failures }) => [{ type }, failures],
      ),
      "counter",
    ),
    ...previewMetrics(agent).map((old) => family(...old)),
  ].join("");
}

function durationHistogram(
  name: string,
  help: string,
  ...all: ((HistogramView & { source?: string }) | undefined)[]
): string {
  const series = all.filter((counted) => counted !== undefined).map(({ source, count, sumMs, within }) => ({
    labels: Object.fromEntries(source === undefined ? [] : [["source", source]]),
    within: within.map(({ ms, count }) => ({ upTo: ms / 1_000, count })),
    count,
    sum: sumMs / 1_000,
  }));
  return histogram(name, help, series);
}

/** Counts the problems of each kind. A kind without a problem is reported as 0, so that its alert resolves. */
function problems(agent: AgentView): Sample[] {
  const counts = new Map(Object.entries(SEVERITIES).map(([kind, severity]) => [`${kind} ${severity}`, 0]));
  for (const { kind, severity } of problemsOf(agent)) {
    const key = `${kind} ${severity}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return [...counts].map(([key, count]) => {
    const [kind = "", severity = ""] = key.split(" ");
    return [{ kind, severity }, count];
  });
}

/** Plugins measure times in milliseconds, with `Ms` at the end of the name. */
function measurementSample(monitor: string, name: string, value: number): Sample {
  return name.endsWith("Ms")
    ? [{ monitor, name: `${name.slice(0, -2)}_seconds` }, value / 1_000]
    : [{ monitor, name }, value];
}
