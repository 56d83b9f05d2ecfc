/**
 * `baton health`: prints the cluster's overall health in the plugin format of monitoring systems (Nagios, Icinga,
 * Zabbix and others).
 *
 * @module
 */
import { problemsAbout, problemsOf, type Verdict, verdictOf } from "../problems/problems.ts";
import { serves } from "../problems/troubles.ts";
import { type DescribedProblem, describeProblem } from "../messages/problems/describe.ts";
import type { Status } from "./agent_client.ts";
import type { Command } from "./command.ts";
import { asksJson, CONFIG_HELP, JSON_HELP, readOptions } from "./options.ts";
import { printResult } from "./result.ts";
import { quickStatus } from "./quick_status.ts";

/** The exit statuses of monitoring plugins. */
const EXIT = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const;
/** The maximum number of problems that the line names. */
const MAX_NAMED = 3;

/** The command. */
export const health: Command = {
  help: `baton health [GROUP] [-c FILE | --url URL] [--json]

Prints one line in the plugin format of monitoring systems (Nagios, Icinga,
Checkmk, Zabbix): the verdict, the most urgent problems, the first step to take,
and performance data.
With GROUP, only that group's problems are considered.

${CONFIG_HELP}
  --url URL          an agent's API address, such as http://127.0.0.1:7711
${JSON_HELP}

Exit status: 0 ok, 1 warning, 2 critical, 3 unknown (no agent responded, or the
arguments are invalid).`,
  options: { string: ["config", "url"], args: ["GROUP?"] },

  async run(argv) {
    try {
      const options = readOptions("health", argv, health.options);
      // Some monitoring systems treat standard error as the result, so the client is quiet.
      const status = await quickStatus(options) ??
        await (await (await import("./agent_client.ts")).AgentClient.find(options, true)).status();
      const { line, exit, ...rest } = healthOf(status, options.args[0]);
      printResult(options, { line, ...rest }, () => line);
      return exit;
    } catch (thrown) {
      // Monitoring systems read standard output, and would take the usual exit status 2 to mean critical.
      const { describeFailure, failureOf } = await import("./failure.ts");
      const failure = failureOf(describeFailure(thrown));
      const line = `BATON UNKNOWN: ${oneLine(failure.error)}`;
      printResult(
        { boolean: () => asksJson(argv) },
        { line, verdict: "unknown", problems: [], ...failure },
        () => line,
      );
      return EXIT.unknown;
    }
  },
};

/** The health of a cluster, or of a group. */
export interface Health {
  /** The line for monitoring systems. */
  line: string;
  exit: number;
  verdict: Verdict | "unknown";
  /** Most urgent first; notices are left out. */
  problems: DescribedProblem[];
}

/** Returns the line and the exit status for the whole cluster, or for one group. */
export function healthOf(status: Status, group?: string): Health {
  const { view, cluster, server } = status;
  const wanted = view.groups.filter(({ name }) => group === undefined || name === group);
  if (group !== undefined && wanted.length === 0) {
    const groups = view.groups.map(({ name }) => name).join(", ");
    const line = `BATON UNKNOWN: cluster "${cluster}" has no group ${group}; its groups: ${groups || "none"}`;
    return { line, exit: EXIT.unknown, verdict: "unknown", problems: [] };
  }
  const all = problemsOf(status);
  const problems = (group === undefined ? all : problemsAbout(all, group)).filter(({ severity }) =>
    severity !== "notice"
  );
  const verdict = verdictOf(problems);
  const described = problems.map(describeProblem);
  const more = problems.length - MAX_NAMED;
  const [first] = described;
  const stop = all.find(({ kind, subject }) => kind === "group-stopped" && subject.name === group);
  const stopped = stop ? `stopped (${describeProblem(stop).todo[0]})` : "stopped";
  const summary = first
    ? `${described.slice(0, MAX_NAMED).map(({ what }) => what).join("; ")}${
      more > 0 ? `; and ${more} more` : ""
    }. To do: ${first.todo[0]}`
    : group === undefined
    ? `cluster "${cluster}" has no problems, as seen from ${server}`
    : `${group} is ${wanted[0]!.carrier === null ? stopped : `online on ${wanted[0]!.carrier}`}`;
  const { visible, total, majority } = view.votes;
  const count = (severity: string) => problems.filter((problem) => problem.severity === severity).length;
  const online = wanted.filter((one) => serves(status, one)).length;
  // 'label'=value;warning;critical;minimum;maximum. A range `N:` alarms below N.
  const data = [
    `critical=${count("critical")};;0;0`,
    `warning=${count("warning")};0;;0`,
    `groups_online=${online};;;0;${wanted.length}`,
    `votes=${visible.length};;${majority}:;0;${total}`,
    ...wanted.flatMap(({ name, leaseLeftMs }) =>
      leaseLeftMs === null ? [] : [`'lease_${name.replace(/['=]/g, "_")}'=${leaseLeftMs / 1_000}s`]
    ),
  ];
  const line = `BATON ${verdict.toUpperCase()}: ${oneLine(summary)} | ${data.join(" ")}`;
  return { line, exit: EXIT[verdict], verdict, problems: described };
}

/** Returns the text on one line and without `|`, which starts the performance data. */
function oneLine(text: string): string {
  return text.replace(/\s+/g, " ").replaceAll("|", "/");
}
