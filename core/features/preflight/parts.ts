/**
 * The inputs of a preflight, the check that a server could run its groups. An agent supplies them, or a command when no
 * agent runs.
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
import type { PeerSurvey } from "./peers.ts";

/** The inputs of a preflight. */
export interface PreflightParts {
  config: ClusterConfig;
  server: string;
  version: string;
  os: Os;
  /** True when an operator waits for the result. */
  thorough: boolean;
  /** The sequence number of this preflight. */
  run: number;
  /** The time from the boot to the start of the agent, in milliseconds; null when the boot did not start it. */
  bootMs: number | null;
  /** A synced write that takes longer counts as slow, in milliseconds. */
  slowDiskMs: number;
  /** The responses of the other servers. Undefined without an agent, because only an agent can query them. */
  peers: PeerSurvey | undefined;
  context(subject: PreflightSubject, signal: AbortSignal): PreflightContext;
  fenceContext(subject: PreflightSubject, target: string, signal: AbortSignal): FenceContext;
  inspection(): Promise<Ec2Inspection>;
  /** Discovers the AWS IDs that the configuration omits. */
  discovery?: Discovery;
  /** Reads the text of a witness record as an agent of this version does. */
  readRecord(text: string): { record: WitnessRecord; mark?: string } | { problem: string };
  /**
   * Returns whether a witness record's mark (the hash that identifies the cluster that wrote it) is this cluster's.
   * Undefined if this server is too new to know.
   */
  isOwnMark?(mark: string): boolean | undefined;
  /** Returns whether a group is online on this server. Absent without an agent. */
  isOnline?(group: string): boolean;
  /** Returns the known problems of the groups that the agent runs. Absent without an agent. */
  troubles?(): readonly Trouble[];
  /** Runs `work` with a timeout in milliseconds. Settles soon after the timeout, even if `work` does not. */
  bounded<T>(ms: number, work: (signal: AbortSignal) => Promise<T>): Promise<T>;
}

/** The resource, monitor, vote or fence that a plugin checks. */
export interface PreflightSubject {
  name: string;
  options: PerServer;
  group?: string;
  /** The resources that are activated before it, with this server's options. */
  below?: PreflightContext["below"];
  /** The same for the resources that are activated after it. */
  above?: PreflightContext["above"];
}
