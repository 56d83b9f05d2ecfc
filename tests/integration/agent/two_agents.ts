/** Two agents in this process with everything real but the machine: key files, sockets, a tie-breaker. */
import { createSocket } from "node:dgram";
import { join } from "node:path";
import type { Agent } from "../../../core/agent/agent.ts";
import { readKeys } from "../../../core/agent/keys/key.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { loadConfig } from "../../../core/config/load.ts";
import { Machine, startOwnAgent, withAgents } from "./own_agents.ts";
import type { Endpoint } from "../../../core/plugin/options.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { until } from "../../kit/wait.ts";
import { freePorts } from "../../unit/agent/helpers.ts";

/** A low-MTU path between two servers, which drops packets larger than `most` bytes. */
export async function narrowPath(one: Endpoint, two: Endpoint, most: () => number) {
  const bind = () =>
    new Promise<ReturnType<typeof createSocket>>((resolve) => {
      const socket = createSocket("udp4");
      socket.bind(0, "127.0.0.1", () => resolve(socket));
    });
  const [asOne, asTwo] = [await bind(), await bind()];
  asTwo.on("message", (packet: Uint8Array) => packet.length <= most() && asOne.send(packet, two.port, two.host));
  asOne.on("message", (packet: Uint8Array) => packet.length <= most() && asTwo.send(packet, one.port, one.host));
  const port = (socket: ReturnType<typeof createSocket>) => ({ host: "127.0.0.1", port: socket.address().port });
  const close = (socket: ReturnType<typeof createSocket>) =>
    new Promise<void>((resolve) => socket.close(() => resolve()));
  return { one: port(asOne), two: port(asTwo), close: async () => void await Promise.all([asOne, asTwo].map(close)) };
}

/** Long enough for a busy machine to keep a lease, and to stop a group in time. */
export const DETECTION_MS = 6_000;

const plugins = pluginLoader({ builtIns, dropInDirs: [] });

export interface Server {
  agent: Agent;
  write(...keys: string[]): Promise<void>;
  stop(): Promise<void>;
}

interface PairOptions {
  /** Returns the size of the largest packet that passes between the servers, in bytes. */
  most?: () => number;
  /** The group's resources, as a YAML flow mapping. */
  resources?: string;
  machine?: (home: string) => Machine;
}

async function start(
  dir: string,
  server: string,
  yaml: string,
  keys: readonly string[],
  machine = (home: string) => new Machine(home, () => {}),
): Promise<Server> {
  const home = join(dir, server);
  await Deno.mkdir(home, { recursive: true });
  const path = join(home, "cluster.yaml");
  await Deno.writeTextFile(path, yaml);
  const write = (...keys: string[]) =>
    Deno.writeTextFile(join(home, "baton.key"), keys.map((key) => `${key}\n`).join(""), { mode: 0o600 });
  await write(...keys);
  const os = machine(home);
  const config = await loadConfig(path, { plugins, server });
  const ring = new KeyRing(await readKeys(config.keyFile), config.keyFile);
  const agent = await startOwnAgent({ config, server, keys: ring, os });
  const stop = async () => {
    agent.request({ op: "leave", by: "test" });
    await agent.ended;
  };
  return { agent, write, stop };
}

/** Waits for the election, and returns the active server first. On a busy machine, server1 may yield for a slow disk. */
export async function elected<T extends { agent: Agent }>(one: T, two: T): Promise<[active: T, standby: T]> {
  const isActive = ({ agent }: T) => agent.view().view.groups[0]!.status === "online";
  const active = await until("one server is active", () => [one, two].find(isActive));
  return [active, active === one ? two : one];
}

/** Starts two servers and a tie-breaker that both reach. */
export async function pair(
  keys: readonly [string, string],
  work: (one: Server, two: Server) => Promise<void>,
  { most, machine, resources = '{ app: { type: script, start: ["true"], stop: ["true"] } }' }: PairOptions = {},
): Promise<void> {
  await withAgents(async (dir) => {
    using tieBreaker = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const accepting = (async () => {
      for await (const connection of tieBreaker) connection.close();
    })().catch(() => {});
    const [a, b] = freePorts(2).map((port) => ({ host: "127.0.0.1", port })) as [Endpoint, Endpoint];
    const path = most && await narrowPath(a, b, most);
    const yamlOf = (one: Endpoint, two: Endpoint) => `
cluster: c
state: state
timing: { detection: ${DETECTION_MS}ms }
emergencyStop: stop-service
servers:
  server1: { interconnect: "127.0.0.1:${one.port}" }
  server2: { interconnect: "127.0.0.1:${two.port}" }
quorum: { nat: { type: tcp, host: 127.0.0.1, port: ${tieBreaker.addr.port} } }
groups:
  failover1:
    resources: ${resources}
`;
    const servers: Server[] = [];
    try {
      // Each sees the other one at the end of the path.
      servers.push(await start(dir, "server1", yamlOf(a, path?.two ?? b), [keys[0]], machine));
      servers.push(await start(dir, "server2", yamlOf(path?.one ?? a, b), [keys[1]], machine));
      await work(servers[0]!, servers[1]!);
    } finally {
      await Promise.all(servers.map((server) => server.stop()));
      tieBreaker.close();
      await accepting;
      await path?.close();
    }
  });
}
