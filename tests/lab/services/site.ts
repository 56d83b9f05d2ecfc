/**
 * The fixture of the services lab, called a site: one or two servers with one service and its cluster manager, a
 * client, and an observer for each server.
 *
 * @module
 */
import { Etcd } from "../../interop/independent/etcd.ts";
import { nowMs } from "../../kit/commands.ts";
import { longestMs } from "../../kit/intervals.ts";
import { happensWithin, sleep, until } from "../../kit/wait.ts";
import type { Guest } from "../../kit/guests/guest.ts";
import { startContainers } from "../../kit/guests/container.ts";
import type { Guests } from "../../kit/guests/guests.ts";
import { startKernels } from "../../kit/guests/kernel.ts";
import { WITH_SERVICES } from "../../kit/guests/kernel_image.ts";
import { addressOf, OUTSIDE } from "../../kit/guests/network.ts";
import { startBaton } from "./baton.ts";
import { type Pace, QUICK, SLOW, TcpClient } from "./client.ts";
import { journalCopy } from "./journal.ts";
import { startScript } from "./script.ts";
import { startDns } from "./dns.ts";
import type { Column, Manager, Roles } from "./manager.ts";
import { PROMPT_MS } from "./measures.ts";
import { Observer, observerFiles } from "./observer.ts";
import { startPacemaker } from "./pacemaker.ts";
import { Power } from "./power.ts";
import { ADDRESS, type Service } from "./services.ts";
import { Sessions } from "./sessions.ts";
import { startSingle } from "./single.ts";

/** The longest wait for anything. */
const WAIT_MS = 240_000;
/** The longest wait for a service of the scorecard to recover by itself. */
const RECOVERY_MS = { container: 40_000, kernel: 60_000 };
/** A site has settled when it has been healthy for this long. */
const REST_MS = 2_000;

/** The kind of guests. */
export type BackEnd = "container" | "kernel";

function filesOf(guest: Guest, service: Service): Record<string, string> {
  return {
    ...observerFiles(ADDRESS, service.processes),
    "/etc/resolv.conf": `nameserver ${addressOf(OUTSIDE)}\n`,
    // With a write cache, DRBD 8.4 can lose track of a flush (`plugins/mirror-disk/monitor.ts`).
    "/etc/tmpfiles.d/disks.conf": "w /sys/block/ubd?/queue/write_cache - - - - write through\n",
    ...journalCopy(guest),
  };
}

/** The site. */
export class Site implements AsyncDisposable {
  readonly client: TcpClient;
  readonly sessions: Sessions | undefined;
  readonly observers: ReadonlyMap<Guest, Observer>;
  /** Clients of each server's own address, on the network that is never cut. They wait for a paused service. */
  readonly probes: ReadonlyMap<Guest, TcpClient>;
  readonly power: Power;
  /** There is none before {@linkcode manage}. */
  manager!: Manager;

  private constructor(
    readonly service: Service,
    private readonly column: Column,
    private readonly backEnd: BackEnd,
    readonly guests: Guests,
    private readonly etcd: Etcd,
    private readonly parts: AsyncDisposableStack,
  ) {
    const { protocol, scored } = service;
    const pace: Pace = backEnd === "container" ? QUICK : SLOW;
    this.client = parts.use(new TcpClient(ADDRESS, scored?.workload.protocol ?? protocol, pace));
    this.sessions = scored && parts.use(new Sessions(ADDRESS, scored.workload));
    this.observers = new Map(guests.all.map((guest) => [guest, parts.use(new Observer(guest))]));
    // A service that elects its own leader is itself responsible for preventing an overlap.
    const probed = service.elects ? [] : guests.all;
    this.probes = new Map(
      probed.map((guest) => [guest, parts.use(new TcpClient(addressOf(guest.number, "shell"), protocol, SLOW))]),
    );
    this.power = parts.use(new Power(guests));
  }

