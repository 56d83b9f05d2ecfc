/**
 * The phases of a group's state machine on one server (`group.ts`), and the hooks through which it calls the rest of
 * the engine.
 *
 * @module
 */
import type { SelfFenceRetry } from "../stopping/self_fencing.ts";
import type { Requester, Why } from "../reasons/why.ts";
import type { FinalCause, GroupFinalAction, PowerAction } from "../spec.ts";
import type { GroupStatus } from "./status.ts";

/** A phase of a group on this server. */
export type Phase =
  /** Startup cleanup: the server stops whatever a previous agent may have left running. */
  | "sweeping"
  /** The server checks whether a frozen group that a previous agent left is still running. */
  | "adopting"
  | "offline"
  /** The server requests votes. */
  | "claiming"
  | "activating"
  /** The resources are up. The group is reported online once its monitors have passed (`recovery/grace.ts`). */
  | "online"
  | "deactivating"
  /** Self-fencing: the lease is lost, so the group is fenced quickly. Then it stays paused, or is cleaned up. */
  | "emergency-stop"
  /** A paused group has its lease again, and the agent lets its processes continue. */
  | "resuming"
  /** A stop has failed with no retries left, so something may still be active. */
  | "stuck";

/** The status that users see for each phase. The terms are those of NEC's EXPRESSCLUSTER guide. */
export const STATUS: Readonly<Record<Phase, GroupStatus>> = {
  sweeping: "offline",
  adopting: "online-pending",
  offline: "offline",
  claiming: "offline",
  activating: "online-pending",
  online: "online",
  deactivating: "offline-pending",
  "emergency-stop": "offline-pending",
  resuming: "offline-pending",
  stuck: "offline-failure",
};

/** The callbacks from a group's state machine to the engine. */
export interface GroupHooks {
  /** Blocks a group whose new resource failed to stop (`blocked_groups.ts`). Returns false if the final action must follow. */
  block(group: string): boolean;
  /** Executes a final action. Returns false if there is none, or if it is only reported. */
  resourceFailed(group: string, action: GroupFinalAction, cause: FinalCause, why: Why): boolean;
  /**
   * Returns why a group that failed to stop after its lease expired gets another attempt at self-fencing; undefined if
   * the final action must follow.
   */
  selfFencingAgain(group: string, tries: number): SelfFenceRetry | undefined;
  /** Executes the final action for a group that failed to stop after its lease expired. */
  selfFencingFailed(group: string, action: PowerAction, why: Why): void;
  /** Keeps the group down until an operator starts it. */
  giveUp(group: string, by: Requester): void;
}
