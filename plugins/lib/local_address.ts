/**
 * Checks that an IP address is configured on this server, for the monitors of the address resources.
 *
 * @module
 */
import type { Nic } from "../../core/os/machine_state.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { normal, unknownVerdict, type Verdict } from "../../core/plugin/verdict.ts";
import { cidrContains } from "../../core/base/ip_address.ts";
import { elapsed } from "../../core/base/deadline.ts";

/**
 * After an address is lost, its interface is polled this many times, at this interval, until it is configured again.
 */
const [SETTLE_ATTEMPTS, SETTLE_INTERVAL_MS] = [20, 250];

/** The address to check. */
interface AddressOptions {
  ip: string;
  /** Default: any NIC. */
  nic?: string;
}

/** Checks that the address is on this server, and on the named NIC; with `link` also that the NIC has a link. */
export async function localAddress(
  { options, os, signal }: Pick<PluginContext<AddressOptions>, "options" | "os" | "signal">,
  check: { link: boolean } = { link: false },
): Promise<Verdict> {
  let nics: Nic[];
  try {
    nics = await os.nics(signal);
  } catch (error) {
    signal.throwIfAborted();
    return unknownVerdict(error);
  }
  const holder = nics.find((nic) => nic.addresses.some((address) => address.ip === options.ip));
  if (holder === undefined || (options.nic !== undefined && options.nic !== holder.name)) {
    const where = holder === undefined ? "not on any network interface of this server" : `on ${holder.name}`;
    return {
      status: "error",
      code: FAULT_CODES.address,
      symptom: "address-gone",
      message: `${options.ip} is ${where}`,
    };
  }
  if (check.link && holder.link === false) {
    return {
      status: "error",
      code: FAULT_CODES.noLink,
      symptom: "no-link",
      message:
        `${holder.name}, the network interface with ${options.ip}, has no link; check its cable or its virtual network`,
    };
  }
  return normal(`${options.ip} is on ${holder.name}`);
}

/**
 * Yields when the address has been removed and could be added again, also if that happened before this call, as during
 * a restart of the agent. A network manager that reconfigures the interface gets time to finish, because a restart of
 * the address would fail until then. `inSubnet`: the address needs an interface in its subnet.
 */
export async function* addressLosses(
  { options: { ip, nic }, os, signal }: Pick<PluginContext<AddressOptions>, "options" | "os" | "signal">,
  { inSubnet = false } = {},
): AsyncGenerator<void> {
  const isSameFamilyRoutable = (other: string): boolean =>
    other.includes(":") === ip.includes(":") && !/^(fe80:|127\.|::1$)/i.test(other);
  /** Resolves with whether the address is missing once the interface `name` (default: any) is configured. */
  const isLost = async (name: string | undefined): Promise<boolean> => {
    for (let attempt = 0; attempt < SETTLE_ATTEMPTS && await elapsed(SETTLE_INTERVAL_MS, signal); attempt++) {
      const nics = (await os.nics(signal).catch(() => [])).filter((one) => one.name === (name ?? one.name));
      if (nics.some(({ addresses }) => addresses.some((address) => address.ip === ip))) return false;
      const configured = nics.filter(({ link, addresses }) =>
        link !== false && addresses.some((address) => isSameFamilyRoutable(address.ip))
      );
      if (inSubnet && name === undefined ? nicOfSubnet(configured, ip) : configured[0]) return true;
    }
    return false;
  };
  const removals = os.addressRemovals?.(ip, signal)[Symbol.asyncIterator]();
  if (!removals) return;
  // Subscribe before the first check, so that no removal falls between the two.
  let next = removals.next();
  if (await isLost(nic)) yield;
  for (let removal; !(removal = await next).done; next = removals.next()) {
    if (await isLost(removal.value)) yield;
  }
}

/** Returns the NIC in whose subnet the address is, judged by the NIC's own addresses. Undefined when there is none. */
export function nicOfSubnet(nics: readonly Nic[], ip: string): Nic | undefined {
  const host = ip.includes(":") ? 128 : 32;
  return nics.find((nic) =>
    nic.addresses.some((own) => own.prefix < host && own.ip !== ip && cidrContains(`${own.ip}/${own.prefix}`, ip))
  );
}
