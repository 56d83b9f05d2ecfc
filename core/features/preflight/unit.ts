/**
 * The preflight check of the agent's systemd unit: what systemd kills together with the agent, when it kills, and
 * whether it restarts an agent that has exited. After the final action `stop-service`, the agent is meant to stay down
 * until an operator has investigated. An agent that systemd restarts within seconds would bring back what it has just
 * taken down, again and again.
 *
 * @module
 */
import { duration } from "../../base/durations.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { SERVICE_NAME } from "../../os/service_manager.ts";
import { type Finding, okFinding, unknownFinding, warningFinding } from "../../plugin/finding.ts";
import type { PreflightParts } from "./parts.ts";

/** The unit that is checked when no agent runs. The example unit has this name. */
const DEFAULT_UNIT = "baton.service";
/** A directory that exists when systemd manages the machine. */
const SYSTEMD = "/run/systemd/system";
/** The timeout for queries to the service manager. */
const QUERY_TIMEOUT_MS = 5_000;

/** The exit status of an agent after a final action, as in `baton run --help`. */
const FINAL_ACTION = "3";
/** The values of `Restart=` that restart an agent that has failed. */
const RESTARTS = ["always", "on-failure"];

const PROPERTIES = [
  "LoadState",
  "User",
  "KillMode",
  "OOMPolicy",
  "TimeoutStopUSec",
  "RuntimeMaxUSec",
  "Restart",
  "RestartPreventExitStatus",
] as const;

/** The properties of a unit, as systemd shows them. */
export type UnitProperties = Readonly<Partial<Record<(typeof PROPERTIES)[number], string>>>;

/** Checks that Windows restarts the agent after a failure. The installer of release 0.2.0 removed that setting. */
async function windowsFindings(os: PreflightParts["os"], signal: AbortSignal): Promise<Finding[]> {
  if (await os.serviceState(SERVICE_NAME, signal) === "missing") return [];
  const subject = `service ${SERVICE_NAME}`;
  return (await os.selfStarts?.(SERVICE_NAME, signal))?.afterFailure
    ? [okFinding(subject, "Windows restarts the agent after a failure")]
    : [
      warningFinding(
        subject,
        FAULT_CODES.unit,
        "Windows would not restart an agent that fails",
        "run baton install again",
      ),
    ];
}

/** Checks the unit of this agent. Returns nothing when systemd does not manage the machine. */
export async function unitFindings(
  { config, os, bounded, peers }: Pick<PreflightParts, "config" | "os" | "bounded" | "peers">,
  systemd = SYSTEMD,
): Promise<Finding[]> {
  if (os.name === "windows") {
    return await bounded(QUERY_TIMEOUT_MS, (signal) => windowsFindings(os, signal)).catch(() => []);
  }
  if (os.name !== "linux" || !await Deno.stat(systemd).then(() => true, () => false)) return [];
  // Only an agent (which has `peers`) uses its own unit. A command runs in an unrelated one, such as that of cloud-init
  // or Session Manager.
  const unit = (peers && await os.ownService?.()) ?? DEFAULT_UNIT;
  try {
    const { status, stdout, stderr } = await bounded(
      QUERY_TIMEOUT_MS,
      (signal) => os.exec(["systemctl", "show", unit, `--property=${PROPERTIES.join(",")}`], { signal }),
    );
    if (status !== 0) throw new Error(stderr.trim().split("\n").at(-1) || `systemctl exited with status ${status}`);
    const longestMs = Math.max(
      0,
      ...config.groups.map(({ resources }) => resources.reduce((sum, one) => sum + one.deactivateTimeoutMs, 0)),
    );
    return checkUnitProperties(unit, propertiesIn(stdout), longestMs);
  } catch (error) {
    return [
      unknownFinding(
        unit,
        FAULT_CODES.unit,
        `can't read the unit's settings from systemd: ${(error as Error).message}`,
      ),
    ];
  }
}

