/**
 * The methods of powering off or rebooting a Windows machine. `InitiateShutdown` is not used: it waits for services,
 * for minutes if they request that, and may terminate the agent before it can escalate.
 *
 * @module
 */
import { ntdll } from "../../win32/ntdll.ts";
import type { PowerStep } from "../power.ts";

const SE_SHUTDOWN_PRIVILEGE = 19;
/** SHUTDOWN_ACTION. */
const ACTIONS = { reboot: 1, shutdown: 2 } as const;
/** The code of the stop error, and the response option that shuts the system down (HARDERROR_RESPONSE_OPTION). */
const [STATUS_HOST_DOWN, OPTION_SHUTDOWN_SYSTEM] = [0xc000_0350, 6];

/**
 * Returns the two steps. The first flushes the caches, and notifies no program. The second raises a stop error (blue
 * screen): it needs no disk and no free thread, and Windows normally reboots after it.
 */
export function powerSteps(action: "shutdown" | "reboot"): PowerStep[] {
  const { RtlAdjustPrivilege, NtShutdownSystem, NtRaiseHardError } = ntdll();
  RtlAdjustPrivilege(SE_SHUTDOWN_PRIVILEGE, 1, 0, new Uint8Array(1));
  const stopError = () => NtRaiseHardError(STATUS_HOST_DOWN, 0, 0, null, OPTION_SHUTDOWN_SYSTEM, new Uint32Array(1));
  return [step("NtShutdownSystem", () => NtShutdownSystem(ACTIONS[action])), step("NtRaiseHardError", stopError)];
}

function step(name: string, call: () => number | Promise<number>): PowerStep {
  return {
    name,
    async run() {
      const status = await call();
      if (status !== 0) throw new Error(`the kernel call failed with status 0x${status.toString(16)}`);
    },
  };
}
