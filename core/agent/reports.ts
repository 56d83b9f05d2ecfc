/**
 * The types of the status fields that features fill in. The status format is a public interface, so they are declared
 * next to `view.ts`, and remain even if a feature is removed.
 *
 * @module
 */
import type { HeartbeatConfig } from "../cluster/protocol/message.ts";
import type { FailedChange, ReloadWait } from "../cluster/reasons/configuration.ts";
import type { Finding } from "../plugin/finding.ts";
import type { OutageEvidence } from "../messages/outage.ts";
import type { WithText } from "../messages/view.ts";

/**
 * The latest preflight results, and which servers could run each group.
 *
 * @api Preflight
 */
export interface PreflightState {
  /** The latest report of this server; null until there was one. */
  own: PreflightReport | null;
  /** The latest reports of the others, by their names. */
  peers: Record<string, PreflightReport>;
  /** The readiness of each server of each group. */
  readiness: Readiness[];
}

/**
 * The results of one server's preflight checks.
 *
 * @api PreflightReport
 */
export interface PreflightReport {
  /** The server that was checked. */
  server: string;
  /** The server's version of Baton. */
  version: string;
  /** The SHA-256 of the server's cluster.yaml. */
  digest: string;
  /** The sequence number of this preflight since the agent started. */
  run: number;
  /** When the preflight finished (ISO 8601). */
  at: string;
  /** How long the preflight took, in milliseconds. */
  elapsedMs: number;
  findings: ReportedFinding[];
}

/**
 * A finding, with the group that it concerns: one group, `*` for all of them, or null for none (the cluster as a
 * whole).
 */
export interface ReportedFinding extends Omit<Finding, "missing"> {
  /** The affected group; `*` means all groups. */
  group: string | null;
}

/** The readiness of a server to take a group; null when there is no report. */
export interface Readiness {
  /** The name of the group. */
  group: string;
  /** The server that might take over the group. */
  server: string;
  /** True if the server could run the group; null if unknown. */
  ready: boolean | null;
  /** The server's readiness, as a sentence. */
  message: string;
}

/**
 * The state of this server's configuration.
 *
 * @api File
 */
export interface FileView extends HeartbeatConfig {
  /** The operator who applied the configuration, or the reason for a rollback. */
  by: string;
  /** Present if the configuration is the automatic undo of a change with which a group did not start. */
  undoes?: FailedChange;
  /** The condition that the agent waits for before it runs the new configuration; null if there is none. */
  waits: WithText<ReloadWait> | null;
  /** The configuration state that each other server last reported. */
  others: PeerFile[];
}

/** Another server's configuration version, as it last reported it. */
export interface PeerFile extends HeartbeatConfig {
  /** The name of the other server. */
  server: string;
}

/**
 * A group's latest outage, as `baton why` reports it, and its outage totals.
 *
 * @api GroupChanges
 */
export interface GroupChanges {
  /** Null if the history has none. */
  latest: LatestChange | null;
  /** The number of outages of the group since the agent started. */
  outages: number;
  /** The total duration of the group's outages, in milliseconds. */
  outagesMs: number;
  /** The number of failovers and switchovers of the group since the agent started. */
  failovers: number;
}

/** The latest change of a group. */
export interface LatestChange {
  /** The active server before the change; null if unknown. */
  from: string | null;
  /** The active server after the change; null if the group is down. */
  to: string | null;
  /** The time since service resumed or, if the group is still down, since it went down, in milliseconds. */
  agoMs: number;
  /** The upper bound of the outage, in milliseconds; null if unknown or still ongoing. */
  outageMs: number | null;
  /** How much shorter than `outageMs` the outage may have been, in milliseconds; null if unknown. */
  laterMs: number | null;
  /**
   * The additional outage for clients that could not reach `from` while it was cut off from the cluster, in
   * milliseconds.
   */
  cutOffMs: number;
  /** The operator whose drill caused the change; null if it was not a drill. */
  drill: string | null;
  /**
   * How the start of the outage was determined: failed, stopped, switch, agent-ended, ended or silent.
   *
   * @open
   */
  how: OutageEvidence | null;
}
