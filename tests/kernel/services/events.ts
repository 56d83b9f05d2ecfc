/**
 * The events that a service goes through. Each one begins at a site at rest. When it has been played, the trial waits
 * until the client is served, and only then heals the network and switches on what is off.
 *
 * @module
 */
import { sleep, until } from "../../lab/commands.ts";
import { OUTSIDE } from "../lab/network.ts";
import { DNS_PORT } from "./dns.ts";
import { BROKEN_SCRIPT, DETECTION_MS } from "./manager.ts";
import type { Roles, Site } from "./site.ts";

/** An event. */
export interface LabEvent {
  kind: "failure" | "ordinary" | "quorum";
  /** Runs before the measurement. */
  prepare?(site: Site): Promise<unknown>;
  play(site: Site, roles: Roles): Promise<unknown>;
  /** Removes the cause, after the measurement. */
  repair?(site: Site, roles: Roles): Promise<unknown>;
  /** All services go through it, not only those of the scorecard. */
  basic?: true;
  /** It can't happen to a single server. */
  needsCluster?: true;
  /** It lasts until the standby serves. */
  failsOver?: true;
  /** `baton health` has to report it. */
  needsAlarm?: true;
  /** The site is not used again. */
  spoilsSite?: true;
  /** The client loses its path to an active server that runs. */
  cutsClient?: true;
  /** The length of a network outage that has to cost no connection and no restart. */
  lengthMs?: number;
}

/** The length of a condition that should have no effect. */
const LASTS_MS = 2 * DETECTION_MS;

function cutWitness({ guests, manager }: Site, servers: readonly number[]): Promise<void> {
  return guests.network.drop("interconnect", servers.map((number) => [number, OUTSIDE]), manager.thirdPort);
}

/** Cuts the servers from each other, and the active one (a blip) or both from the witness. The client reaches both. */
function outage(kind: "failure" | "quorum", seconds: number): LabEvent {
  const lengthMs = seconds * 1_000;
  return {
    kind,
    lengthMs,
    ...kind === "failure" && { basic: true },
    ...lengthMs > DETECTION_MS && { needsAlarm: true },
    async play(site, { active }) {
      const { network } = site.guests;
      await cutWitness(site, kind === "quorum" ? [1, 2] : [active.number]);
      const over = sleep(lengthMs);
      for (const link of ["interconnect", "mirror"] as const) await network.cut(link, 1, 2);
      await over;
      await network.heal();
      // Whatever the outage has set off shows within this time.
      await sleep(DETECTION_MS - lengthMs);
    },
  };
}

async function crash(site: Site, { active, pid }: Roles): Promise<void> {
  await active.run(`kill -9 ${pid}`);
  await site.until("the service has ended", () => site.observers.get(active)!.pid !== pid);
  // Its children answer for a moment longer.
  await sleep(2_000);
}

