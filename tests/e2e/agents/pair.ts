import type { Machine } from "../../../sandbox/demo/machine.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { SHORTEST } from "../../../sandbox/demo/times.ts";
import { BATON } from "../../kit/baton.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";

/** Two servers with the same configuration, each in its own directory, and a port that both reach as a tie-breaker. */
export class Pair {
  private constructor(private readonly kit: Cluster<Machine>, private readonly tieBreaker: Deno.Listener) {}

  get directory(): string {
    return this.kit.directory;
  }

  /** `more`: further lines of the configuration. `groups`: returns other groups and monitors. */
  static async open(more = "", timing = SHORTEST.timing, groups?: (directory: string) => string): Promise<Pair> {
    const kit = await Cluster.on(loopback);
    const tieBreaker = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const usual = `groups: { orders: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
monitors: { answers: { type: tcp, host: 127.0.0.1, port: ${tieBreaker.addr.port}, recovery: { target: app } } }`;
    const file = `cluster: shop
key: baton.key
state: state
timing: ${timing}
servers:
  server1: { interconnect: "127.0.0.1:${freePort()}" }
  server2: { interconnect: "127.0.0.1:${freePort()}" }
quorum: { web: { type: tcp, host: 127.0.0.1, port: ${tieBreaker.addr.port}, interval: 300ms } }
${groups?.(kit.directory) ?? usual}
${more}`;
    for (const server of ["server1", "server2"]) await kit.add(server, file);
    return new Pair(kit, tieBreaker);
  }

  at(server: string): string {
    return new URL(this.kit.host(server).statusUrl).host;
  }

  pidOf(server: string): number | undefined {
    return this.kit.host(server).pid;
  }

  start(server: string): void {
    this.kit.host(server).start();
  }

  async end(server: string, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    await this.kit.host(server)[signal === "SIGKILL" ? "kill" : "stop"]();
  }

  /** Runs a command against a server's agent. */
  async ask(server: "server1" | "server2", ...words: string[]): Promise<{ status: number; text: string }> {
    const args = [...BATON.slice(1), ...words, "--url", `http://${this.at(server)}`];
    const { code, stdout } = await new Deno.Command(BATON[0]!, { args, stderr: "null" }).output();
    return { status: code, text: new TextDecoder().decode(stdout) };
  }

  /** Returns the problems in a server's status; none while its agent does not respond. */
  async problems(server: "server1" | "server2"): Promise<unknown[]> {
    return JSON.parse((await this.ask(server, "status", "--json")).text).problems ?? [];
  }

  async close(): Promise<void> {
    await this.kit.close();
    this.tieBreaker.close();
  }
}
