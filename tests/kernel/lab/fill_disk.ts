import type { Guest } from "../../guests/guest.ts";

/**
 * Fills the file system under `directory` in a guest to the last block, including those reserved for root. Deleting the
 * file `full` there frees the space.
 */
export async function fillDisk(guest: Guest, folder: string): Promise<void> {
  await guest.run(
    `fallocate -l "$(df --output=avail -B1 ${folder} | tail -n 1)" ${folder}/full
    cat /dev/zero >>${folder}/full 2>/dev/null || sync ${folder}/full`,
    120_000,
  );
}
