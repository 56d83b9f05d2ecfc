/**
 * The record of an episode: all that the lab observed, which is all that the oracle judges. Times are in milliseconds
 * since the first step.
 *
 * @module
 */
import type { Brief } from "../../../core/status/brief.ts";
import type { Interval } from "../../kit/intervals.ts";
import type { Plan, Step } from "./plan.ts";

/** One process of a service. */
export interface Run {
  group: string;
  role: string;
  server: string;
  /** When it acted, in order. */
  actsMs: number[];
  /** Its latest state: `stopping` after SIGTERM, `done` if it exited without being killed. */
  phase: "working" | "stopping" | "done";
  /** The number of lines that it could not write to its output, if any. On Linux, SIGPIPE ends it instead. */
  lostLines?: number;
}

/** The state of the cluster at one moment. */
export interface Sample {
  atMs: number;
  /** The answers of the agents that gave one, by server. */
  agents: Record<string, Brief>;
  /** The server that served each group's client, if one did. */
  served: Record<string, string>;
  /** On AWS: the server to which the address led, if any. */
  leadsTo?: string;
}

/** A call that EC2 received. */
export interface ApiCall {
  atMs: number;
  server: string;
  action: string;
  kind: "read" | "dry run" | "change";
  /** `ok`, an error code, or the effect of a fault. */
  outcome: string;
}

/** A command that an operator typed. */
export interface Command extends Interval {
  step: Step;
  /** `lost`: its server was off, or went off. */
  status: number | "endless" | "lost";
  output: string;
  /** For an edit: whether the cluster ended up with it. */
  isApplied?: boolean;
}

/** How a group responds to a loss of quorum, as `baton check` and the status said before the first step. */
export interface Prediction {
  /** The longest loss that has no effect. */
  toleratesMs: number;
  /** True if a longer one only pauses it. */
  pauses: boolean;
  /** True if the operator was told that self-fencing may cost the machine. */
  warnsOfPower: boolean;
}

export interface EpisodeRecord {
  /** The time of the first step, as the logs write it. */
  zero: string;
  plan: Plan;
  predictions: Record<string, Prediction>;
  /** The active server of each group before the first step. */
  before: Record<string, string>;
  runs: Run[];
  samples: Sample[];
  commands: Command[];
  /** The servers that Baton turned off or rebooted. */
  powerActions: string[];
  /** Those of them that came before the final switchovers. */
  earlyPowerActions: string[];
  /** The agents' logs, the system journals and the output of commands. */
  logs: string;
  /** When the faults were healed. */
  healedMs: number;
  /** Why the cluster was not healthy again in time; absent if it was. */
  unhealthy?: string;
  /** The things that were on a server after the recovery, and don't belong there. */
  leftovers: string[];
  /** The final switchovers to standbys that the status listed. They are no part of `runs` and `samples`. */
  takeovers: { group: string; server: string; failure?: string }[];
  /** On AWS: when the API faults ended, and the calls before the final switchovers. */
  api?: { healedMs: number; calls: ApiCall[] };
}

/** Returns a time of a record as text. */
export const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

/**
 * Returns the longest wait of a group's clients. It counts only from one failed request to another, so that a stall of
 * the lab itself is no wait.
 */
export function longestWaitMs(samples: readonly Sample[], group: string): number {
  let sinceMs: number | undefined;
  let longestMs = 0;
  for (const { atMs, served } of samples) {
    sinceMs = group in served ? undefined : sinceMs ?? atMs;
    longestMs = Math.max(longestMs, atMs - (sinceMs ?? atMs));
  }
  return longestMs;
}
