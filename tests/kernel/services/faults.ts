/**
 * The faults that each service goes through. Each one meets the carrier of a site at rest, and lasts until the client
 * is served in spite of it. The lab repairs the rest.
 *
 * @module
 */
import { sleep, until } from "../../lab/commands.ts";
import { OUTSIDE } from "../lab/network.ts";
import { DETECTION_MS } from "./manager.ts";
import type { Roles, Site } from "./site.ts";

/** A fault. */
export interface Fault {
  strike(site: Site, roles: Roles): Promise<void>;
  /** True if it turns the carrier off by itself. */
  endsMachine?: true;
  /** True if the client reaches the carrier all the time, and nothing has to move. */
  isBlip?: true;
  /** True if the client loses its way to a carrier that runs. */
  cutsClient?: true;
}

/** Waits until the client has lost the service as it was, and is served again by any server. */
async function recovers(site: Site, { carrier, standby }: Roles, pid: number | undefined): Promise<void> {
  await site.until("the service has ended", () => !carrier.isOn || !site.observers.get(carrier)!.pids.includes(pid!));
  await site.served(carrier, standby);
}

function blip(seconds: number): Fault {
  return {
    isBlip: true,
    async strike({ guests: { network }, manager }, { carrier, standby }) {
      await network.drop("interconnect", [[carrier.number, OUTSIDE]], manager.thirdPort);
      const over = sleep(seconds * 1_000);
      await network.cut("interconnect", carrier.number, standby.number);
      await over;
      await network.heal();
      // Whatever the blip has set off shows within this time.
      await sleep(DETECTION_MS - seconds * 1_000);
    },
  };
}

/** All faults by their names. */
export const FAULTS: Readonly<Record<string, Fault>> = {
  "move": {
    async strike(site, { standby }) {
      const { elects } = site.service;
      await (elects ? standby.run(elects.takeOver) : site.manager.move(standby));
      await site.served(standby);
    },
  },
  "crash": {
    async strike(site, roles) {
      const [main] = site.observers.get(roles.carrier)!.pids;
      await roles.carrier.run(`kill -9 ${main}`);
      await recovers(site, roles, main);
    },
  },
  "kill": {
    async strike(site, { carrier, standby }) {
      const { address } = site.observers.get(carrier)!;
      const had = address.times.length;
      await carrier.run(site.manager.signal("KILL"));
      // Systemd may bring Pacemaker back before anything has moved.
      await until(3 * DETECTION_MS, () => !address.isThere || address.times.length > had);
      await site.served(carrier, standby);
    },
  },
  "sigstop": {
    async strike(site, { carrier, standby }) {
      await carrier.run(site.manager.signal("STOP"));
      // A leader stays where it is, and so no other server may have the address.
      await (site.service.elects ? sleep(1.5 * DETECTION_MS) : site.served(standby));
      // The machine may be off, or end before it answers.
      if (carrier.isOn) await carrier.run(site.manager.signal("CONT"), 5_000).catch(() => {});
    },
  },
  "blip-2s": blip(2),
  "blip-4s": blip(4),
  "blip-6s": blip(6),
  "cut": {
    cutsClient: true,
    async strike(site, { carrier, standby }) {
      await site.guests.network.cut("interconnect", carrier.number);
      await site.served(standby);
    },
  },
  "power": {
    endsMachine: true,
    async strike(site, { carrier, standby }) {
      await carrier.pullPower();
      await site.served(standby);
    },
  },
  "reboot": {
    endsMachine: true,
    async strike(site, { carrier, standby }) {
      // The shutdown may end the shell before it answers.
      await carrier.run("systemctl reboot --no-block").catch(() => {});
      await site.served(standby);
      await site.until("the carrier has shut down", () => !carrier.isOn);
    },
  },
};
