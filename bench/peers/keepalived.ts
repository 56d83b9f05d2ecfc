/**
 * keepalived with VRRP version 3. A backup takes over after three advertisements and its skew time, which is 0.61 of
 * one more at the default priority (RFC 5798, section 6.1). The detection time stands for the three.
 *
 * @module
 */
import { join } from "node:path";
import { signalTo } from "../../tests/kit/commands.ts";
import type { Contender } from "./contender.ts";
import { SERVERS, type Testbed } from "./testbed.ts";

/** Two servers with keepalived. */
export class Keepalived implements Contender {
  readonly name = "keepalived";
  readonly servers = SERVERS.keepalived;
  readonly vip = "10.0.50.1";
  readonly isRouted = false;
  readonly #started = new Map<string, { pid: number; atMs: number }>();

  constructor(private readonly testbed: Testbed, private readonly detectionMs: number) {}

  get intervalMs(): number {
    return Math.round(this.detectionMs / 30) * 10;
  }

  async start(server: string): Promise<number> {
    const file = (name: string) => join(this.testbed.directoryOf(server), name);
    await Deno.writeTextFile(
      file("keepalived.conf"),
      `global_defs {
  vrrp_version 3
}
vrrp_instance bench {
  state BACKUP
  nopreempt
  interface eth0
  virtual_router_id 51
  advert_int ${(this.intervalMs / 1_000).toFixed(2)}
  virtual_ipaddress {
    ${this.vip}/32 dev eth0
  }
}
`,
    );
    // A PID file left by a killed daemon would keep the next one from starting.
    for (const name of ["pid", "vrrp.pid"]) await Deno.remove(file(name)).catch(() => {});
    const files = [`--use-file=${file("keepalived.conf")}`, `--pid=${file("pid")}`, `--vrrp_pid=${file("vrrp.pid")}`];
    const pid = this.testbed.daemon(server, ["keepalived", "--dont-fork", "--vrrp", "--log-console", ...files]);
    this.#started.set(server, { pid, atMs: performance.now() });
    return pid;
  }

  /** A backup does not report that it is ready, so wait until it must have heard the master or taken over. */
  isReady(): Promise<boolean> {
    const latestMs = Math.max(...[...this.#started.values()].map(({ atMs }) => atMs));
    return Promise.resolve(performance.now() - latestMs > 1.5 * this.detectionMs);
  }

  move(activeServer: string): Promise<void> {
    return Promise.resolve(signalTo(this.#started.get(activeServer)!.pid, "SIGTERM"));
  }
}
