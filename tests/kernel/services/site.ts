/**
 * Two servers with one service and its manager, a client, and an observer for each server.
 *
 * @module
 */
import { Etcd } from "../../independent/etcd.ts";
import { nowMs, sleep, until } from "../../lab/commands.ts";
import type { Guest } from "../lab/guest.ts";
import { Guests } from "../lab/guests.ts";
import { addressOf, OUTSIDE } from "../lab/network.ts";
import { startBaton } from "./baton.ts";
import { Client } from "./client.ts";
import type { Manager } from "./manager.ts";
import { Observer, observerFiles } from "./observer.ts";
import { startPacemaker } from "./pacemaker.ts";
import { ADDRESS, RECIPE, type Service } from "./services.ts";

/** The longest wait for anything, in milliseconds. */
const WAIT_MS = 240_000;
/** A site is at rest when it has looked so for this long, in milliseconds. */
const REST_MS = 3_000;

/** The servers by what they do. */
export interface Roles {
  carrier: Guest;
  standby: Guest;
}

/** The site. */
export class Site implements AsyncDisposable {
  readonly client: Client;
  readonly observers: ReadonlyMap<Guest, Observer>;
  /** There is none before {@linkcode manage}. */
  manager!: Manager;
  /** How often the lab has found a server off. */
  switchedOn = 0;

  private constructor(
    readonly service: Service,
    readonly guests: Guests,
    private readonly etcd: Etcd,
    private readonly parts: AsyncDisposableStack,
  ) {
    this.client = parts.use(new Client(ADDRESS, service.protocol));
    this.observers = new Map(guests.all.map((guest) => [guest, parts.use(new Observer(guest))]));
  }

  /** Starts the servers, and sets the service up. */
  static async start(service: Service): Promise<Site> {
    await using parts = new AsyncDisposableStack();
    const guests = parts.use(await Guests.start({ guests: 2, init: "systemd", memoryMb: 768, recipe: RECIPE }));
    const etcd = parts.use(await Etcd.start(undefined, addressOf(OUTSIDE)));
    await Promise.all(guests.all.map(async (guest) => {
      for (const [path, text] of Object.entries(observerFiles(ADDRESS, service.processes))) {
        await guest.write(path, text);
      }
      await service.prepare?.(guest, new URL(etcd.url).host);
      await guest.run("systemctl mask -q --no-reload systemd-networkd-wait-online");
      await guest.enable("look.socket");
    }));
    return new Site(service, guests, etcd, parts.move());
  }

  /** Hands the service to a manager. */
  async manage(name: "baton" | "pacemaker"): Promise<void> {
    const { guests, service, etcd, parts } = this;
    this.manager = await (name === "baton" ? startBaton(guests, service, etcd) : startPacemaker(guests, parts));
  }

  /** Returns the time that a stop and a start of service and address take by hand, in milliseconds. */
  async ownTimesMs({ start, stop }: NonNullable<Service["byHand"]>): Promise<number> {
    const guest = this.guests.guest(1);
    const address = (verb: string) => `ip address ${verb} ${ADDRESS}/32 dev vec0`;
    const cycle = `${address("delete")} && ${stop} && ${start} && ${address("add")}`;
    await guest.run(`${start} && ${address("add")}`);
    await this.served(guest);
    const fromMs = nowMs();
    await guest.run(cycle);
    await this.served(guest);
    const gapMs = this.client.outageMs(fromMs);
    await guest.run(`${address("delete")} && ${stop}`);
    return gapMs;
  }

  /** Waits until something is true. Throws with `what` if that takes too long. */
  async until(what: string, isTrue: () => boolean | Promise<boolean>, everyMs = 50): Promise<void> {
    if (!await until(WAIT_MS, isTrue, everyMs)) throw new Error(`not within ${WAIT_MS / 1_000} s: ${what}`);
  }

  /** Waits until the client is served, while one of these servers has the address. */
  async served(...servers: Guest[]): Promise<void> {
    const names = servers.map(({ name }) => name).join(" or ");
    await this.until(`${names} has the address`, () => servers.some((one) => this.observers.get(one)!.address.isThere));
    const fromMs = nowMs();
    await this.until(`${names} serves`, () => this.client.servedSince(fromMs));
  }

  /** Heals the network, switches on what is off, and waits until one server serves and the other one could. */
  async rest(): Promise<Roles> {
    await this.guests.network.heal();
    let roles: Roles | undefined;
    await this.until("one server serves, and the other one is ready", async () => {
      for (const guest of this.guests.all.filter(({ isOn }) => !isOn)) {
        this.switchedOn++;
        await guest.pullPower();
        await guest.start();
      }
      roles = await this.#roles();
      if (roles === undefined) return false;
      await sleep(REST_MS);
      return (await this.#roles())?.carrier === roles.carrier;
    }, 1_000);
    return roles!;
  }

  async #roles(): Promise<Roles | undefined> {
    const { all } = this.guests;
    const { elects } = this.service;
    const recentMs = nowMs() - 1_000;
    const [carrier, second] = all.filter((guest) => this.observers.get(guest)!.address.isThere);
    if (carrier === undefined || second !== undefined || !this.client.servedSince(recentMs)) return undefined;
    // An observer that is blind would find no second server.
    if ([...this.observers.values()].some(({ seenMs }) => seenMs < recentMs)) return undefined;
    if (!this.observers.get(carrier)!.service.isThere || !await this.manager.isReady()) return undefined;
    const standby = all.find((guest) => guest !== carrier)!;
    return elects && (await standby.try(elects.isReady)).status !== 0 ? undefined : { carrier, standby };
  }

  /** Returns the last lines that the managers have logged. */
  async logs(lines: number): Promise<string> {
    const ofEach = await Promise.all(this.guests.all.map(async ({ name }) => {
      const log = await Deno.readTextFile(`${this.guests.folder}/${name}.log`).catch(() => "");
      return `--- ${name}\n${log.split("\n").slice(-lines).join("\n")}`;
    }));
    return ofEach.join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.parts.disposeAsync();
  }
}
