/**
 * The phases of a group on one server, and the requests of a group to the engine around it.
 *
 * @module
 */
import type { Again } from "../stopping/emergency_stop.ts";
import type { Asker, Why } from "../reasons/why.ts";
import type { FinalCause, GroupFinalAction, PowerAction } from "../spec.ts";
import type { GroupStatus } from "./status.ts";

/** A phase of a group on this server. */
export type Phase =
  /** The server removes what an earlier process may have left. */
  | "sweeping"
  /** The server looks whether a frozen group runs here that an earlier agent has left. */
  | "adopting"
  | "offline"
  /** The server asks for votes. */
  | "claiming"
  | "activating"
  /** The resources are up. The group is called online once its monitors have passed (`recovery/grace.ts`). */
  | "online"
  | "deactivating"
  /** The lease is gone, so the group is fenced quickly. Then it stays paused, or is cleaned up. */
  | "emergency-stop"
  /** A paused group has its lease again, and the agent thaws it. */
  | "resuming"
  /** A deactivation failed for good, so something may still be active. */
  | "stuck";

/** The guide's word for each phase. */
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

/** The requests of a group to its engine. */
export interface GroupHooks {
  /** Blocks a group that is stuck at a new resource. Returns false if the final action has to follow. */
  block(group: string): boolean;
  /** Carries out a final action. Returns false if there is none, or if it is only reported. */
  resourceFailed(group: string, action: GroupFinalAction, cause: FinalCause, why: Why): boolean;
  /**
   * Returns why a group that did not stop after its lease ended gets another emergency stop. Undefined if the machine
   * has to end.
   */
  emergencyStopAgain(group: string, tries: number): Again | undefined;
  /** Carries out the final action of a group that did not stop after its lease ended. */
  emergencyStop(group: string, action: PowerAction, why: Why): void;
  /** Keeps the group down until an operator starts it. */
  giveUp(group: string, by: Asker): void;
}
