/**
 * The `nagios` monitor: runs a Nagios plugin, as described in the Monitoring Plugins Development Guidelines.
 *
 * @module
 */
import { FAULT_CODES } from "../core/base/fault.ts";
import { isRelativePath } from "../core/base/relative_path.ts";
import type { ExecResult } from "../core/os/exec_result.ts";
import type { MonitorPlugin } from "../core/plugin/contract.ts";
import { programFinding } from "../core/plugin/program_finding.ts";
import { unknownVerdict, type Verdict } from "../core/plugin/verdict.ts";
import { lastLine, symptomOfStatus } from "./lib/program_verdict.ts";

/** The verdicts by exit status. Any other status means that the plugin could not check. */
const STATUSES = ["normal", "warning", "error"] as const;

/** One item of performance data: a label, which may be quoted, its value and its unit. The thresholds follow. */
const DATUM = /(?:^|\s)(?:'((?:[^']|'')+)'|([^\s'=]+))=([-+]?[\d.]+(?:e[-+]?\d+)?)([^\s;]*)/gi;

/** Maps a Nagios unit to the suffix of the measurement's name and the conversion factor. */
const UNITS = new Map<string, readonly [string, number]>([
  ["s", ["Ms", 1_000]],
  ["ms", ["Ms", 1]],
  ["us", ["Ms", 0.001]],
  ["%", ["_percent", 1]],
  ...["B", "KB", "MB", "GB", "TB"].flatMap((unit, power) =>
    [unit, unit.replace(/.(?=B)/, "$&i")].map((one) => [one, ["_bytes", 1_024 ** power]] as const)
  ),
]);

const nagios: MonitorPlugin<{ command: [string, ...string[]] }> = {
  kind: "monitor",
  observes: "service",
  description: "Runs a Nagios plugin. Exit status 0 means healthy, 1 a warning, 2 an error, and any other status an " +
    "unknown result. The plugin's performance data is recorded as measurements.",
  options: {
    command: { type: "strings", command: true, required: true, description: "the Nagios plugin and its arguments" },
  },
  defaults: { intervalMs: 60_000, timeoutMs: 60_000, retries: 1, startDelayMs: 0, timing: "always" },

  preflight: async ({ name, options: { command } }) => [await programFinding(name, "command", command)],

  validate: ({ command: [program] }) =>
    isRelativePath(program)
      ? [
        `the option \`command\` begins with the relative path ${program}; ` +
        "use an absolute path, or the name of a program in PATH",
      ]
      : [],

  async check({ options: { command }, signal, exec }) {
    try {
      // Other locales write numbers with a comma.
      return verdictOf(command[0], await exec(command, { env: { LC_NUMERIC: "C" } }));
    } catch (error) {
      signal.throwIfAborted();
      return unknownVerdict(error);
    }
  },
};

export default nagios;

function verdictOf(program: string, result: ExecResult): Verdict {
  // Performance data follows a `|` in the first line, and the first `|` in the remaining lines.
  const [first = "", ...later] = result.stdout.trim().split("\n");
  const measurements = measurementsIn([first, later.join("\n")].map((part) => part.split("|")[1] ?? "").join(" "));
  const status = STATUSES[result.status] ?? "unknown";
  return {
    status,
    message: first.split("|")[0]!.trim() || (lastLine(result) ?? `${program} exited with status ${result.status}`),
    ...status !== "normal" && { code: FAULT_CODES.program, symptom: symptomOfStatus(result.status) },
    ...Object.keys(measurements).length > 0 && { measurements },
  };
}

function measurementsIn(data: string): Record<string, number> {
  const all = [...data.matchAll(DATUM)].map(([, quoted, plain, value, unit]) => {
    const [suffix, factor] = UNITS.get(unit!) ?? ["", 1];
    return [`${plain ?? quoted!.replaceAll("''", "'")}${suffix}`, Number(value) * factor] as const;
  });
  return Object.fromEntries(all.filter(([, value]) => Number.isFinite(value)));
}
