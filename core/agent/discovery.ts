/**
 * Discovers the AWS IDs (`eni`, `vpc`) that `cluster.yaml` omits. They are looked up before a configuration is used,
 * and cached in the state directory. So only the first start needs the instance metadata service, and no failover does.
 *
 * @module
 */
import { join } from "node:path";
import * as z from "zod/mini";
import type { Imds } from "../aws/imds.ts";
import type { Ec2Inspection } from "../aws/inspection.ts";
import { lacksIds, type OwnInterface, readInterfaces, withIds } from "../aws/own_interfaces.ts";
import { Fault } from "../base/fault.ts";
import { replaceSynced } from "../base/synced_files.ts";
import type { ClusterConfig, PerServer } from "../config/config.ts";

const FILE = "interfaces.json";
/** The timeout for all requests to the metadata service together. */
const METADATA_TIMEOUT_MS = 5_000;

/** The cache file. It records the addresses for which it is valid, because the disk may move to another server. */
const STORED = z.object({
  format: z.literal(1),
  addresses: z.array(z.string()),
  interfaces: z.array(z.object({ id: z.string(), vpcId: z.string(), privateIps: z.array(z.string()) })),
});

interface KnownInterfaces {
  addresses: readonly string[];
  interfaces: readonly OwnInterface[];
}

type Options = Readonly<Record<string, unknown>>;

/** The network interfaces of the servers, as far as this server knows them. */
export class Discovery {
  readonly #known = new Map<string, KnownInterfaces>();

  constructor(private readonly server: string, private readonly imds: Imds) {}

  /**
   * Discovers and returns the IDs that the configuration omits for this server. Throws a {@linkcode Fault} if it can't.
   * `mayCache`: the caller owns the state directory.
   */
  async find(config: ClusterConfig, mayCache: boolean): Promise<string[]> {
    const wanted = optionsLackingIds(config, this.server);
    if (wanted.length === 0) return [];
    const known = this.#known.get(this.server) ?? await this.#readOwnInterfaces(config, mayCache);
    const filled = wanted.map((options) => withIds(options, known.interfaces, known.addresses));
    this.#known.set(this.server, known);
    return [...new Set(filled.flatMap(({ eni, vpc }) => [eni, vpc]))].filter((id) => typeof id === "string");
  }

  /** Queries EC2 for the other servers' interfaces, so that a preflight can distinguish them from unrelated ones. */
  async findOthers(config: ClusterConfig, ec2: () => Promise<Ec2Inspection>, signal: AbortSignal): Promise<void> {
    const others = config.servers.filter(({ name }) =>
      name !== this.server && optionsLackingIds(config, name).length > 0
    );
    const vpcs = this.#known.get(this.server)?.interfaces.map(({ vpcId }) => vpcId);
    if (others.length === 0 || vpcs === undefined) return;
    const privateIps = others.flatMap(({ name }) => addressesOf(config, name));
    const found = await (await ec2()).interfaces({ privateIps }, { signal });
    for (const { name } of others) {
      const addresses = addressesOf(config, name);
      const interfaces = found.filter((one) =>
        vpcs.includes(one.vpcId) && one.privateIps.some((ip) => addresses.includes(ip))
      );
      if (interfaces.length === 1) this.#known.set(name, { addresses, interfaces });
      else this.#known.delete(name);
    }
  }

  /** Returns the options of a server with the ids that are known. */
  fill(options: PerServer, server: string): Options {
    const [own = {}, known] = [options.get(server), this.#known.get(server)];
    return known !== undefined && lacksIds(own) ? withIds(own, known.interfaces, known.addresses) : own;
  }

  /** Prefers the metadata service to the cache, because the instance may have been replaced. */
  async #readOwnInterfaces(config: ClusterConfig, mayCache: boolean): Promise<KnownInterfaces> {
    const [path, addresses] = [join(config.stateDir, FILE), addressesOf(config, this.server)];
    let interfaces: OwnInterface[];
    try {
      interfaces = await readInterfaces(this.imds, AbortSignal.timeout(METADATA_TIMEOUT_MS));
    } catch (thrown) {
      const stored = STORED.safeParse(await Deno.readTextFile(path).then(JSON.parse).catch(() => undefined)).data;
      if (stored?.addresses.join() === addresses.join()) return stored;
      if (!(thrown instanceof Fault)) throw thrown;
      throw new Fault(
        thrown.code,
        `the option \`eni\` is not set in cluster.yaml and can't be detected: ${thrown.message}`,
        {
          symptom: "metadata-silent",
          remedy: `${thrown.remedy}; or set eni and vpc in cluster.yaml`,
        },
      );
    }
    if (mayCache) await replaceSynced(path, JSON.stringify({ format: 1, addresses, interfaces }));
    return { addresses, interfaces };
  }
}

function addressesOf({ servers }: ClusterConfig, server: string): string[] {
  return servers.find(({ name }) => name === server)?.interconnect.map(({ host }) => host) ?? [];
}

/** Returns the options of a server that leave an id out. */
function optionsLackingIds({ groups, monitors }: ClusterConfig, server: string): Options[] {
  return [...groups.flatMap(({ resources }) => resources), ...monitors]
    .map(({ options }) => options.get(server) ?? {}).filter(lacksIds);
}
