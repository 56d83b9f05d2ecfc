/**
 * The program that keeps the service available, as the faults need to know it.
 *
 * @module
 */
import type { Guest } from "../lab/guest.ts";

/** Baton or Pacemaker, installed on both servers. */
export interface Manager {
  /** The port outside the servers that decides between them. A blip cuts it off too. */
  readonly thirdPort: number;
  /** Returns a command that sends a signal to its daemons on a server. */
  signal(name: "KILL" | "STOP" | "CONT"): string;
  move(to: Guest): Promise<void>;
  /** Returns whether it is at rest, and could fail over. The lab waits for this, and judges nothing by it. */
  isReady(): Promise<boolean>;
  /** Returns the length of the outage that it tells for the time since `fromMs`, in milliseconds. */
  toldMs?(fromMs: number, cutsClient: boolean): Promise<number>;
}

/** The silence after which both take a server for dead, in milliseconds: that of `timing: standard`. */
export const DETECTION_MS = 10_000;

/** Returns a drop-in for a unit, so that its output outlives a loss of power as `NAME.log` in the folder of the lab. */
export function logToHost({ name }: Guest): string {
  return `[Service]\nStandardOutput=append:/host/${name}.log\n`;
}