/** Returns what is wrong with a unit. `longestMs` is the longest time that a group may take to stop. */
export function checkUnitProperties(unit: string, properties: UnitProperties, longestMs: number): Finding[] {
  if (properties.LoadState !== "loaded") return [];
  const { User: user, KillMode: kill, OOMPolicy: oom, TimeoutStopUSec: stop, RuntimeMaxUSec: maxRuntime } = properties;
  const wrong: Finding[] = [];
  const warn = (line: string, message: string, correctSetting: string) =>
    wrong.push(
      warningFinding(
        unit,
        FAULT_CODES.unit,
        `with \`${line}\`, ${message}`,
        `set \`${correctSetting}\` in ${unit}, then run systemctl daemon-reload`,
      ),
    );
  if (kill === "control-group" || kill === "mixed") {
    warn(
      `KillMode=${kill}`,
      kill === "mixed"
        ? "whenever the agent exits, systemd kills the background processes launched by the groups' start scripts"
        : "stopping the agent also kills the stop scripts that it runs for its groups",
      "KillMode=process",
    );
  }
  if (oom === "stop" || oom === "kill") {
    warn(
      `OOMPolicy=${oom}`,
      oom === "kill"
        ? "when a process of a group runs out of memory, the kernel kills the agent and everything that it runs"
        : "when a process of a group runs out of memory, systemd stops the agent and all its groups",
      "OOMPolicy=continue",
    );
  }
  const stopMs = spanMs(stop);
  if (stopMs !== undefined && stopMs < longestMs) {
    warn(
      `TimeoutStopSec=${stop}`,
      `a group may take ${duration(longestMs)} to stop, but systemd kills the agent before that`,
      `TimeoutStopSec=${Math.ceil(longestMs / 1_000) + 60}`,
    );
  }
  if (maxRuntime !== undefined && spanMs(maxRuntime) !== undefined) {
    warn(
      `RuntimeMaxSec=${maxRuntime}`,
      "systemd stops the agent once it has run for that long, even when nothing is wrong",
      "RuntimeMaxSec=infinity",
    );
  }
  const { Restart: restart = "", RestartPreventExitStatus: prevents = "" } = properties;
  if (RESTARTS.includes(restart) && !prevents.split(/\s+/).includes(FINAL_ACTION)) {
    warn(
      `Restart=${restart}`,
      `when the agent exits deliberately after a failure (\`finalAction: stop-service\`, exit status ` +
        `${FINAL_ACTION}), systemd restarts it immediately, which causes a restart loop`,
      `RestartPreventExitStatus=${FINAL_ACTION}`,
    );
  }
  if (user !== undefined && user !== "" && user !== "root") {
    warn(
      `User=${user}`,
      "the helper process that stops the groups if the agent dies can't leave the agent's cgroup. As a result, " +
        "`systemctl kill` would kill the helper together with the agent. The groups would then keep running here " +
        "while another server takes them over",
      "User=root",
    );
  }
  return wrong.length > 0 ? wrong : [
    okFinding(
      unit,
      "the unit settings are correct: systemd stops the agent without killing its child processes, gives it " +
        "enough time to stop, and does not restart it after a deliberate exit (`finalAction: stop-service`)",
    ),
  ];
}

function propertiesIn(text: string): UnitProperties {
  return Object.fromEntries(
    text.split("\n").flatMap((line) => {
      const at = line.indexOf("=");
      return at < 0 ? [] : [[line.slice(0, at), line.slice(at + 1)]];
    }),
  );
}

const UNITS_MS: Readonly<Record<string, number>> = {
  us: 0.001,
  ms: 1,
  s: 1_000,
  min: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
};

/** Parses a time span as systemd prints it (`1min 30s`). Returns undefined when it is infinite or not understood. */
function spanMs(text: string | undefined): number | undefined {
  const parts = [...(text ?? "").matchAll(/([\d.]+)([a-z]+)/g)].map(([, count, unit = ""]) =>
    Number(count) * UNITS_MS[unit]!
  );
  return parts.length === 0 || parts.some((part) => !Number.isFinite(part)) ? undefined : parts.reduce((a, b) => a + b);
}
