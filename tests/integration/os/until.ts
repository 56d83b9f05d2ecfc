import { watchPrograms } from "../../../core/os/programs.ts";

/** Generous, because the machine may be busy. */
const WAIT_TIMEOUT_MS = 60_000;

/** Polls every 10 ms until the result is not undefined. Fails after a timeout. */
export async function until<T>(poll: () => Promise<T | undefined>): Promise<T> {
  for (const startedMs = performance.now(); performance.now() - startedMs < WAIT_TIMEOUT_MS;) {
    const answer = await poll();
    if (answer !== undefined) return answer;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error(`it did not happen within ${WAIT_TIMEOUT_MS} ms`);
}

/** Resolves when all programs of this process have exited. Callers that abort a program do not wait for that. */
export async function programsEnded(): Promise<void> {
  const running = new Set<number>();
  const off = watchPrograms({ begun: (pid) => running.add(pid), ended: (pid) => running.delete(pid) });
  await until(() => Promise.resolve(running.size === 0 || undefined));
  off();
}
