/**
 * Lets a replacement machine join the cluster: a new instance with a configured server's name but a different address,
 * as an Auto Scaling group launches it. It asks the other servers to write its address into the configuration. They do
 * so with an ordinary apply, once the old instance is proven to be gone (`core/cluster/reconfiguration/machine_replacements.ts`).
 *
 * @module
 */
import { isIP } from "node:net";
import * as z from "zod/mini";
import { elapsed } from "../../base/deadline.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { editedText, valuesIn } from "../../config/edited_text.ts";
import { readConfigText } from "../../config/load.ts";
import { endpointText } from "../../config/servers.ts";
import type { Endpoint } from "../../plugin/options.ts";
import type { AnyRpc } from "../../agent/channel/rpc.ts";
import { Interconnect, interconnectOf } from "../../agent/interconnect/interconnect.ts";
import type { KeyRing } from "../../agent/keys/key_ring.ts";
import { ConfigStore } from "./config_store.ts";
import { type FileVersion, versionSchema } from "./rpcs.ts";

/**
 * The response to a join request: the configuration with the new address, or a refusal. `waits`: the refusal is
 * temporary.
 */
export type Admission = z.output<typeof joinRpc.answered>;

/** The RPC with which a new instance asks to replace the server of the same name. The payload is its addresses. */
export const joinRpc = {
  name: "join",
  asked: z.array(z.object({
    host: z.string().check(z.refine((host) => isIP(host) !== 0)),
    port: z.int().check(z.minimum(1), z.maximum(65_535)),
  })).check(z.minLength(1), z.maxLength(8)),
  answered: z.union([z.object({ file: versionSchema }), z.object({ refused: z.string(), waits: z.boolean() })]),
} satisfies AnyRpc;

/** The RPC timeout. A server that has responded before gets the longer one, so that it can apply the configuration. */
const RESPONSE_TIMEOUT_MS = { first: 3_000, later: 45_000 };
/** The delay between two rounds of requests. */
const RETRY_DELAY_MS = 500;

/** Returns `text` with other addresses for a server. */
export function withAddresses(text: string, server: string, endpoints: readonly Endpoint[]): string {
  const values = valuesIn(text) as { servers: Record<string, object> };
  const [first, ...more] = endpoints.map(endpointText);
  const interconnect = more.length === 0 ? first : [first, ...more];
  return editedText(text, {
    ...values,
    servers: { ...values.servers, [server]: { ...values.servers[server], interconnect } },
  });
}

/**
 * Returns the addresses of this machine that replace the configured ones (`listed`): for each, the one with the longest
 * common prefix. Empty if the machine has one of the configured addresses.
 */
export function replacementAddresses(listed: readonly Endpoint[], present: readonly string[]): Endpoint[] {
  const isLocal = (host: string) => /^(?:127\.|169\.254\.|::1$|fe80:)/i.test(host);
  if (listed.some(({ host }) => present.includes(host) || isLocal(host))) return [];
  const unused = present.filter((host) => !isLocal(host));
  return listed.flatMap(({ host: old, port }) => {
    const commonPrefixLength = (host: string) => [...old].findIndex((letter, index) => letter !== host[index]);
    const [host] = unused.filter((one) => isIP(one) === isIP(old)).sort((a, b) =>
      commonPrefixLength(b) - commonPrefixLength(a)
    );
    return host === undefined ? [] : unused.splice(unused.indexOf(host), 1).map(() => ({ host, port }));
  });
}

/** The instance that wants to join. */
export interface Newcomer {
  config: ClusterConfig;
  server: string;
  keys: KeyRing;
  own: Endpoint[];
  /** Called with each new refusal by a peer. */
  refused(peer: string, answer: { refused: string; waits: boolean }): void;
  signal: AbortSignal;
}

/**
 * Repeats the join request until it receives and installs the configuration with its addresses. Resolves with false if
 * no server responds, or if they refuse permanently.
 */
export async function join({ config, server, keys, own, refused, signal }: Newcomer): Promise<boolean> {
  const noop = () => {};
  const settings = { ...interconnectOf(config, server), own, keys };
  const interconnect = await Interconnect.open({
    ...settings,
    onHeartbeat: noop,
    onUnclear: noop,
    onTrouble: noop,
  });
  const lastRefusals = new Map<string, string>();
  try {
    for (let waits = true; waits && await elapsed(RETRY_DELAY_MS, signal);) {
      waits = false;
      for (const peer of settings.peers.keys()) {
        interconnect.requestJoin(peer);
        const within = AbortSignal.any([
          signal,
          AbortSignal.timeout(lastRefusals.has(peer) ? RESPONSE_TIMEOUT_MS.later : RESPONSE_TIMEOUT_MS.first),
        ]);
        const answer = await interconnect.ask(peer, joinRpc, own, within).catch(() => undefined);
        if (answer === undefined) continue;
        if ("file" in answer) return await install(config, answer.file).then(() => true);
        if (lastRefusals.get(peer) !== answer.refused) {
          refused(peer, answer);
        }
        lastRefusals.set(peer, answer.refused);
        waits ||= answer.waits;
      }
    }
    return false;
  } finally {
    await interconnect.close();
  }
}

async function install({ path, stateDir }: ClusterConfig, { applied, text, dropIns }: FileVersion): Promise<void> {
  const store = new ConfigStore(path, stateDir);
  await store.stage(dropIns);
  await store.prepare(applied, { text, dropIns: dropIns ?? {} });
  await store.commit(applied, false, await readConfigText(path));
}
