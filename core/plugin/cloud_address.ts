/**
 * The link between the plugin of a cloud address and the agent that reconciles it
 * (`core/cluster/groups/cloud_addresses.ts`).
 *
 * @module
 */
import { Fault } from "../base/fault.ts";
import { isUnanswered } from "../cluster/groups/unanswered.ts";

export { isUnanswered };

/** The agent's knowledge of a cloud address, and the functions that update it. */
export interface CloudAddress {
  /** True if the address led to this server when AWS last answered. */
  readonly leadsHere: boolean;
  /** True if that was before the group's current epoch. */
  readonly isHintOld: boolean;
  /** True if the latest attempt got no answer. */
  readonly isSilent: boolean;
  /** Reports that a read shows the address here or elsewhere, or that AWS has accepted a change to here. */
  report(kind: "confirmed" | "elsewhere" | "accepted"): void;
  /** Reports that clients probably arrive from now on, because the address needs no change. It dates an outage's end. */
  ready(): void;
  /** Reports an attempt that has failed. */
  failed(thrown: unknown): void;
  /** Runs the type's `probeCloud`. */
  probe(signal: AbortSignal): Promise<unknown>;
}

/** Returns whether a call has failed because AWS did not answer. */
export function gotNoAnswer(thrown: unknown): thrown is Fault {
  return thrown instanceof Fault && isUnanswered(thrown.symptom);
}
