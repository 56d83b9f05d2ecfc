/**
 * Sets up a DRBD resource without Baton (`r0` on `/dev/drbd0`, over the mirror link), and drives DRBD's injection of
 * disk faults.
 *
 * @module
 */
import type { Guest } from "../../../kit/guests/guest.ts";
import { addressOf } from "../../../kit/guests/network.ts";

/**
 * The configuration of `r0` between the guests, on the first empty disk of each. Baton's own options come from the
 * `mirror-disk` type.
 */
export function resourceFile(guests: readonly Guest[]): string {
  const hosts = guests.map(({ name, number }) => `on ${name} { address ${addressOf(number, "mirror")}:7788; }`);
  return `resource r0 {
  protocol C;
  device /dev/drbd0;
  disk /dev/ubdb;
  meta-disk internal;
  net { ping-int 1; timeout 9; ping-timeout 5; connect-int 1; }
  disk { on-io-error detach; resync-rate 40M; c-plan-ahead 0; }
  ${hosts.join("\n  ")}
}
`;
}

/** Creates `r0` on blank disks and waits until both replicas are in sync. It is not open on either afterwards. */
export async function createResource(guests: readonly Guest[]): Promise<void> {
  const text = resourceFile(guests);
  for (const guest of guests) {
    // A guest may lose its power long before its kernel writes the file by itself.
    await guest.run(
      `cat >/etc/drbd.d/r0.res <<'END'\n${text}END\nsync; modprobe drbd; drbdadm create-md --force r0; drbdadm up r0`,
    );
  }
  const [first] = guests as [Guest];
  await first.up("drbdadm cstate r0 | grep -qx Connected");
  // Both are blank, so there is nothing to copy.
  await first.run("drbdadm new-current-uuid --clear-bitmap r0/0");
  for (const guest of guests) await guest.up("drbdadm dstate r0 | grep -qx UpToDate/UpToDate");
}

/** The kinds of disk requests that DRBD's fault injection can fail, with their bits. */
const FAULTS = { write: 16, read: 32, "metadata write": 1 } as const;

/** Lets every request of this kind to the disk of a DRBD minor fail in this guest, from the next one on. */
export async function failDisk(guest: Guest, what: keyof typeof FAULTS, minor = 0): Promise<void> {
  const parameters = "/sys/module/drbd/parameters";
  await guest.run(
    `cd ${parameters} && echo ${1 << minor} >fault_devs && echo 100 >fault_rate && echo ${FAULTS[what]} >enable_faults`,
  );
}

/** Stops injecting faults; `drbdadm attach r0` then reattaches the disk. */
export async function repairDisk(guest: Guest): Promise<void> {
  await guest.run("echo 0 >/sys/module/drbd/parameters/enable_faults");
}
