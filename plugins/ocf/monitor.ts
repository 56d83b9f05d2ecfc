import type { ExecResult } from "../../core/os/exec_result.ts";
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { programFinding } from "../../core/plugin/program_finding.ts";
import { isInconclusive } from "../lib/program_verdict.ts";
import { type OcfAgent, runAction } from "./agent.ts";
import { OCF, ocfReason, ocfStatusName, ocfSymptom } from "./exit_codes.ts";
import { optionsOf } from "./options.ts";

/** Returns the monitor type for an OCF resource agent, which runs the agent's `monitor` action. */
export function ocfMonitor(agent: OcfAgent): MonitorPlugin {
  const { parameters, actions, description } = agent.metaData;
  const { intervalMs = 10_000, timeoutMs = 20_000 } = actions.get("monitor") ?? {};
  return {
    kind: "monitor",
    observes: "service",
    description: `Runs the monitor action of the OCF agent ${agent.name}: ${description}.`,
    options: {
      ...optionsOf(parameters),
      instance: { type: "string", description: "name of the resource to monitor; default: the name of the monitor" },
    },
    defaults: { intervalMs, timeoutMs, retries: 1, startDelayMs: 0, timing: "active" },
    preflight: async ({ name }) => [await programFinding(name, "type", [agent.file])],

    async check(context) {
      try {
        const { instance } = context.options as { instance?: string };
        return ocfVerdict(agent.name, await runAction(agent, "monitor", context, instance));
      } catch (error) {
        context.signal.throwIfAborted();
        return unknownVerdict(error);
      }
    },
  };
}

/** Returns the verdict of the action `monitor`. */
export function ocfVerdict(name: string, result: ExecResult): Verdict {
  const { status } = result;
  const reason = ocfReason(result);
  const symptom = ocfSymptom(status);
  const message = `${name}: ${ocfStatusName(status)}${reason === undefined ? "" : `: ${reason}`}`;
  if (status === OCF.success || status === OCF.runningPromoted) return normal(message);
  if (status === OCF.degraded || status === OCF.degradedPromoted) {
    return { status: "warning", code: FAULT_CODES.program, symptom, message };
  }
  // As in Pacemaker, every other status is a failure: agents also report "not installed" when the disk of the service
  // is gone. The result is unknown only if the agent lacks this action, or was killed by a signal.
  if (status === OCF.unimplemented || (status > 128 && isInconclusive(status))) {
    return { status: "unknown", code: FAULT_CODES.internal, symptom, message };
  }
  const stopped = status === OCF.notRunning;
  return { status: "error", code: FAULT_CODES.program, symptom, message, ...(stopped ? { stopped } : {}) };
}
