/**
 * The inputs of a preflight. They come from an agent, or from a command when no agent runs.
 *
 * @module
 */
import type { Discovery } from "../../agent/discovery.ts";
import type { Ec2Inspection } from "../../aws/inspection.ts";
import type { WitnessRecord } from "../../cluster/events.ts";
import type { Trouble } from "../../cluster/protocol/trouble.ts";
import type { ClusterConfig, PerServer } from "../../config/config.ts";
import type { Os } from "../../os/os.ts";
import type { FenceContext, PreflightContext } from "../../plugin/contract.ts";
import type { PeerNews } from "./peers.ts";

/** The inputs of a preflight. */
export interface PreflightParts {
  config: ClusterConfig;
  server: string;
  version: string;
  os: Os;
  /** True when an operator waits for the result. */
  thorough: boolean;
  /** Counts the preflights. */
  run: number;
  /** The time from the boot to the start of the agent, in milliseconds; null when the boot did not start it. */
  bootMs: number | null;
  /** A synced write that takes longer counts as slow, in milliseconds. */
  slowDiskMs: number;
  /** The answers of the other servers. Undefined without an agent, because only an agent can ask them. */
  peers: PeerNews | undefined;
  context(subject: PreflightSubject, signal: AbortSignal): PreflightContext;
  fenceContext(subject: PreflightSubject, target: string, signal: AbortSignal): FenceContext;
  inspection(): Promise<Ec2Inspection>;
  /** Finds the ids that the file leaves out. */
  discovery?: Discovery;
  /** Reads the text of a witness record as an agent of this version does. */
  readRecord(text: string): { record: WitnessRecord; mark?: string } | { problem: string };
  /** Returns whether the mark of a record is that of this cluster; undefined if this server is too new to know. */
  isOwnMark?(mark: string): boolean | undefined;
  /** Returns whether a group is online on this server. Absent without an agent. */
  isOnline?(group: string): boolean;
  /** Returns what the agent has learned about its running groups. Absent without an agent. */
  troubles?(): readonly Trouble[];
  /** Runs `work` with a deadline in milliseconds. Settles soon after it, whatever `work` does. */
  bounded<T>(ms: number, work: (signal: AbortSignal) => Promise<T>): Promise<T>;
}

/** The thing that a plugin checks. */
export interface PreflightSubject {
  name: string;
  options: PerServer;
  group?: string;
  /** The resources that are activated before it, with this server's options. */
  below?: PreflightContext["below"];
  above?: PreflightContext["above"];
}
