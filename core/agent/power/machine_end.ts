/**
 * Ends the machine for a final action: notes the action first if it counts, then carries it out.
 *
 * @module
 */
import type { Command } from "../../cluster/events.ts";
import { clause } from "../../sentences/why.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { atMost } from "../../base/deadline.ts";
import type { AgentParts } from "../extension.ts";
import type { PowerLog } from "./power_log.ts";

/** The time that the ways to turn the machine off share if nothing is up any more. */
export const MAX_POWER_MS = 15_000;
/** Noting a shutdown or reboot takes no longer than this. */
const NOTE_MS = 500;

/** Ends the machine. */
export class MachineEnd {
  constructor(
    private readonly machine: { os: Pick<AgentParts["os"], "power">; noPower?: boolean },
    private readonly log: PowerLog,
    /** Returns the time that each group that is up leaves for it, in milliseconds. */
    private readonly withinMs: () => readonly number[],
  ) {}

  /**
   * Turns the machine off or reboots it. If something is up, that has the time that a lease and its stop time leave.
   */
  async carryOut({ action, reason: why, counts }: Extract<Command, { do: "power" }>): Promise<void> {
    const reason = clause(why);
    // The engine never asks for it then; this is the second safeguard.
    if (this.machine.noPower) {
      const message = `no ${action}, because of --no-power: ${reason}`;
      throw new Fault(FAULT_CODES.internal, message, { symptom: "no-power" });
    }
    const withinMs = Math.min(MAX_POWER_MS, ...this.withinMs());
    const startedMs = performance.now();
    // A disk that hangs does not delay the end.
    if (counts) await atMost(Math.min(NOTE_MS, withinMs / 4), this.log.recordAction(action));
    await this.machine.os.power(action, reason, Math.max(0, withinMs - (performance.now() - startedMs)));
  }
}
