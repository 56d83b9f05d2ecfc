/** Works through a list, several items at a time. */

/**
 * Calls `work` for the items in their order, `jobs` at a time; `lane` counts from 0. After SIGINT or SIGTERM it begins
 * no other item, and lets the running ones clean up. Returns false if it was interrupted.
 */
export async function inLanes<Item>(
  items: readonly Item[],
  jobs: number,
  work: (item: Item, lane: number) => Promise<unknown>,
): Promise<boolean> {
  const left = [...items];
  let isInterrupted = false;
  const interrupt = (): void => void (isInterrupted = true);
  for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.addSignalListener(signal, interrupt);
  try {
    await Promise.all(Array.from({ length: jobs }, async (_, lane) => {
      while (left.length > 0 && !isInterrupted) await work(left.shift()!, lane);
    }));
  } finally {
    for (const signal of ["SIGINT", "SIGTERM"] as const) Deno.removeSignalListener(signal, interrupt);
  }
  return !isInterrupted;
}
