/**
 * The events (faults and routine work) that the services lab puts a service through. Each one begins with a healthy,
 * idle cluster. After the event, the trial waits until the client is served, and only then heals the network and
 * switches on what is off.
 *
 * @module
 */
import { happensWithin, sleep } from "../../kit/wait.ts";
import { endHang, hang } from "../../kit/guests/hang.ts";
import { OUTSIDE } from "../../kit/guests/network.ts";
import { crowd } from "./crowd.ts";
import { DNS_PORT } from "./dns.ts";
import { BROKEN_SCRIPT, type Column, DETECTION_MS, type Roles } from "./manager.ts";
import { ADDRESS, POSTGRES } from "./services.ts";
import type { Site } from "./site.ts";

/** An event. */
export interface LabEvent {
  /** Only the services that list a `load` go through it. Its `play` returns how many of its clients were cut off. */
  kind: "failure" | "ordinary" | "quorum" | "load";
  /** Runs before the measurement. */
  prepare?(site: Site, roles: Roles): Promise<unknown>;
  play(site: Site, roles: Roles): Promise<unknown>;
  /** Removes the cause, after the measurement. */
  repair?(site: Site, roles: Roles): Promise<unknown>;
  /** All services go through it, not only those of the scorecard. */
  basic?: true;
  /** The managers that it can happen to; default: all. */
  columns?: readonly Column[];
  /** It takes so long that it runs only if it is named. */
  isOptional?: true;
  /** It needs guests with kernels of their own. */
  needsKernel?: true;
  /** The event itself restarts the service gracefully. */
  restarts?: true;
  /** It lasts until the standby serves. */
  failsOver?: true;
  /** `baton health` has to report it. */
  needsAlarm?: true;
  /** The cluster is not used again afterwards. */
  spoilsSite?: true;
  /** The client loses its path to an active server that runs. */
  cutsClient?: true;
  /** The length of a network outage that has to cost no connection and no restart. */
  lengthMs?: number;
}

/** The length of a condition that should have no effect. */
const LASTS_MS = 2 * DETECTION_MS;
/**
 * The memory that `pressure` leaves available, the same under every manager. It is close to what PostgreSQL needs: with
 * 24 MB, a server without any cluster manager usually stalls for the whole event.
 */
const SPARE_MEMORY_KB = 35_000;
const PGBENCH_MS = 600_000;
const HEARTBEAT_PORT = 7710;
const CONFIGURATION = "/etc/baton/cluster.yaml";

const TWO_SERVERS: readonly Column[] = ["script", "pacemaker", "baton"];
/** The managers that have a daemon on each server. */
const AGENTS: readonly Column[] = ["pacemaker", "baton"];
const BATON: readonly Column[] = ["baton"];
/** The managers that leave routine work on the service's unit to the administrator. */
const UNIT: readonly Column[] = ["single", "baton"];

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
      // Any effect of the outage shows within this time.
      await sleep(DETECTION_MS - lengthMs);
    },
  };
}

async function crash(site: Site, roles: Roles): Promise<void> {
  const { active, pid } = roles;
  await active.run(`kill -9 ${pid}`);
  await site.manager.tell?.("restart", roles);
  await site.until("the service has ended", () => site.observers.get(active)!.pid !== pid);
  // Its children answer for a moment longer.
  await sleep(2_000);
}

/** Changes the connection limit on all servers, and has the running service reread its settings. */
async function changeLimit({ service, guests, sessions, observers }: Site, change: "lower" | "restore"): Promise<void> {
  if (service.limit === undefined) return;
  // The reload would close them.
  sessions?.[Symbol.dispose]();
  for (const guest of guests.all) {
    const { pid } = observers.get(guest)!;
    await guest.run(`${service.limit[change]}${pid > 0 ? ` && kill -HUP ${pid}` : ""}`);
  }
}

