/** A fixture: the HTTP API in front of a fake agent that records requests, and clients that send raw HTTP. */
import type { AgentView } from "../../../core/agent/agent.ts";
import type { OperatorRequest } from "../../../core/cluster/events.ts";
import type { HttpLimits } from "../../../core/base/http_server.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { serveStatus, type StatusServer } from "../../../core/http/serve.ts";
import { agentOf, operationsOf } from "../../unit/http/endpoint.ts";
import { RawClient } from "./raw_client.ts";

/** The operator's token. */
export const TOKEN = "f".repeat(64);
/** Any free port. */
export const AT = { host: "127.0.0.1", port: 0 };

/** The arguments of a test. */
export interface Bench {
  server: StatusServer;
  requests: OperatorRequest[];
  files: string[];
  client(): Promise<RawClient>;
  /** One request on a connection of its own; resolves with its status and the whole answer. */
  ask(head: string, body?: string): Promise<{ status: number; text: string }>;
}

/** Runs `work` on an endpoint, and closes it with all clients. */
export async function onServer(
  work: (bench: Bench) => Promise<void>,
  more: { limits?: Partial<HttpLimits>; filler?: string } = {},
): Promise<void> {
  const requests: OperatorRequest[] = [];
  const files: string[] = [];
  const agent = agentOf({
    view: () =>
      ({
        server: "server1",
        filler: more.filler,
        view: { me: "server1", votes: { visible: [], quorum: true }, disk: {}, servers: [], groups: [], monitors: [] },
      }) as unknown as AgentView,
    operations: operationsOf((request) => void requests.push(request)),
    apply: ({ text }) => {
      files.push(text);
      return Promise.resolve({ generation: 1, digest: "d", reach: "agent", order: [], late: [], warnings: [] });
    },
  });
  const server = await serveStatus({
    features: FEATURES,
    at: AT,
    agent,
    token: TOKEN,
    stateDir: "/nowhere",
    version: "1",
    names: ["server1"],
    limits: more.limits,
  });
  const clients: RawClient[] = [];
  const client = async () => {
    const opened = await RawClient.open(server.url);
    clients.push(opened);
    return opened;
  };
  const ask = async (head: string, body = "") => {
    const one = await client();
    await one.send(`${head}\r\nConnection: close\r\n\r\n${body}`);
    await one.closed;
    return { status: Number(/^HTTP\/1\.1 (\d+)/.exec(one.text)?.[1]), text: one.text };
  };
  try {
    await work({ server, requests, files, client, ask });
  } finally {
    for (const one of clients) one.close();
    await Promise.all(clients.map(({ closed }) => closed));
    await server.close();
  }
}