  /** Starts the servers, and sets the service up. */
  static async start(service: Service, column: Column, backEnd: BackEnd): Promise<Site> {
    await using parts = new AsyncDisposableStack();
    const disksMb = service.mirrorMb === undefined ? [] : [service.mirrorMb];
    const count = column === "single" ? 1 : 2;
    const guests = parts.use<Guests>(
      backEnd === "container"
        ? await startContainers(count)
        : await startKernels({ guests: count, init: "systemd", memoryMb: 768, disksMb, recipe: WITH_SERVICES }),
    );
    // For the clients. These settings affect only the lab's own network namespace, without which no guest starts.
    for (const [name, value] of Object.entries({ time: 1, intvl: 1, probes: 127 })) {
      await Deno.writeTextFile(`/proc/sys/net/ipv4/tcp_keepalive_${name}`, String(value));
    }
    const etcd = parts.use(await Etcd.start(undefined, addressOf(OUTSIDE)));
    parts.use(await startDns());
    await Promise.all(guests.all.map(async (guest) => {
      await guest.writeAll(filesOf(guest, service));
      await guest.run(`systemd-tmpfiles --create disks.conf &&
        systemctl mask -q --no-reload systemd-networkd-wait-online`);
      await service.prepare?.(guest, new URL(etcd.url).host);
      await guest.enable("look.socket journal-copy");
    }));
    return new Site(service, column, backEnd, guests, etcd, parts.move());
  }

  /** Hands the service to its manager. */
  async manage(): Promise<void> {
    const { guests, service, column, etcd, parts } = this;
    if (column === "single") this.manager = await startSingle(guests.guest(1), service.scored!.unit, etcd.port);
    else if (column === "script") this.manager = await startScript(guests, service, etcd.port);
    else if (column === "pacemaker") this.manager = await startPacemaker(guests, service, parts);
    else this.manager = await startBaton(guests, service, etcd);
  }

  /** Returns the time that a stop and a start of service and address take by hand, in milliseconds. */
  async ownTimesMs({ start, stop }: NonNullable<Service["byHand"]>): Promise<number> {
    const guest = this.guests.guest(1);
    const address = (verb: string) => `ip address ${verb} ${ADDRESS}/32 dev vec0`;
    const [up, down] = [`${start} && ${address("add")}`, `${address("delete")} && ${stop}`];
    await guest.run(up);
    await this.until("the service has started", () => this.isServed(guest));
    const fromMs = nowMs();
    await guest.run(`${down} && ${up}`);
    await this.until("the service has restarted", () => this.isServed(guest));
    const outages = this.client.outages(fromMs);
    await guest.run(down);
    return longestMs(outages);
  }

  /** Waits until something is true. Throws with `what` if that takes too long. */
  async until(what: string, isTrue: () => boolean | Promise<boolean>, everyMs = 50): Promise<void> {
    await until(what, isTrue, { withinMs: WAIT_MS, everyMs });
  }

  /** Waits until the client is served, `by` this server or by any. Returns false if that takes too long. */
  isServed(by?: Guest): Promise<boolean> {
    // An answer may still be on its way.
    let fromMs = nowMs() + PROMPT_MS;
    return happensWithin(this.service.scored ? RECOVERY_MS[this.backEnd] : WAIT_MS, () => {
      if (by !== undefined && !this.observers.get(by)!.address.isThere) fromMs = nowMs();
      return this.client.servedSince(fromMs);
    }, 100);
  }

  /** Heals the network, switches on what is off, and waits until one server serves and the other one could. */
  async rest(): Promise<Roles> {
    await this.guests.network.heal();
    let roles: Roles | undefined;
    await this.until("one server serves, and the other one is ready", async () => {
      this.power.restore();
      roles = await this.#roles();
      if (roles === undefined) return false;
      await sleep(REST_MS);
      const later = await this.#roles();
      return later?.active === roles.active && later.pid === roles.pid;
    }, 500);
    return roles!;
  }

  async #roles(): Promise<Roles | undefined> {
    const { all } = this.guests;
    const { elects } = this.service;
    const recentMs = nowMs() - 2 * PROMPT_MS;
    const [active, second] = all.filter((guest) => this.observers.get(guest)!.address.isThere);
    if (active === undefined || second !== undefined || !this.client.servedSince(recentMs)) return undefined;
    // An observer or a probe that gets no responses would find no overlap.
    if ([...this.observers.values()].some(({ seenMs }) => seenMs < recentMs)) return undefined;
    if (this.probes.get(active)?.servedSince(recentMs) === false) return undefined;
    const { pid } = this.observers.get(active)!;
    if (pid === 0 || !await this.manager.isReady()) return undefined;
    const standby = all.find((guest) => guest !== active);
    return elects && (await standby!.try(elects.isReady)).status !== 0 ? undefined : { active, standby, pid };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.parts.disposeAsync();
  }
}
