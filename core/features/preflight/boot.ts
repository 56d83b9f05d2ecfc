/**
 * A preflight check that compares a server's boot time with the time that the other servers need to detect its failure.
 *
 * @module
 */
import { duration, measured } from "../../base/durations.ts";
import type { Timing } from "../../cluster/timing.ts";
import { FAULT_CODES } from "../../base/fault.ts";
import { type Finding, okFinding, warningFinding } from "../../plugin/finding.ts";

/** An agent that starts later than this after the boot was not started by the boot. */
const LONGEST_BOOT_MS = 900_000;

/**
 * Returns the time from the boot to the start of this agent, or null when something other than the boot started the
 * agent. `uptimeMs` and `agentMs` are the ages of the boot and of the agent.
 */
export function bootTime(uptimeMs: number, agentMs: number): number | null {
  const bootMs = uptimeMs - agentMs;
  return bootMs >= 0 && bootMs <= LONGEST_BOOT_MS ? bootMs : null;
}

/**
 * Warns if a server that crashes would be back before the detection time has passed, so that the others never see it
 * offline. That is safe, because they can distinguish its new incarnation from the old one, but it is not what
 * operators expect.
 */
export function bootFindings(server: string, { detectionMs }: Timing, bootMs: number | null): Finding[] {
  if (bootMs === null) return [];
  if (bootMs >= detectionMs) {
    return [
      okFinding(
        server,
        `the server takes ${measured(bootMs)} to boot, and the other servers detect a crash in ` +
          `${duration(detectionMs)}, so a quick reboot can't hide a crash`,
      ),
    ];
  }
  return [warningFinding(
    server,
    FAULT_CODES.boot,
    `the server boots in ${measured(bootMs)}, less than the ${duration(detectionMs)} that the other servers need to ` +
      "detect a crash, so after a crash its groups may restart on the same server instead of failing over",
    "shorten timing.detection, or delay the agent's start at boot",
  )];
}
