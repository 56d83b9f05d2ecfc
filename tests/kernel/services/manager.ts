/**
 * The program that keeps the service available, as the events need to know it.
 *
 * @module
 */
import type { Guest } from "../lab/guest.ts";

/** The managers that the scorecard compares. Only `main` is judged. */
export const COLUMNS = ["single", "0.2.0", "main", "pacemaker"] as const;
export type Column = typeof COLUMNS[number];

/** Baton, Pacemaker, or only systemd on a single server. */
export interface Manager {
  /** The port outside the servers that decides between them: the witness, or the fence. */
  readonly thirdPort: number;
  /** Returns whether it is at rest, and could fail over. */
  isReady(): Promise<boolean>;
  /** Does what an operator does after repairing a failed service. */
  reset(): Promise<unknown>;
  /** The file that it reads at boot, and a script of `sed` that puts a typo into it. */
  readonly configuration?: { path: string; typo: string };
  readonly cluster?: ClusterManager;
  /** Returns the verdict of `baton health` on a server. */
  health?(guest: Guest): Promise<Verdict>;
  /** Returns the length of the outage that it reports for the time since `fromMs`, in milliseconds. */
  toldMs?(fromMs: number, cutsClient: boolean): Promise<number>;
}

/** `unknown`: no agent answers. */
export type Verdict = "ok" | "warning" | "critical" | "unknown";

/** A script that fails to start and to stop. It is also an OCF agent. */
export const BROKEN_SCRIPT = "/usr/lib/ocf/resource.d/heartbeat/broken";

/** The operations that a single server lacks. */
export interface ClusterManager {
  readonly unit: string;
  readonly heartbeatPort: number;
  /** Returns a command that sends a signal to its daemons on a server. */
  signal(name: "KILL" | "STOP" | "CONT"): string;
  move(to: Guest): Promise<void>;
  /** Replaces the check by one that logs in with a password. */
  useLoginCheck(): Promise<unknown>;
  /** Adds a group that runs {@linkcode BROKEN_SCRIPT}, preferably on `active`. */
  addBrokenGroup(active: Guest): Promise<unknown>;
}

/** The silence after which both take a server for dead, in milliseconds: that of `timing: standard`. */
export const DETECTION_MS = 10_000;

/** Returns a drop-in for a unit, so that its output outlives a loss of power as `NAME.log` in the folder of the lab. */
export function logToHost({ name }: Guest): string {
  return `[Service]\nStandardOutput=append:/host/${name}.log\n`;
}