/** Runs a client program of PostgreSQL. Returns 1 if it has lost its connection after it printed `begun`, or else 0. */
async function runClient({ active }: Roles, command: string, begun: string, forMs: number): Promise<number> {
  const line = `PGHOST=${ADDRESS} PGUSER=postgres ${POSTGRES.bin}/${command} 2>&1`;
  const { status, out } = await active.try(line, forMs + 60_000);
  if (!out.includes(begun)) throw new Error(`${command} did not begin: ${out}`);
  return status === 0 ? 0 : 1;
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
    async play({ guests, manager }, roles) {
      for (const link of ["interconnect", "mirror"] as const) await guests.network.cut(link, roles.active.number);
      await manager.tell?.("take over", roles);
    },
  },
  "cut-heartbeats": {
    kind: "failure",
    columns: BATON,
    failsOver: true,
    needsAlarm: true,
    async play(site, { active }) {
      await cutWitness(site, [active.number]);
      await site.guests.network.drop("interconnect", [[1, 2], [2, 1]], HEARTBEAT_PORT);
    },
  },
  "move": {
    kind: "failure",
    basic: true,
    columns: TWO_SERVERS,
    failsOver: true,
    play: ({ service: { elects }, manager }, roles) =>
      elects ? roles.standby!.run(elects.takeOver) : manager.move!(roles),
  },
  "crash": { kind: "failure", basic: true, play: crash },
  "kill": {
    kind: "failure",
    basic: true,
    columns: AGENTS,
    async play(site, { active }) {
      const { address } = site.observers.get(active)!;
      const had = address.times.length;
      await active.run(site.manager.signal!("KILL"));
      // Systemd may bring Pacemaker back before anything has moved.
      await happensWithin(3 * DETECTION_MS, () => !address.isThere || address.times.length > had);
    },
  },
  "sigstop": {
    kind: "failure",
    basic: true,
    columns: AGENTS,
    async play(site, { active, standby }) {
      const signal = site.manager.signal!;
      await active.run(signal("STOP"));
      // A leader stays where it is, and so no other server may have the address.
      if (site.service.elects) await sleep(1.5 * DETECTION_MS);
      else if (!await site.isServed(standby)) throw new Error("the standby did not take over");
      // The machine may be off, or go off before it responds.
      if (active.isOn) await active.run(signal("CONT"), 5_000).catch(() => {});
    },
  },
  "power": {
    kind: "failure",
    basic: true,
    failsOver: true,
    needsAlarm: true,
    async play({ power, manager }, roles) {
      await power.pull(roles.active);
      await manager.tell?.("take over", roles);
    },
  },
  "reboot": {
    kind: "failure",
    basic: true,
    async play({ power, manager }, roles) {
      await manager.tell?.("move", roles);
      await power.reboot(roles.active, roles.standby === undefined);
    },
  },
  "standby-reboot": {
    kind: "ordinary",
    columns: TWO_SERVERS,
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
    needsKernel: true,
    async play(_, { active }) {
      await active.write(
        "/opt/lab/pressure",
        `set -e
mount -t tmpfs -o size=100% none /mnt
fallocate -l $(awk '/MemAvailable/ { print $2 - ${SPARE_MEMORY_KB} }' /proc/meminfo)K /mnt/ballast
for _ in 1 2 3 4; do timeout ${LASTS_MS / 1_000} sh -c 'while :; do :; done' & done
wait
umount /mnt`,
      );
      await active.run("sh /opt/lab/pressure", 120_000);
    },
  },
  "restart": {
    kind: "ordinary",
    columns: UNIT,
    restarts: true,
    // It fails if the manager cancels the job.
    play: ({ service }, { active }) => active.try(`systemctl restart ${service.scored!.unit}`),
  },
  "restart-agent": {
    kind: "ordinary",
    columns: BATON,
    play: (_, { active }) => active.run("systemctl restart baton", 180_000),
  },
  "reinstall": {
    kind: "ordinary",
    columns: UNIT,
    restarts: true,
    async play({ service }, { active }) {
      const install = `DEBIAN_FRONTEND=noninteractive dpkg -i /opt/lab/${service.scored!.package}_*.deb`;
      // Its last steps fail if the manager interferes.
      const { out, err } = await active.try(install, 300_000);
      if (!out.includes("Setting up")) throw new Error(`the package was not unpacked: ${out}${err}`);
    },
  },
  "limit": {
    kind: "load",
    prepare: (site) => changeLimit(site, "lower"),
    play: ({ service }) => crowd(ADDRESS, service.crowd ?? service.protocol, LASTS_MS),
    repair: (site) => changeLimit(site, "restore"),
  },
  "hang": {
    kind: "failure",
    needsAlarm: true,
    async play({ manager }, roles) {
      await hang(roles.active, roles.pid);
      await manager.tell?.("restart", roles);
    },
    repair: (_, { active }) => endHang(active),
  },
  "broken": {
    kind: "failure",
    columns: UNIT,
    needsAlarm: true,
    async play(site, roles) {
      await roles.active.run(site.service.scored!.listenOn(site.service.protocol.port + 1));
      await crash(site, roles);
    },
    repair: ({ service: { scored, protocol } }, { active }) =>
      active.try(`${scored!.listenOn(protocol.port)}; systemctl try-restart ${scored!.unit}`).then(() => active.sync()),
  },
  "config-typo": {
    kind: "ordinary",
    columns: UNIT,
    restarts: true,
    needsAlarm: true,
    async play({ guests, power, manager: { baton } }) {
      const typo = `sed -i.good s/resources:/resorces:/ ${CONFIGURATION}`;
      if (baton) await Promise.all(guests.all.map((guest) => guest.run(typo)));
      await Promise.all(guests.all.map((guest) => power.reboot(guest, true)));
    },
    async repair({ guests, manager: { baton } }) {
      const undo = `mv ${CONFIGURATION}.good ${CONFIGURATION} && systemctl start --no-block baton`;
      if (baton) await Promise.all(guests.all.map((guest) => guest.run(undo).then(() => guest.sync())));
    },
  },
  "lock": {
    kind: "load",
    spoilsSite: true,
    // The sessions keep transactions open on `orders`, so a migration of that table would never get its lock.
    prepare: async ({ manager }) => await manager.useQueryCheck?.("SELECT 1 FROM customers LIMIT 1"),
    play(_, roles) {
      const steps = `-c 'alter table customers add note text' -c 'select pg_sleep(${LASTS_MS / 1_000})'`;
      return runClient(roles, `psql --single-transaction -v ON_ERROR_STOP=1 ${steps}`, "ALTER TABLE", LASTS_MS);
    },
  },
  "pgbench": {
    kind: "load",
    isOptional: true,
    spoilsSite: true,
    prepare: (_, roles) => runClient(roles, "pgbench --initialize --scale 20", "done in", 120_000),
    play: (_, roles) =>
      runClient(
        roles,
        `pgbench --client 200 --jobs $(nproc) --time ${PGBENCH_MS / 1_000}`,
        "actually processed",
        PGBENCH_MS,
      ),
  },
  "password": {
    kind: "ordinary",
    columns: BATON,
    needsAlarm: true,
    spoilsSite: true,
    prepare: ({ manager }) => manager.baton!.useLoginCheck(),
    async play({ service, guests }) {
      await service.scored!.expirePassword(guests.all);
      await sleep(LASTS_MS);
    },
  },
  "new-group": {
    kind: "ordinary",
    columns: BATON,
    needsAlarm: true,
    spoilsSite: true,
    prepare: ({ guests }) =>
      Promise.all(guests.all.map((guest) =>
        guest.write(
          BROKEN_SCRIPT,
          `#!/bin/sh\necho "$1" >>/host/broken.log; echo 'app.conf is missing' >&2; exit 1\n`,
          "755",
        )
      )),
    async play(site, { active }) {
      await site.manager.baton!.addBrokenGroup(active);
      await site.until("the script has run", async () => await site.guests.read("broken.log") !== "", 500);
      await sleep(2 * LASTS_MS);
    },
  },
};
