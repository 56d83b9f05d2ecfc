import type { Mutant } from "./mutant.ts";

/** Deliberate faults in the maintenance wait and in the repair of addresses. */
export const MUTANTS_OF_ADMINISTRATION: readonly Mutant[] = [
  {
    name: "admin: a running job explains no failure",
    within: 50,
    admin: true,
    file: "recovery/service_maintenance.ts",
    from: "if (report?.work !== undefined) return true;",
    to: "",
  },
  {
    name: "admin: a finished restart explains no failure",
    within: 50,
    admin: true,
    file: "recovery/service_maintenance.ts",
    from: "return agoMs < this.#startLimitMs && ",
    to: "return false && ",
  },
  {
    name: "admin: a restart excuses failures after a pass",
    within: 50,
    admin: true,
    file: "recovery/service_maintenance.ts",
    from: " && (passedMs.get(monitor.name) ?? -Infinity) < jobSeenMs;",
    to: ";",
  },
  {
    name: "admin: the wait has no limit",
    within: 50,
    admin: true,
    file: "recovery/service_maintenance.ts",
    from: "if (nowMs - tracking.wait.sinceMs < limitMs && !hasStartHung) return",
    to: "return",
  },
  {
    name: "admin: a crash does not end the wait",
    within: 50,
    admin: true,
    file: "recovery/service_maintenance.ts",
    from: 'report?.detail === "stopped" && agoMs < JOB_GAP_MS;',
    to: "agoMs < this.#startLimitMs;",
  },
  {
    name: "admin: the failure counts beside the repair",
    within: 50,
    admin: true,
    file: "recovery/address_repairs.ts",
    from: "monitor });\n      return undefined;",
    to: "monitor });",
  },
  {
    name: "admin: a failed repair is ordered again for ever",
    within: 50,
    admin: true,
    file: "recovery/address_repairs.ts",
    from: "      return verdict;\n    }\n    this.#recordResult(",
    to: '      return this.local.issueCommand({ do: "repair", monitor }) as undefined;\n    }\n' +
      "    this.#recordResult(",
  },
];
