/**
 * The preflight checks of what the configuration requires of this machine, apart from its plugins: interconnect
 * addresses, recovery scripts, and the watchdog. These are otherwise used only when an agent starts or something has
 * failed, which is too late to find a problem.
 *
 * @module
 */
import type { ReportedFinding } from "../../agent/reports.ts";
import { duration } from "../../base/durations.ts";
import type { ServerConfig } from "../../config/config.ts";
import type { Os } from "../../os/os.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { errorFinding, type Finding, findingOfThrown, okFinding, warningFinding } from "../../plugin/finding.ts";
import { canonicalIp, isLoopback } from "../../base/ip_address.ts";
import { programFinding } from "../../plugin/program_finding.ts";
import { withGroupStorage } from "./group_storage.ts";
import type { PreflightParts } from "./parts.ts";

/** The timeout for queries to the operating system. */
const OS_QUERY_TIMEOUT_MS = 10_000;

/** The configuration key for the command of each recovery step. */
const STEPS = {
  script: "recovery.script",
  reactivation: "recovery.before.reactivation",
  failover: "recovery.before.failover",
  finalAction: "recovery.before.finalAction",
} as const;

/** Runs all three checks. */
export async function prerequisiteFindings(parts: PreflightParts): Promise<ReportedFinding[]> {
  const found = await Promise.all([addressFindings(parts), watchdogFindings(parts), scriptFindings(parts)]);
  return found.flat();
}

/** An agent does not start when it can't listen on one of its addresses. */
async function addressFindings(
  { config, server, os, bounded }: Pick<PreflightParts, "config" | "server" | "os" | "bounded">,
): Promise<ReportedFinding[]> {
  const wanted = config.servers.find(({ name }) => name === server)?.interconnect.map(({ host }) => host)
    .filter((host) => !isLoopback(host)) ?? [];
  if (wanted.length === 0) return [];
  const subject = `interconnect of ${server}`;
  const findings = await bounded(OS_QUERY_TIMEOUT_MS, (signal) => os.nics(signal)).then(
    (nics) => wanted.map((host) => addressFinding(subject, host, nics)),
    (thrown) => [findingOfThrown(subject, thrown)],
  );
  return findings.map((finding) => ({ ...finding, group: "*" }));
}

function addressFinding(
  subject: string,
  host: ServerConfig["interconnect"][number]["host"],
  nics: Awaited<ReturnType<Os["nics"]>>,
): Finding {
  const nic = nics.find(({ addresses }) => addresses.some(({ ip }) => canonicalIp(ip) === canonicalIp(host)));
  if (nic !== undefined) return okFinding(subject, `${host} is on ${nic.name}`);
  const has = nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip)).filter((ip) => !isLoopback(ip));
  return errorFinding(
    subject,
    FAULT_CODES.port,
    `${host} is not an address of this machine (it has ${has.join(", ") || "none"}), so the agent can't start`,
    "correct the interconnect address of this server, or check another server with --server NAME",
  );
}

/** Checks only what can be determined without opening the device, because opening it starts the watchdog. */
async function watchdogFindings({ config: { watchdog }, os, bounded }: PreflightParts): Promise<ReportedFinding[]> {
  if (watchdog === undefined) return [];
  const { device: name, required } = watchdog;
  const subject = `watchdog ${name}`;
  const device = os.watchdog(name);
  const remedy = required
    ? "or set `watchdog.required` to false in cluster.yaml, so that the agent starts without the watchdog"
    : "until then the agent runs without a watchdog";
  const missing = (message: string, remedy: string) =>
    (required ? errorFinding : warningFinding)(subject, FAULT_CODES.watchdog, message, remedy);
  const finding = device === null
    ? missing(`${os.name} has no watchdog devices`, "remove the key `watchdog` from cluster.yaml")
    : await bounded(OS_QUERY_TIMEOUT_MS, () => device.facts()).then(
      ({ identity, timeoutMs }) => okFinding(subject, `the device exists (${identity}, ${duration(timeoutMs)})`),
      (thrown) =>
        missing(
          (thrown as Error).message,
          `load the watchdog driver (modprobe softdog if there is no hardware watchdog); ${remedy}`,
        ),
    );
  return [{ ...finding, group: required ? "*" : null }];
}

/** Checks the programs of the recoveries of all monitors that run here. */
async function scriptFindings(parts: PreflightParts): Promise<ReportedFinding[]> {
  const { config, server } = parts;
  const checks = config.monitors.filter(({ servers }) => servers === undefined || servers.includes(server))
    .flatMap((monitor) =>
      Object.entries(monitor.scripts ?? {}).map(([step, { command }]) =>
        withGroupStorage(
          parts,
          monitor,
          async () => [await programFinding(monitor.name, STEPS[step as keyof typeof STEPS], command)],
        )
      )
    );
  return (await Promise.all(checks)).flat().map((finding) => ({ ...finding, group: null }));
}
