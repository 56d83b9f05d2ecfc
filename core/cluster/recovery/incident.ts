/**
 * Keeps a group from failing over endlessly when its check fails on every server. An *incident* lasts from the moment a
 * server gives up on a check until that check passes on any server. The servers share the list of where it has failed,
 * so that the group tries each of them and then stays up where it is.
 *
 * The server that runs the group, or ran it last, has the authoritative list, and the standbys copy it. They don't copy
 * from each other, which could revive an incident that is over. Only an agent that has just started accepts a standby's
 * list. The list has no effect on safety: losing it only costs another round of failovers.
 *
 * @module
 */
import { effectiveVoteRecord, type HeartbeatGroup, type HeartbeatIncident } from "../protocol/message.ts";
import type { Peers } from "../protocol/peers.ts";
import type { MonitorSpec } from "../spec.ts";

/** The first and the longest delay before another attempt to recover a service that is left running. It doubles. */
export const INCIDENT_RETRY_DELAY = { firstMs: 60_000, mostMs: 3_600_000 } as const;

/** The incident of one monitor, as one server knows it. */
export interface Incident {
  /** The servers that have given up on the check. Empty if there is no incident. */
  failedOn: readonly string[];
  /** The number of this server's further attempts, and when the next one is due; null if none is scheduled. */
  retries: number;
  retryMs: number | null;
  /** True if the next failover may go to a server on which the check has failed. */
  revisits: boolean;
}

/** Returns the state without an incident. */
export function noIncident(): Incident {
  return { failedOn: [], retries: 0, retryMs: null, revisits: false };
}

/** Adds a server on which the check has failed. */
export function addFailed(incident: Incident, server: string): void {
  if (!incident.failedOn.includes(server)) incident.failedOn = [...incident.failedOn, server].sort();
}

/** Returns whether the delay before the next attempt is over. The first call starts the delay. */
export function isRetryDue(incident: Incident, nowMs: number): boolean {
  incident.retryMs ??= nowMs +
    Math.min(INCIDENT_RETRY_DELAY.mostMs, INCIDENT_RETRY_DELAY.firstMs * 2 ** incident.retries);
  return nowMs >= incident.retryMs;
}

/** The reports of the other servers on the incidents of one group. */
export class IncidentReports {
  constructor(
    private readonly peers: Peers,
    private readonly group: string,
    private readonly servers: readonly string[],
  ) {}

  /**
   * Returns the report that replaces `known`; "over" if the group is online on a server that has no incident.
   * `isNewAgent`: the reports of standbys count too.
   */
  read(monitor: MonitorSpec, known: Incident, isNewAgent: boolean): HeartbeatIncident | "over" | undefined {
    let latest: { epoch: number; report: HeartbeatIncident } | undefined;
    for (const server of this.servers) {
      const groupReport = this.peers.isReachable(server) ? this.peers.groupReport(server, this.group) : undefined;
      if (!groupReport) continue;
      const report = reportIn(groupReport, monitor);
      if (groupReport.status === "online") return report ?? "over";
      if (
        !this.#reportsIncidents(server) && !known.failedOn.includes(server) &&
        hasGivenUp(server, groupReport, monitor, known)
      ) {
        return { monitor: monitor.name, failedOn: [...known.failedOn, server] };
      }
      const { holder, won, epoch } = effectiveVoteRecord(groupReport);
      if (report && (isNewAgent || (holder === server && won)) && epoch > (latest?.epoch ?? -1)) {
        latest = { epoch, report };
      }
    }
    return latest?.report;
  }

  /**
   * Returns the servers to which a failover would not help, because the check has failed there. If the monitor also
   * runs on standbys, a server counts only while it still reports the incident, since the check may pass there again.
   */
  futileServers(monitor: MonitorSpec, { failedOn, revisits }: Incident): readonly string[] {
    if (revisits) return [];
    if (monitor.timing === "active") return failedOn;
    return failedOn.filter((server) =>
      !this.#reportsIncidents(server) || reportIn(this.peers.groupReport(server, this.group), monitor)
    );
  }

  /**
   * Returns whether a peer's version of Baton reports incidents. The versions that do are those that set the heartbeat
   * flag `waivers`.
   */
  #reportsIncidents(server: string): boolean {
    return this.peers.heartbeat(server)?.waivers === true;
  }
}

function reportIn(groupReport: HeartbeatGroup | undefined, { name }: MonitorSpec): HeartbeatIncident | undefined {
  return groupReport?.incidents?.find(({ monitor }) => monitor === name);
}

/**
 * Returns whether a peer that reports no incidents (an earlier version of Baton) has given up on the check. That is
 * inferred from a failed start during an incident, or from a failover that this monitor has requested there and that no
 * server has carried out yet (`version > served`).
 */
function hasGivenUp(
  server: string,
  groupReport: HeartbeatGroup,
  { name }: MonitorSpec,
  { failedOn }: Incident,
): boolean {
  const { intent: { by, version }, served, status } = groupReport;
  if (status === "online-failure" && failedOn.length > 0) return true;
  return version > served && typeof by === "object" && by.kind === "recovery" && by.monitor === name &&
    by.server === server;
}
