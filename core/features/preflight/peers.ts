/**
 * The preflight checks that compare this server with the others: clocks, configurations, versions, and whether each
 * interconnect path works in both directions.
 *
 * @module
 */
import type { PreflightReport } from "../../agent/reports.ts";
import { measured } from "../../base/durations.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { errorFinding, type Finding, okFinding, unknownFinding, warningFinding } from "../../plugin/finding.ts";

/** A path of the interconnect that this server should receive heartbeats on. */
export interface InboundPath {
  server: string;
  path: number;
  /** The address that the sender listens on. */
  address: string;
  /** The milliseconds since the last authentic packet arrived on it; null: none ever has. */
  silentMs: number | null;
}

/** The answer of another server. */
export interface PeerAnswer {
  server: string;
  version: string;
  digest: string;
  /** The difference between its wall clock and ours, in milliseconds; positive when it is ahead. */
  offsetMs: number;
  /** The part of that difference that the network may have caused, in milliseconds. */
  uncertaintyMs: number;
  /** The paths on which it receives. */
  paths: InboundPath[];
  /** Its latest preflight; null until there was one. */
  report: PreflightReport | null;
}

/** This server's own state, and what it has collected from the other servers. */
export interface PeerSurvey {
  server: string;
  version: string;
  digest: string;
  /** How long a path must be silent to count as down, in milliseconds. */
  deadMs: number;
  /** The paths on which this server receives. */
  paths: InboundPath[];
  /** Servers whose packets arrive but can't be used, each with the reason. */
  unclear: ReadonlyMap<string, string>;
  /** The answers of the other servers, or the reason why one did not answer. */
  answers: ReadonlyMap<string, PeerAnswer | string>;
}

/** With a larger clock difference, the timestamps in the servers' journals can't be compared. */
const SKEW_WARNING_MS = 2_000;
/** Just below the clock error of five minutes at which AWS rejects requests. */
const SKEW_ERROR_MS = 240_000;

/** Returns the findings of this server about the others. */
export function peerFindings(survey: PeerSurvey): Finding[] {
  return [...survey.answers].flatMap(([server, answer]) => [
    ...unusablePacketFindings(survey, server),
    ...pathFindings(survey, server, answer),
    ...(typeof answer === "string"
      ? [noResponseFinding(survey, server, answer)]
      : [clockFinding(answer), ...configAndVersionFindings(survey, answer)]),
  ]);
}

/**
 * Reports a server that did not respond. Heartbeats use UDP and requests TCP, and a firewall may block only one of
 * them.
 */
function noResponseFinding(survey: PeerSurvey, server: string, why: string): Finding {
  const unknown = "its clock, configuration and interconnect paths can't be checked";
  if (!survey.paths.some((path) => path.server === server && !isDead(survey, path))) {
    return unknownFinding(
      server,
      FAULT_CODES.path,
      `${server} did not respond (${why}), so ${unknown}`,
      `run baton status on ${server} to see whether its agent is running`,
    );
  }
  return warningFinding(
    server,
    FAULT_CODES.path,
    `heartbeats from ${server} arrive, but requests to it fail (${why}), so ${unknown}, and no configuration ` +
      "change can be applied",
    `allow TCP as well as UDP to the interconnect port of ${server} in security groups, network ACLs, and the ` +
      "firewalls of both servers",
  );
}

function unusablePacketFindings(survey: PeerSurvey, server: string): Finding[] {
  const why = survey.unclear.get(server);
  if (why === undefined) return [];
  const remedy = `fix this soon: ${server} does not count towards quorum while its packets can't be used. If quorum ` +
    `relies on a tie-breaker, the groups on ${server} also can't fail over, because ` +
    "they might still be running there";
  return [errorFinding(server, FAULT_CODES.unclear, `packets arrive from ${server} but can't be used: ${why}`, remedy)];
}

function pathFindings(survey: PeerSurvey, server: string, answer: PeerAnswer | string): Finding[] {
  const inbound = survey.paths.filter((path) => path.server === server).map((path) =>
    [server, survey.server, path] as const
  );
  const silent = typeof answer === "string";
  const outbound = (silent ? [] : answer.paths).filter((path) => path.server === survey.server)
    .map((path) => [survey.server, server, path] as const);
  // A server that is down is silent on all paths, and is reported as down instead.
  const isDown = silent && inbound.every(([, , path]) => isDead(survey, path));
  if (isDown) return [];
  return [...inbound, ...outbound].map(([from, to, path]) => {
    const subject = `${from} -> ${to}`;
    const pathName = `interconnect path ${path.path + 1} (from ${path.address}, UDP)`;
    if (!isDead(survey, path)) return okFinding(subject, `${pathName} is up`);
    const since = path.silentMs === null
      ? "no heartbeat has ever arrived"
      : `no heartbeat has arrived for ${measured(path.silentMs)}`;
    return warningFinding(
      subject,
      FAULT_CODES.path,
      `${pathName} is down: ${since}`,
      `allow UDP to the interconnect port of ${to} in security groups, network ACLs, and the firewalls of both ` +
        "servers",
    );
  });
}

function isDead({ deadMs }: PeerSurvey, { silentMs }: InboundPath): boolean {
  return silentMs === null || silentMs > deadMs;
}

function clockFinding({ server, offsetMs, uncertaintyMs }: PeerAnswer): Finding {
  const minSkewMs = Math.max(0, Math.abs(offsetMs) - uncertaintyMs);
  const shown = `the clock of ${server} is ${measured(Math.abs(offsetMs))} ${offsetMs >= 0 ? "ahead" : "behind"}`;
  const remedy = "run an NTP client on both servers; on EC2 the time service is at 169.254.169.123";
  if (minSkewMs >= SKEW_ERROR_MS) {
    return errorFinding(
      server,
      FAULT_CODES.clock,
      `${shown}; AWS rejects requests from a machine whose clock is off by 5 minutes`,
      remedy,
    );
  }
  if (minSkewMs >= SKEW_WARNING_MS) {
    const harmless = "Baton's decisions are not affected, but the servers' journal timestamps can't be compared";
    return warningFinding(server, FAULT_CODES.clock, `${shown}; ${harmless}`, remedy);
  }
  return okFinding(server, `${shown} (measurement uncertainty ${measured(uncertaintyMs)})`);
}

function configAndVersionFindings(survey: PeerSurvey, { server, digest, version }: PeerAnswer): Finding[] {
  return [
    digest === survey.digest
      ? okFinding(server, `${server} has the same cluster.yaml as ${survey.server}`)
      : warningFinding(
        server,
        FAULT_CODES.differs,
        `cluster.yaml differs between ${server} (checksum ${digest.slice(0, 12)}) and ${survey.server} ` +
          `(checksum ${survey.digest.slice(0, 12)})`,
        "copy the same cluster.yaml to all servers and restart their agents; put options that differ between servers " +
          "under `individually`",
      ),
    version === survey.version
      ? okFinding(server, `${server} runs the same version of Baton as ${survey.server} (${version})`)
      : warningFinding(
        server,
        FAULT_CODES.differs,
        `${server} runs Baton ${version}, but ${survey.server} runs ${survey.version}`,
        "finish the upgrade: all servers should run the same version",
      ),
  ];
}
