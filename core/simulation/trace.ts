/**
 * The trace of a simulation run: the log of what each engine decided and what happened to each machine.
 *
 * @module
 */
import type { Reason } from "../cluster/reasons.ts";
import { messageOf } from "../messages/journal.ts";

/** A line of the trace: a journal entry of an engine, or something that happened to its machine. */
export interface Line {
  /** The time since the simulation began. */
  ms: number;
  server: string;
  reason: Reason | WorldMessage;
}

/** A message from the simulator itself. */
interface WorldMessage {
  kind: "world";
  code: "world";
  level: "info";
  text: string;
  group?: never;
}

/** Returns the message of a line. */
export function textOf({ reason }: Line): string {
  return reason.kind === "world" ? reason.text : messageOf(reason);
}

/** Thrown if an invariant does not hold. */
export class Violation extends Error {
  override name = "Violation";
}
