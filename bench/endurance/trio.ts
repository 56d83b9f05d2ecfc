/**
 * Three real agents on loopback, with one group.
 *
 * @module
 */
import { freePort } from "../../sandbox/demo/ports.ts";
import { LocalAgent } from "../measure/local_agent.ts";

/** The names of the servers. */
export const TRIO = ["server1", "server2", "server3"] as const;

/** Starts the agents, and waits until the group is online. They stop when `stack` is disposed. */
export async function startTrio(
  stack: AsyncDisposableStack,
  executable: string,
  timing: string,
): Promise<LocalAgent[]> {
  const servers: string[] = [];
  for (const name of TRIO) servers.push(`${name}: { interconnect: "127.0.0.1:${freePort()}" }`);
  const yaml = `timing: ${timing}
servers: { ${servers.join(", ")} }
groups: { web: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
`;
  const agents: LocalAgent[] = [];
  for (const name of TRIO) agents.push(stack.use(await LocalAgent.start(executable, name, yaml)));
  await Promise.any(agents.map((agent) => agent.logged("online")));
  return agents;
}
