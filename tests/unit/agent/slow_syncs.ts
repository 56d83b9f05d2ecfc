/** A test fixture that delays file syncs, and counts them as they complete. */
import { sleep } from "../../kit/wait.ts";

/** The number of completed syncs. */
export interface Syncs {
  data: number;
  folder: number;
}

/** Runs `work` while each sync completes a moment late. It patches a global, so only one test may use it at a time. */
export async function withSlowSyncs(work: (ended: Syncs) => Promise<void>): Promise<void> {
  const { syncData, sync } = Deno.FsFile.prototype;
  const ended: Syncs = { data: 0, folder: 0 };
  const slow = (real: () => Promise<void>, of: keyof Syncs) =>
    async function (this: Deno.FsFile): Promise<void> {
      await real.call(this);
      await sleep(20);
      ended[of]++;
    };
  Object.assign(Deno.FsFile.prototype, { syncData: slow(syncData, "data"), sync: slow(sync, "folder") });
  try {
    await work(ended);
  } finally {
    Object.assign(Deno.FsFile.prototype, { syncData, sync });
  }
}
