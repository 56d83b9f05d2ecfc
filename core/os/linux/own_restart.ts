/**
 * Distinguishes `systemctl restart` of the agent's unit from a stop or a shutdown. All three send the same signal.
 *
 * @module
 */
import { exec } from "../exec.ts";
import { unitOf } from "./leave_cgroup.ts";
import { SHUTDOWN } from "./unit_order.ts";

/** The longest wait for systemd. It is generous: the groups keep running meanwhile, and giving up moves them. */
const QUERY_TIMEOUT_MS = 30_000;

/** Returns whether systemd will start this agent again at once; undefined if systemd does not answer. */
export async function isRestarting(): Promise<boolean | undefined> {
  const unit = await unitOf();
  if (unit === undefined) return false;
  const options = { env: { LC_ALL: "C" }, signal: AbortSignal.timeout(QUERY_TIMEOUT_MS) };
  const result = await exec(["systemctl", "list-jobs", "--no-legend", "--full"], options).catch(() => undefined);
  return result?.status === 0 ? hasRestartJob(result.stdout, unit) : undefined;
}

/** Reads the output of `systemctl list-jobs`, whose columns are job, unit, type and state. */
export function hasRestartJob(jobs: string, unit: string): boolean {
  const rows = jobs.split("\n").map((line) => line.trim().split(/\s+/));
  return rows.some(([, name, type]) => name === unit && type === "restart") &&
    !rows.some(([, name]) => name === SHUTDOWN);
}
