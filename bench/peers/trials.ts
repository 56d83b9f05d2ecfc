/**
 * Injects faults into one of the compared products, and measures how long its client gets no response.
 *
 * @module
 */
import { ProbeClient } from "../../tests/lab/network/client.ts";
import { nowMs, signalTo } from "../../tests/kit/commands.ts";
import { sleep, until } from "../../tests/kit/wait.ts";
import { RouteMirror } from "../../tests/lab/network/routes.ts";
import { APP_PORT } from "../../tests/lab/network/server.ts";
import { usageDuring } from "../measure/usage.ts";
import type { Contender } from "./contender.ts";
import { type Testbed, TOPOLOGY } from "./testbed.ts";

/** The faults. */
export const FAULTS = ["power loss", "kill -9", "planned move"] as const;
/** One of them. */
export type Fault = typeof FAULTS[number];

/** No contender needs this long for anything, in milliseconds. */
const WAIT_MS = 120_000;
/** The IP protocol of keepalived. */
const VRRP = 112;

/** The trials of one contender. */
export class Trials implements AsyncDisposable {
  readonly #pids = new Map<string, number>();
  readonly #mirror: RouteMirror | undefined;

  private constructor(private readonly testbed: Testbed, readonly contender: Contender) {
    if (contender.isRouted) this.#mirror = new RouteMirror(testbed.network, testbed.sandbox, TOPOLOGY, contender.vip);
  }

  /** Starts the contender on blank servers. */
  static async begin(testbed: Testbed, contender: Contender): Promise<Trials> {
    const trials = new Trials(testbed, contender);
    for (const server of contender.servers) await testbed.wipe(server);
    for (const server of contender.servers) await trials.#boot(server);
    return trials;
  }

  /**
   * Returns the outage in milliseconds. The fault comes after the share `phase` of a heartbeat interval. The affected
   * server restarts while the next contender has its turn.
   */
  async inject(fault: Fault, phase: number): Promise<number> {
    const { contender, testbed: { network } } = this;
    await this.#await("is ready", () => contender.isReady(), 250);
    await using client = new ProbeClient(network, APP_PORT);
    client.start(contender.vip, []);
    await this.#await("answers", () => client.latest(nowMs(), 100) !== undefined);
    const activeServer = client.latest(nowMs(), WAIT_MS)!;
    const { intervalMs } = contender;
    const sentMs = await this.#nextHeartbeatMs(activeServer);
    await sleep((2 + phase) * intervalMs - (Date.now() - sentMs) % intervalMs);
    const startMs = nowMs();
    if (fault === "power loss") await network.powerOff(activeServer);
    else if (fault === "kill -9") signalTo(this.#pids.get(activeServer)!, "SIGKILL");
    else await contender.move(activeServer, contender.servers.find((server) => server !== activeServer)!);
    await this.#await("has taken over", () => client.firstOtherMs(activeServer, startMs) !== null);
    const outageMs = client.outageMs(startMs, startMs + client.firstOtherMs(activeServer, startMs)!);
    await network.powerOff(activeServer);
    await network.powerOn(activeServer);
    await this.#boot(activeServer);
    return outageMs;
  }

  /** Returns the highest usage of its processes on any server, over `ms` in which nothing happens. */
  async idle(ms: number): Promise<{ cpuPercent: number; residentMb: number }> {
    await this.#await("is ready", () => this.contender.isReady(), 250);
    // Warm-up: a runtime still compiles, and collects the garbage of its start.
    await sleep(ms);
    const all = await Promise.all(this.contender.servers.map(async (server) => {
      const pids = await this.testbed.network.processes(server);
      const isDaemon = (pid: number) => /^(?:baton|deadmans|keepalived|corosync|pacemaker)/.test(nameOf(pid));
      if (this.contender.name.startsWith("Baton") && !pids.some((pid) => nameOf(pid).startsWith("baton"))) {
        throw new Error(`no agent is found for ${this.contender.name}; the name of its file must begin with "baton"`);
      }
      return await usageDuring(pids.filter(isDaemon), ms);
    }));
    const most = (of: "cpuPercent" | "residentMb") => Math.max(...all.map((usage) => usage[of]));
    return { cpuPercent: most("cpuPercent"), residentMb: most("residentMb") };
  }

  /** Waits until a server sends a heartbeat, and returns that moment on the wall clock. */
  async #nextHeartbeatMs(server: string): Promise<number> {
    const filter = `ip proto ${VRRP} or (udp and not port ${APP_PORT})`;
    const options = ["--interface=eth0", "--direction=out", "--immediate-mode", "-n", "-tt", "-c1"];
    return 1_000 * parseFloat(await this.testbed.network.run(server, ["tcpdump", ...options, filter]));
  }

  async #boot(server: string): Promise<void> {
    await this.testbed.serve(server);
    this.#pids.set(server, await this.contender.start(server));
  }

  async #await(what: string, isTrue: () => boolean | Promise<boolean>, everyMs = 20): Promise<void> {
    const { name, servers } = this.contender;
    const describeFailure = async () => (await Promise.all(servers.map((one) => this.testbed.log(one)))).join("\n");
    await until(`${name} ${what}`, isTrue, { withinMs: WAIT_MS, everyMs, describeFailure });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror?.stop();
    for (const server of this.contender.servers) await this.testbed.network.powerOff(server);
  }
}

function nameOf(pid: number): string {
  try {
    return Deno.readTextFileSync(`/proc/${pid}/comm`);
  } catch {
    return "";
  }
}
