/**
 * Real agents on disks that can be made slow: their syncs go through `slow_sync.c`, which has to be compiled (cc, or
 * what CC names). A running group is a file in the directory of its active server.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Lateness } from "../../../sandbox/demo/lateness.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback, type LoopbackCluster } from "../../kit/loopback.ts";
import { sleep, until } from "../../kit/wait.ts";
import { journalOf, replyOf } from "../../kit/agents.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";

const SOURCE = fileURLToPath(new URL("./slow_sync.c", import.meta.url));
/** The interval between two samples of where the group runs. */
const POLL_INTERVAL_MS = 20;
/** An agent comes up within this, on a busy machine too. In milliseconds. */
const START_MS = 120_000;

/** The result of observing the group for a while. */
export interface Seen {
  /** Milliseconds until it was up on another server than at the start; null if it never moved. */
  movedAfterMs: number | null;
  /** Where it was up at the end. */
  activeServer: string | null;
  /** The fraction of samples in which it ran nowhere. */
  downShare: number;
  /** How long the agents and the sampler waited for a processor. This much delay is due to the machine. */
  lateMs: number;
}

/** Some servers, each with an agent and a disk. */
export class SlowCluster {
  /** The number of samples in which the group ran on two servers. */
  overlaps = 0;

  private constructor(
    readonly kit: LoopbackCluster,
    readonly servers: readonly string[],
    private readonly directory = kit.directory,
  ) {}

  /** Starts the agents and waits until one runs the group. `tieBreaker`: the port of a reachable tie-breaker. */
  static async start(
    count: number,
    timing: "fast" | "standard",
    tieBreaker?: number,
    firstStateDir?: string,
  ): Promise<SlowCluster> {
    const servers = Array.from({ length: count }, (_, index) => `server${index + 1}`);
    const cluster = new SlowCluster(await Cluster.on(loopback), servers);
    try {
      await cluster.#compile();
      await cluster.#spawnAll(timing, tieBreaker, firstStateDir);
      await until("one carries", () => cluster.activeServers().length === 1, {
        withinMs: START_MS,
        describeFailure: () => cluster.journals(),
      });
    } catch (thrown) {
      await cluster.close();
      throw thrown;
    }
    return cluster;
  }

  /** Makes each further sync of `server` take `ms`. */
  async disk(server: string, ms: number): Promise<void> {
    await Deno.writeTextFile(join(this.directory, server, "sync-ms"), String(ms));
  }

  /** Breaks or repairs the service on `server`. Its monitor checks every half second. */
  async failService(server: string, isBroken: boolean): Promise<void> {
    const path = join(this.directory, server, "ill");
    if (isBroken) await Deno.writeTextFile(path, "");
    else await Deno.remove(path);
  }

  /** SIGSTOP, and SIGCONT after `ms`. */
  async stall(server: string, ms: number): Promise<void> {
    const pid = this.kit.host(server).pid!;
    Deno.kill(pid, "SIGSTOP");
    await sleep(ms);
    Deno.kill(pid, "SIGCONT");
  }

  /** Where the group is up. */
  activeServers(): string[] {
    return this.servers.filter((server) => {
      try {
        Deno.lstatSync(join(this.directory, server, "up"));
        return true;
      } catch {
        return false;
      }
    });
  }

  /** Observes the group for `ms`, or, with `move`, until it has moved. */
  async watch(ms: number, move = false): Promise<Seen> {
    const startedMs = performance.now();
    const [from] = this.activeServers();
    const seen = { movedAfterMs: null as number | null, activeServer: null as string | null };
    const lateness = new Lateness();
    const pids = this.kit.hosts.flatMap(({ pids }) => pids);
    // Earlier waits for a processor do not count.
    lateness.look(pids);
    const beforeMs = lateness.totalMs;
    let samples = 0;
    let down = 0;
    while (performance.now() - startedMs < ms && !(move && seen.movedAfterMs !== null)) {
      const activeServers = this.activeServers();
      samples += 1;
      if (activeServers.length === 0) down += 1;
      if (activeServers.length > 1) this.overlaps += 1;
      seen.activeServer = activeServers[0] ?? null;
      if (seen.activeServer !== null && seen.activeServer !== from) {
        seen.movedAfterMs ??= Math.round(performance.now() - startedMs);
      }
      lateness.look(pids);
      await sleep(POLL_INTERVAL_MS);
    }
    return { ...seen, downShare: down / samples, lateMs: Math.round(lateness.totalMs - beforeMs) };
  }

