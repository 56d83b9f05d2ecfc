/** The baseline: one server without a cluster manager. It has the address for good, and systemd starts the service. */
import type { Guest } from "../../kit/guests/guest.ts";
import type { Manager } from "./manager.ts";
import { ADDRESS } from "./services.ts";

/** Enables the unit. Nothing uses `thirdPort`, so the events that cut it measure the noise of the lab. */
export async function startSingle(guest: Guest, unit: string, thirdPort: number): Promise<Manager> {
  await guest.write("/etc/systemd/network/10-vec0.network.d/service.conf", `[Network]\nAddress=${ADDRESS}/32\n`);
  await guest.run(`ip address add ${ADDRESS}/32 dev vec0`);
  await guest.enable(unit);
  return { thirdPort, isReady: () => Promise.resolve(true), reset: () => guest.run(`systemctl restart ${unit}`) };
}
