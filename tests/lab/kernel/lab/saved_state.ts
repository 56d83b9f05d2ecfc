/**
 * Numbered versions of an agent's durable state, for the power-loss test. Their size varies between one and three disk
 * blocks.
 *
 * @module
 */
import { type DurableState, emptyDurableState } from "../../../../core/cluster/votes/durable.ts";

/** The cluster and server that own the state. */
export const WRITER = { cluster: "lab", server: "n1" };

/** Returns the state with this number, from 1 on. */
export function savedState(number: number): DurableState {
  const groups = Array.from({ length: 1 + (number * 37) % 100 }, (_, index) => `group${index}`);
  const record = { epoch: number, holder: "n1", won: true, released: false };
  return { ...emptyDurableState(), voteRecords: Object.fromEntries(groups.map((name) => [name, record])) };
}

/** Returns the number of a state that was read back; 0 for an empty one. */
export function numberOf({ voteRecords }: DurableState): number {
  return voteRecords["group0"]?.epoch ?? 0;
}
