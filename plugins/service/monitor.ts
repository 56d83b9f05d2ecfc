/**
 * The `service` monitor: checks a systemd unit or a Windows service. Baton also adds this monitor automatically for
 * each `service` resource.
 *
 * @module
 */
import { duration } from "../../core/base/durations.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { withLogQuote } from "../../core/base/log_quote.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import type { PluginState } from "../../core/plugin/helpers.ts";
import { normal, type Verdict } from "../../core/plugin/verdict.ts";
import { healthText, serviceHealth, type ServiceOptions } from "./health.ts";

/** Options of the monitor `service`. */
export interface ServiceMonitorOptions extends ServiceOptions {
  restarts: number;
}

/** The window in which restarts by the service manager are counted. */
const RESTART_WINDOW_MS = 300_000;

const service: MonitorPlugin<ServiceMonitorOptions> = {
  kind: "monitor",
  observes: "service-manager",
  description:
    "Checks that a systemd unit or Windows service is running. Also checks each required unit that systemd stops " +
    "along with it, and for a target or oneshot unit, each wanted unit that declares PartOf= on it.",
  options: {
    service: { type: "string", required: true, description: "name of the systemd unit or the Windows service" },
    restarts: {
      type: "integer",
      min: 0,
      max: 99,
      default: 2,
      description: "number of automatic restarts by systemd within 5 minutes that are tolerated before the monitor " +
        "reports an error",
    },
  },
  // The service manager knows for certain whether a process has exited, so there are no retries.
  defaults: { intervalMs: 1_000, timeoutMs: 30_000, retries: 0, startDelayMs: 0, timing: "active" },

  async *events({ options, os, signal }) {
    yield* os.serviceCrashes?.(options.service, signal) ?? [];
  },

  async check(context) {
    const { options, os, signal } = context;
    const health = await serviceHealth(context);
    const text = healthText(options.service, health);
    const restarts = await recentRestarts(context.state, health.restarts);
    if (health.state === "down") {
      const log = health.work === undefined && await os.serviceLog?.(health.unit ?? options.service, signal);
      return unhealthy("error", "service-down", withLogQuote(text, log || ""));
    }
    if (health.detached === "unknown") return unhealthy("warning", "unstoppable", text);
    if (health.detached) {
      return { status: "warning", code: FAULT_CODES.internal, symptom: "command-failed", message: text };
    }
    if (restarts > options.restarts) {
      const often = `${restarts} times within ${duration(RESTART_WINDOW_MS)}`;
      return unhealthy("error", "service-restarts", `${text}, and was restarted ${often}`);
    }
    return health.state === "changing" ? unhealthy("warning", "service-down", text) : normal(text);
  },
};

export default service;

function unhealthy(status: "error" | "warning", symptom: Symptom, message: string): Verdict {
  return { status, code: FAULT_CODES.service, symptom, message };
}

/**
 * Returns the number of restarts within the window. `total` is the service manager's count, which a start by Baton
 * resets.
 */
async function recentRestarts(state: PluginState, total: number): Promise<number> {
  const nowMs = performance.now();
  const known = await state.get() as { total: number; seenMs: number[] } | null;
  const seenMs = known === null || total < known.total ? [] : [
    ...known.seenMs.filter((atMs) => nowMs - atMs < RESTART_WINDOW_MS),
    ...Array<number>(Math.min(total - known.total, 100)).fill(nowMs),
  ].slice(-100);
  if (total !== known?.total) await state.set({ total, seenMs });
  return seenMs.length;
}
