/** Helpers for dead man's switches with and without their supervisor, the process that runs their stop commands. */
import { readlinkSync } from "node:fs";
import type { SwitchProgram } from "../../../core/os/dead_mans_switch.ts";
import { until } from "../../kit/wait.ts";

const linkOf = (path: string) => {
  try {
    return readlinkSync(path);
  } catch {
    return "";
  }
};

/** Waits until a switch knows a supervisor other than `former`. Returns its process id. */
export async function supervisorOf(switchPid: number, former?: number): Promise<number> {
  let found: number | undefined;
  await until("a supervisor", () => {
    const pipe = linkOf(`/proc/${switchPid}/fd/6`);
    found = [...Deno.readDirSync("/proc")].map(({ name }) => Number(name)).find((pid) => {
      try {
        return pid !== former && pipe.startsWith("pipe:") &&
          Deno.readTextFileSync(`/proc/${pid}/comm`) === "stop-supervisor\n" &&
          [...Deno.readDirSync(`/proc/${pid}/fd`)].some(({ name }) => linkOf(`/proc/${pid}/fd/${name}`) === pipe);
      } catch {
        return false;
      }
    });
    return found !== undefined;
  }, { withinMs: 60_000 });
  return found!;
}

/** Returns a switch that can't start a supervisor, as if the executable were gone. */
export function withoutSupervisor(program: SwitchProgram): SwitchProgram {
  return { ...program, plan: program.plan.replaceAll(Deno.execPath(), `${Deno.execPath().slice(0, -1)}_`) };
}

/** Waits for the end of a switch, which does not keep the event loop going by itself. */
export async function endOf({ ended }: { ended: Promise<void> }): Promise<void> {
  const waiting = setInterval(() => {}, 1_000);
  await ended.finally(() => clearInterval(waiting));
}
