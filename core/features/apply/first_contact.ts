/**
 * Before this server has an agent, queries the other servers for whether their cluster already runs, and for its
 * drop-in plugins. That needs only the names, the addresses and the key, so it works with a configuration whose plugin
 * types are still missing.
 *
 * @module
 */
import { identify } from "../../agent/identity.ts";
import { Interconnect, interconnectOf } from "../../agent/interconnect/interconnect.ts";
import { readKeys } from "../../agent/keys/key.ts";
import { KeyRing } from "../../agent/keys/key_ring.ts";
import { type AgentStatus, statusRpc } from "../../agent/operations.ts";
import { elapsed } from "../../base/deadline.ts";
import { openConfig } from "../../cli/config_file.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { valuesIn } from "../../config/edited_text.ts";
import { ConfigError } from "../../config/problem.ts";
import { createOs } from "../../os/mod.ts";
import { addMissingDropIns, type DropInFiles } from "./drop_in_files.ts";
import { replacementAddresses } from "./joining.ts";
import { fetchFile } from "./rpcs.ts";

/**
 * How long to wait for a `knock` (a UDP request to accept our TCP connection) to arrive, and the timeout for the
 * responses.
 */
const [JOIN_REQUEST_DELAY_MS, RESPONSE_TIMEOUT_MS] = [100, 3_000];

/** The response of another server. */
export interface Contact {
  server: string;
  /** True if the cluster has run groups. Otherwise it is being installed for the first time. */
  isEstablished: boolean;
  dropIns: DropInFiles;
}

/** Loads only the names, addresses and paths of a configuration, so that none of its plugin types is needed. */
export function outlineOf(path: string, text: string): Promise<ClusterConfig> {
  const { cluster, key, state, servers } = valuesIn(text) as Record<string, unknown>;
  const groups = { "any-group": { resources: { "any-resource": { type: "service", service: "any" } } } };
  return openConfig(path, undefined, { text: JSON.stringify({ cluster, key, state, servers, groups }) });
}

/** Returns whether a configuration may have failed to load only because it lacks drop-ins. */
export function mayLackDropIns(thrown: unknown): boolean {
  return thrown instanceof ConfigError && thrown.problems.some(({ keyPath }) => keyPath.endsWith(".type"));
}

/**
 * Returns the first response; undefined if there is none. Never rejects. `named`: this server's name, if it was
 * specified.
 */
export async function contactCluster(path: string, text: string, named?: string): Promise<Contact | undefined> {
  try {
    const config = await outlineOf(path, text);
    const os = await createOs();
    const addresses = (await os.nics(AbortSignal.timeout(RESPONSE_TIMEOUT_MS))).flatMap((nic) =>
      nic.addresses.map(({ ip }) => ip)
    );
    const settings = interconnectOf(config, identify(config.servers, { hostname: os.hostname(), addresses }, named));
    const substitutes = replacementAddresses(settings.own, addresses);
    const noop = (): void => {};
    const interconnect = await Interconnect.open({
      ...settings,
      ...substitutes.length > 0 && { own: substitutes },
      keys: new KeyRing(await readKeys(config.keyFile), config.keyFile),
      ...{ onHeartbeat: noop, onUnclear: noop, onTrouble: noop },
    });
    return await Promise.any([...settings.peers.keys()].map((peer) => queryPeer(interconnect, peer)))
      .finally(() => interconnect.close());
  } catch {
    return undefined;
  }
}

/** Fetches the drop-ins that this server lacks. Returns their paths below `plugins`. */
export async function fetchDropIns(path: string, text: string, named?: string): Promise<string[]> {
  return await addMissingDropIns(path, (await contactCluster(path, text, named))?.dropIns ?? {});
}

async function queryPeer(interconnect: Interconnect, server: string): Promise<Contact> {
  const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS);
  interconnect.requestJoin(server);
  await elapsed(JOIN_REQUEST_DELAY_MS, signal);
  const { view } = await interconnect.ask(server, statusRpc, null, signal) as unknown as AgentStatus;
  const { dropIns = {} } = await interconnect.ask(server, fetchFile, null, signal);
  return { server, isEstablished: view.groups.some(({ voteRecord }) => voteRecord.won), dropIns };
}
