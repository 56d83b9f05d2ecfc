import { watchPrograms } from "../../../core/os/programs.ts";
import { until } from "../../kit/wait.ts";

/** Resolves when all programs of this process have exited. Callers that abort a program do not wait for that. */
export async function programsEnded(): Promise<void> {
  const running = new Set<number>();
  const off = watchPrograms({ begun: (pid) => running.add(pid), ended: (pid) => running.delete(pid) });
  await until("all programs exit", () => running.size === 0, { withinMs: 60_000 });
  off();
}
