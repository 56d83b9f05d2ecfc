/**
 * The parts of the status that features fill in. Their form is public, so it stands beside the view and outlives them.
 *
 * @module
 */
import type { FileNews } from "../cluster/protocol/message.ts";
import type { FileWait } from "../cluster/reasons/file.ts";
import type { Finding } from "../plugin/finding.ts";
import type { OutageEvidence } from "../sentences/outage.ts";
import type { Worded } from "../sentences/view.ts";

/** The preflights for the status. */
export interface PreflightState {
  /** The latest report of this server; null until there was one. */
  own: PreflightReport | null;
  /** The latest reports of the others, by their names. */
  peers: Record<string, PreflightReport>;
  /** The readiness of each server of each group. */
  readiness: Readiness[];
}

/** The preflight of one server. */
export interface PreflightReport {
  server: string;
  /** The version of Baton. */
  version: string;
  /** The SHA-256 of its cluster.yaml in hex. */
  digest: string;
  /** Counts the preflights since the agent started. */
  run: number;
  /** The wall clock time at its end, ISO 8601. */
  at: string;
  elapsedMs: number;
  findings: ReportedFinding[];
}

/**
 * A finding, with the group that it concerns: one group, `*` for all of them, or null for none (the cluster as a
 * whole).
 */
export interface ReportedFinding extends Finding {
  group: string | null;
}

/** The readiness of a server to take a group; null when there is no report. */
export interface Readiness {
  group: string;
  server: string;
  ready: boolean | null;
  /** "ready to take failover1", or what would fail. */
  message: string;
}

/** The file as the status shows it. */
export interface FileView extends FileNews {
  /** The operator who applied the file, or the reason for a rollback. */
  by: string;
  /** The condition for which the agent waits before it runs the committed or the edited file; null if there is none. */
  waits: Worded<FileWait> | null;
  others: PeerFile[];
}

/** The file of one server as another server knows it. */
export interface PeerFile extends FileNews {
  server: string;
}

/** The changes of a group. */
export interface GroupChanges {
  /** Null if the history has none. */
  latest: LatestChange | null;
  /** How often the group was down since the agent started, and for how long all in all, in milliseconds. */
  outages: number;
  outagesMs: number;
  /** How often another server took it since the agent started. */
  failovers: number;
}

/** The latest change of a group. */
export interface LatestChange {
  /** The server that carried it before; null if the history knows none. */
  from: string | null;
  /** The server that carries it since; null if it is down. */
  to: string | null;
  /** How long clients have been served again, or without the group. In milliseconds. */
  agoMs: number;
  /** The longest that clients can have been without it, in milliseconds; null if this is not known, or not over. */
  outageMs: number | null;
  /** How much shorter that may have been, in milliseconds; null if nobody knows. */
  laterMs: number | null;
  /**
   * How much longer clients were without it that could not reach `from` either while no majority heard it. In
   * milliseconds; 0 if one heard it all the time.
   */
  cutOffMs: number;
  /** The operator whose drill caused it; null if no drill did. */
  drill: string | null;
  /** The evidence for the beginning of the outage; null if it is not known. */
  how: OutageEvidence | null;
}