  /**
   * Returns how often the loop of an agent, which renews the leases, was late by more than `ms` (a bound of its
   * histogram) since its start, and how often it was due.
   */
  async lateTurns(server: string, ms: number): Promise<{ late: number; all: number }> {
    const { text } = await replyOf(this.kit.host(server), "/metrics");
    const counted = (line: string) => Number(text.split("\n").find((each) => each.startsWith(line))!.split(" ").at(-1));
    const all = counted("baton_loop_lateness_seconds_count");
    return { late: all - counted(`baton_loop_lateness_seconds_bucket{le="${ms / 1_000}"}`), all };
  }

  /** Returns the journals, for a failure message. */
  journals(): string {
    return this.kit.hosts.flatMap((host) =>
      journalOf(host).slice(-40).map((line) => `${host.name} ${JSON.stringify(line)}`)
    ).join("\n");
  }

  close(): Promise<void> {
    return this.kit.close();
  }

  async #compile(): Promise<void> {
    const { success, stderr } = await new Deno.Command(Deno.env.get("CC") ?? "cc", {
      args: ["-std=gnu23", "-shared", "-fPIC", "-O2", "-o", join(this.directory, "slow_sync.so"), SOURCE, "-ldl"],
    }).output();
    assert.ok(success, `slow_sync.c could not be compiled: ${new TextDecoder().decode(stderr)}`);
  }

  async #spawnAll(timing: string, tieBreaker: number | undefined, firstStateDir = "state"): Promise<void> {
    const ports = this.servers.map(() => freePort());
    for (const server of this.servers) {
      const home = join(this.directory, server);
      const env = { LD_PRELOAD: join(this.directory, "slow_sync.so"), SLOW_SYNC: join(home, "sync-ms") };
      const state = server === "server1" ? firstStateDir : "state";
      const host = await this.kit.add(server, this.#file(home, state, timing, ports, tieBreaker), { env });
      // The service then writes to the same disk, and can't exit while that is frozen.
      if (state !== "state") await Deno.symlink(`${state}.log`, join(home, "log"));
      host.start();
    }
  }

  #file(home: string, state: string, timing: string, ports: readonly number[], tieBreaker: number | undefined): string {
    const shell = (line: string) => JSON.stringify(["sh", "-c", line, home]);
    return `cluster: slow
state: ${state}
timing: ${timing}
emergencyStop: stop-service
servers:
${ports.map((port, index) => `  server${index + 1}: { interconnect: "127.0.0.1:${port}" }`).join("\n")}
${tieBreaker === undefined ? "" : `quorum:\n  tie-breaker: { type: tcp, host: 127.0.0.1, port: ${tieBreaker} }\n`}
groups:
  failover1:
    resources:
      app:
        type: script
        start: ${
      shell('touch "$0/up"; if [ -L "$0/log" ]; then while sleep 1; do echo >>"$0/log"; done >/dev/null 2>&1 & fi')
    }
        stop: ${shell('rm -f "$0/up"')}
        deactivation: { finalAction: stop-service }
monitors:
  look:
    type: script
    command: ${shell('test ! -e "$0/ill"')}
    timing: active
    interval: 500ms
    timeout: 5s
    retries: 0
    recovery: { target: failover1, reactivations: 0, failovers: 9, finalAction: none }
`;
  }
}
