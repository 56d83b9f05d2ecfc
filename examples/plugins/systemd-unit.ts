/**
 * A custom monitor: checks a systemd unit that must be running but is not part of any group.
 *
 *     monitors:
 *       timew1: { type: systemd-unit, unit: chrony.service, recovery: { target: LocalServer, finalAction: none } }
 *
 * The agent runs systemctl on behalf of the drop-in, so the drop-in needs no permissions.
 */

interface Context {
  options: { unit: string };
  signal: AbortSignal;
  os: { serviceState(service: string, signal: AbortSignal): Promise<string> };
}

export default {
  kind: "monitor" as const,
  description: "Checks that a systemd unit is running.",
  options: { unit: { type: "string" as const, required: true, description: "the unit, such as chrony.service" } },
  defaults: { intervalMs: 30_000, timeoutMs: 10_000, retries: 1, timing: "always" as const },

  async check({ options: { unit }, signal, os }: Context) {
    const state = await os.serviceState(unit, signal);
    const message = `${unit} is ${state}`;
    if (state === "running") return { status: "normal" as const, message };
    // The unit is in transition, and the next check will show the outcome.
    if (state === "starting" || state === "stopping") return { status: "warning" as const, code: 1, message };
    // A unit that is not installed indicates a mistake in cluster.yaml, not a failure of the unit.
    if (state === "missing") return { status: "unknown" as const, code: 99, message };
    return { status: "error" as const, code: 1, message };
  },
};