/** All events by their names. Those that leave the fewest traces come first. */
export const EVENTS: Readonly<Record<string, LabEvent>> = {
  "blip-2s": outage("failure", 2),
  "blip-4s": outage("failure", 4),
  "blip-6s": outage("failure", 6),
  "quorum-5s": outage("quorum", 5),
  "quorum-9s": outage("quorum", 9),
  "quorum-15s": outage("quorum", 15),
  "quorum-45s": outage("quorum", 45),
  "cut": {
    kind: "failure",
    basic: true,
    failsOver: true,
    needsAlarm: true,
    cutsClient: true,
    async play({ guests }, { active }) {
      for (const link of ["interconnect", "mirror"] as const) await guests.network.cut(link, active.number);
    },
  },
  "cut-heartbeats": {
    kind: "failure",
    needsCluster: true,
    failsOver: true,
    needsAlarm: true,
    async play(site, { active }) {
      await cutWitness(site, [active.number]);
      await site.guests.network.drop("interconnect", [[1, 2], [2, 1]], site.manager.cluster!.heartbeatPort);
    },
  },
  "move": {
    kind: "failure",
    basic: true,
    needsCluster: true,
    failsOver: true,
    play: ({ service: { elects }, manager }, { standby }) =>
      elects ? standby!.run(elects.takeOver) : manager.cluster!.move(standby!),
  },
  "crash": { kind: "failure", basic: true, play: crash },
  "kill": {
    kind: "failure",
    basic: true,
    needsCluster: true,
    async play(site, { active }) {
      const { address } = site.observers.get(active)!;
      const had = address.times.length;
      await active.run(site.manager.cluster!.signal("KILL"));
      // Systemd may bring Pacemaker back before anything has moved.
      await until(3 * DETECTION_MS, () => !address.isThere || address.times.length > had);
    },
  },
  "sigstop": {
    kind: "failure",
    basic: true,
    needsCluster: true,
    async play(site, { active, standby }) {
      const { signal } = site.manager.cluster!;
      await active.run(signal("STOP"));
      // A leader stays where it is, and so no other server may have the address.
      if (site.service.elects) await sleep(1.5 * DETECTION_MS);
      else if (!await site.isServed(standby)) throw new Error("the standby did not take over");
      // The machine may be off, or end before it answers.
      if (active.isOn) await active.run(signal("CONT"), 5_000).catch(() => {});
    },
  },
  "power": {
    kind: "failure",
    basic: true,
    failsOver: true,
    needsAlarm: true,
    play: ({ power }, { active }) => power.pull(active),
  },
  "reboot": {
    kind: "failure",
    basic: true,
    play: ({ power }, { active, standby }) => power.reboot(active, standby === undefined),
  },
  "standby-reboot": {
    kind: "ordinary",
    needsCluster: true,
    needsAlarm: true,
    play: ({ power }, { standby }) => power.reboot(standby!, true),
  },
  "dns-down": {
    kind: "ordinary",
    async play({ guests }) {
      await guests.network.drop("interconnect", [[1, OUTSIDE], [2, OUTSIDE]], DNS_PORT);
      await sleep(LASTS_MS);
    },
  },
  "pressure": {
    kind: "ordinary",
    async play(_, { active }) {
      await active.write(
        "/opt/lab/pressure",
        `set -e
mount -t tmpfs -o size=100% none /mnt
fallocate -l $(awk '/MemAvailable/ { print int($2 * 0.9) }' /proc/meminfo)K /mnt/ballast
for _ in 1 2 3 4; do timeout ${LASTS_MS / 1_000} sh -c 'while :; do :; done' & done
wait
umount /mnt`,
      );
      await active.run("sh /opt/lab/pressure", 120_000);
    },
  },
  "restart": {
    kind: "ordinary",
    // It fails if the manager cancels the job.
    play: ({ service }, { active }) => active.try(`systemctl restart ${service.scored!.unit}`),
  },
  "restart-agent": {
    kind: "ordinary",
    needsCluster: true,
    play: ({ manager }, { active }) => active.run(`systemctl restart ${manager.cluster!.unit}`, 180_000),
  },
  "reinstall": {
    kind: "ordinary",
    async play({ service }, { active }) {
      const install = `DEBIAN_FRONTEND=noninteractive dpkg -i /opt/lab/${service.scored!.package}_*.deb`;
      // Its last steps fail if the manager interferes.
      const { out, err } = await active.try(install, 300_000);
      if (!out.includes("Setting up")) throw new Error(`the package was not unpacked: ${out}${err}`);
    },
  },
  "hang": {
    kind: "failure",
    needsAlarm: true,
    play: (_, { active, pid }) => active.run(`kill -STOP ${pid} $(pgrep -P ${pid})`),
    repair: (_, { active, pid }) => active.try(`kill -CONT ${pid} $(pgrep -P ${pid})`),
  },
  "broken": {
    kind: "failure",
    needsAlarm: true,
    async play(site, roles) {
      await roles.active.run(site.service.scored!.listenOn(site.service.protocol.port + 1));
      await crash(site, roles);
    },
    repair: ({ service: { scored, protocol } }, { active }) =>
      active.try(`${scored!.listenOn(protocol.port)}; sync; systemctl try-restart ${scored!.unit}`),
  },
  "config-typo": {
    kind: "ordinary",
    needsAlarm: true,
    async play({ guests, power, manager: { configuration } }) {
      if (configuration) {
        await Promise.all(
          guests.all.map((guest) => guest.run(`sed -i.good '${configuration.typo}' ${configuration.path}`)),
        );
      }
      await Promise.all(guests.all.map((guest) => power.reboot(guest, true)));
    },
    async repair({ guests, manager: { configuration, cluster } }) {
      if (configuration === undefined) return;
      const { path } = configuration;
      await Promise.all(
        guests.all.map((guest) =>
          guest.run(`mv ${path}.good ${path} && sync && systemctl start --no-block ${cluster!.unit}`)
        ),
      );
    },
  },
  "password": {
    kind: "ordinary",
    needsCluster: true,
    needsAlarm: true,
    spoilsSite: true,
    prepare: ({ manager }) => manager.cluster!.useLoginCheck(),
    async play({ service, guests }) {
      await service.scored!.expirePassword(guests.all);
      await sleep(LASTS_MS);
    },
  },
  "new-group": {
    kind: "ordinary",
    needsCluster: true,
    needsAlarm: true,
    spoilsSite: true,
    prepare: ({ guests }) =>
      Promise.all(guests.all.map((guest) =>
        guest.write(
          BROKEN_SCRIPT,
          `#!/bin/sh
case $1 in
  meta-data) echo '<resource-agent name="broken"><parameters/><actions/></resource-agent>' ;;
  monitor) exit 7 ;;
  *) echo "$1" >>/host/broken.log; echo 'app.conf is missing' >&2; exit 1 ;;
esac
`,
          "755",
        )
      )),
    async play(site, { active }) {
      await site.manager.cluster!.addBrokenGroup(active);
      await site.until("the script has run", async () => await site.read("broken.log") !== "", 500);
      await sleep(2 * LASTS_MS);
    },
  },
};
