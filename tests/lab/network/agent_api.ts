/** The network lab's client for the HTTP API of its agents. */
import { join } from "node:path";
import { hashesPath, hashOf, newToken } from "../../../core/http/tokens.ts";
import { certificates } from "../../integration/plugins/certificates.ts";

/** The port of the agents' HTTP endpoint for remote clients, which the lab uses. */
export const API_PORT = 7712;

/** The requests of the lab to its agents, with TLS and a token. */
export class AgentApi {
  private constructor(private readonly token: string, private readonly client: Deno.HttpClient) {}

  /** Writes the certificate of all servers into `directory`, and the token into their state directories. */
  static async make(directory: string, servers: readonly { name: string; privateIp: string }[]): Promise<AgentApi> {
    const { ca } = await certificates(directory, ["lab", ...servers.map(({ privateIp }) => `IP:${privateIp}`)].join());
    const token = newToken("operate");
    for (const { name } of servers) {
      const state = join(directory, name, "state");
      await Deno.mkdir(state, { recursive: true });
      await Deno.writeTextFile(hashesPath(state), JSON.stringify({ operate: hashOf(token) }), { mode: 0o600 });
    }
    return new AgentApi(token, Deno.createHttpClient({ caCerts: [ca] }));
  }

  /** Sends a request to the agent at `ip`: an operation if there are `fields`. */
  ask(ip: string, path: string, timeoutMs: number, fields?: object): Promise<Response> {
    return fetch(`https://${ip}:${API_PORT}/api/v1/${path}`, {
      ...(fields ? { method: "POST", body: JSON.stringify(fields) } : {}),
      headers: { authorization: `Bearer ${this.token}` },
      signal: AbortSignal.timeout(timeoutMs),
      client: this.client,
    });
  }
}
