import type { Guest } from "../../../kit/guests/guest.ts";

/**
 * Fills the file system under `directory` in a guest to the last block, including those reserved for root. Deleting the
 * file `full` there frees the space.
 */
export async function fillDisk(guest: Guest, directory: string): Promise<void> {
  await guest.run(
    `fallocate -l "$(df --output=avail -B1 ${directory} | tail -n 1)" ${directory}/full
    cat /dev/zero >>${directory}/full 2>/dev/null || sync ${directory}/full`,
    120_000,
  );
}
