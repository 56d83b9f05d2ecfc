/**
 * Discovers this server's network interface and VPC through the metadata service, when `cluster.yaml` omits their IDs.
 *
 * @module
 */
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { canonicalIp } from "../base/ip_address.ts";
import type { Imds } from "./imds.ts";

/** A placeholder ID for the network interface that has the server's interconnect address. */
export const AUTO_ENI = "eni-auto";
/** A placeholder ID for the VPC of that interface. */
export const AUTO_VPC = "vpc-auto";

/** A network interface of an instance. */
export interface OwnInterface {
  id: string;
  vpcId: string;
  privateIps: readonly string[];
  /** True for device number 0, with which the instance was launched. */
  isPrimary?: boolean;
}

type Options = Readonly<Record<string, unknown>>;

/** Returns whether a plugin's options contain a placeholder ID. */
export function lacksIds({ eni, vpc }: Options): boolean {
  return eni === AUTO_ENI || vpc === AUTO_VPC;
}

/** Reads the interfaces of this instance from the metadata service. Throws a {@linkcode Fault}. */
export async function readInterfaces(imds: Imds, signal: AbortSignal): Promise<OwnInterface[]> {
  const lines = async (path: string) =>
    (await imds.optional?.(`network/interfaces/macs/${path}`, { signal }))?.split("\n") ?? [];
  const found = await Promise.all((await lines("")).map(async (directory) => {
    const values = ["interface-id", "vpc-id", "device-number", "local-ipv4s", "ipv6s"].map((name) =>
      lines(`${directory}${name}`)
    );
    const [[id] = [], [vpcId] = [], [device] = [], ...ips] = await Promise.all(values);
    const privateIps = ips.flat().flatMap((ip) => canonicalIp(ip) ?? []);
    return id && vpcId ? [{ id, vpcId, privateIps, ...device === "0" && { isPrimary: true } }] : [];
  }));
  return found.flat();
}

/**
 * Returns the options with their placeholder IDs resolved. `addresses` are the server's interconnect addresses. Throws
 * a {@linkcode Fault} that lists the candidates if the choice is ambiguous.
 */
export function withIds(options: Options, all: readonly OwnInterface[], addresses: readonly string[]): Options {
  const named = all.filter(({ id }) => id === options.eni);
  const matching = all.filter(({ privateIps }) => privateIps.some((ip) => addresses.includes(ip)));
  const primary = matching.filter(({ isPrimary }) => isPrimary);
  const choices = [named, primary, matching, all].find((list) => list.length > 0) ?? [];
  const uniqueValue = (option: string, key: "id" | "vpcId") => {
    const [first, ...others] = new Set(choices.map((one) => one[key]));
    if (first !== undefined && others.length === 0) return first;
    const listed = choices.map((one) => `${one[key]} (${one.privateIps[0]})`).join(" or ");
    throw new Fault(
      FAULT_CODES.requestFailed,
      `the option ${option} is not set in cluster.yaml, and ` +
        (listed ? `Baton can't tell whether to use ${listed}` : "no EC2 interface was found"),
      {
        symptom: "interface-elsewhere",
        remedy: `set ${option} for this server under the per-server key \`individually\``,
      },
    );
  };
  return {
    ...options,
    ...options.eni === AUTO_ENI && { eni: uniqueValue("eni", "id") },
    ...options.vpc === AUTO_VPC && { vpc: uniqueValue("vpc", "vpcId") },
  };
}
