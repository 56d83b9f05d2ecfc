/**
 * The interface through which the events of the services lab control a cluster manager: Baton, or one of its baselines.
 *
 * @module
 */
import type { Guest } from "../../kit/guests/guest.ts";

/** The managers that the scorecard compares. Only `baton` is judged. */
export const COLUMNS = ["single", "script", "pacemaker", "baton"] as const;
export type Column = typeof COLUMNS[number];

/** The servers by their roles. */
export interface Roles {
  active: Guest;
  /** A single server has none. */
  standby: Guest | undefined;
  /** The main process of the service. */
  pid: number;
}

/** Baton, Pacemaker, a script, or only systemd on a single server. */
export interface Manager {
  /** The port outside the servers that decides between them: the witness, or the fence. */
  readonly thirdPort: number;
  /** Returns whether it has settled, and could fail over. */
  isReady(): Promise<boolean>;
  /** Does what an operator does after repairing a failed service. */
  reset(): Promise<unknown>;
  move?(roles: Roles): Promise<unknown>;
  /**
   * Notifies the script of an event, and waits for its remedy. The other managers have to detect the event themselves.
   */
  tell?(remedy: "restart" | "take over" | "move", roles: Roles): Promise<unknown>;
  /** Returns a command that sends a signal to its daemons on a server. */
  signal?(name: "KILL" | "STOP" | "CONT"): string;
  /** Has the check of PostgreSQL run a query, with the same interval and timeout. */
  useQueryCheck?(query: string): Promise<unknown>;
  readonly baton?: BatonOperations;
  /** Returns the verdict of `baton health` on a server. */
  health?(guest: Guest): Promise<Verdict>;
  /** Returns the length of the outage that it reports for the time since `fromMs`, in milliseconds. */
  toldMs?(fromMs: number, cutsClient: boolean): Promise<number>;
}

/** `unknown`: no agent answers. */
export type Verdict = "ok" | "warning" | "critical" | "unknown";

/** A script that fails to start and to stop. */
export const BROKEN_SCRIPT = "/opt/lab/broken";

/** The operations of the events that only Baton goes through. */
export interface BatonOperations {
  /** Replaces the check by one that logs in with a password. */
  useLoginCheck(): Promise<unknown>;
  /** Returns the longest time from a hang to its restart or failover according to `baton check`, in milliseconds. */
  predictedHangMs(): Promise<number>;
  /** Adds a group that runs {@linkcode BROKEN_SCRIPT}, preferably on `active`. */
  addBrokenGroup(active: Guest): Promise<unknown>;
}

/** The detection time of both Baton and Pacemaker: that of `timing: standard`. */
export const DETECTION_MS = 10_000;
