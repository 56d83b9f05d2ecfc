/**
 * A baseline: two servers and a script that knows of each fault at once. It shows what the commands alone cost, without
 * detection, votes or checks.
 *
 * @module
 */
import { createResource } from "../kernel/lab/drbd.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import type { Manager, Roles } from "./manager.ts";
import { ADDRESS, type Service } from "./services.ts";

const DATA = "/var/lib/postgresql";
const COMMAND_MS = 180_000;

/** Starts the service on the first server. Nothing uses `thirdPort`. */
export async function startScript(guests: Guests, service: Service, thirdPort: number): Promise<Manager> {
  const { start, stop } = service.byHand!;
  const isMirrored = service.mirrorMb !== undefined;
  const mirror = (command: string): string => isMirrored ? command : "true";
  const address = (verb: string): string => `ip address ${verb} ${ADDRESS}/32 dev vec0`;
  const announce = `{ busybox arping -q -U -c 1 -I vec0 ${ADDRESS} >/dev/null & }`;
  const kill = `${stop.replace("stop", "kill --signal=KILL")}; ${stop}`;
  const up = (guest: Guest): Promise<string> =>
    guest.run(
      `${mirror(`drbdadm primary r0 && mount /dev/drbd0 ${DATA}`)} && ${start} && ${address("add")} && ${announce}`,
      COMMAND_MS,
    );
  const move = async ({ active, standby }: Roles): Promise<void> => {
    await active.run(
      `${address("delete")} && ${stop} && ${mirror(`umount ${DATA} && drbdadm secondary r0`)}`,
      COMMAND_MS,
    );
    await up(standby!);
  };
  if (isMirrored) {
    await createResource(guests.all);
    await guests.guest(1).run(`drbdadm primary r0 && mkfs.ext4 -q -d ${DATA} /dev/drbd0`, COMMAND_MS);
  }
  await up(guests.guest(1));
  const isReady = mirror("modprobe drbd && drbdadm adjust r0 && drbdadm dstate r0 | grep -qx UpToDate/UpToDate");
  return {
    thirdPort,
    move,
    async tell(remedy, roles) {
      const { active, standby } = roles;
      if (remedy === "move") return await move(roles);
      if (remedy === "restart") return await active.run(`${kill}; ${start}`, COMMAND_MS);
      if (active.isOn) await active.run(`${address("delete")}; ${kill}`);
      if (isMirrored) await standby!.run("drbdadm disconnect --force r0");
      await up(standby!);
    },
    isReady: () => Promise.all(guests.all.map((guest) => guest.run(isReady, 20_000))).then(() => true, () => false),
    reset: () => Promise.resolve(),
  };
}
