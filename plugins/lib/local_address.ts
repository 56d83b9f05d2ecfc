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
 * Yields when the address has been removed and could be added again. A network manager that reconfigures the interface
 * gets time to finish, because a restart of the address would fail until then.
 */
export async function* addressLosses(
  { options: { ip }, os, signal }: Pick<PluginContext<AddressOptions>, "options" | "os" | "signal">,
): AsyncGenerator<void> {
  const isSameFamilyRoutable = (other: string): boolean =>
    other.includes(":") === ip.includes(":") && !/^fe80:/i.test(other);
  for await (const name of os.addressRemovals?.(ip, signal) ?? []) {
    for (let attempt = 0; attempt < SETTLE_ATTEMPTS && await elapsed(SETTLE_INTERVAL_MS, signal); attempt++) {
      const nic = (await os.nics(signal).catch(() => [])).find((one) => one.name === name);
      if (nic?.link === false || !nic?.addresses.some((address) => isSameFamilyRoutable(address.ip))) continue;
      yield;
      break;
    }
  }
}

/** Returns the NIC in whose subnet the address is, judged by the NIC's own addresses. Undefined when there is none. */
export function nicOfSubnet(nics: readonly Nic[], ip: string): Nic | undefined {
  const host = ip.includes(":") ? 128 : 32;
  return nics.find((nic) =>
    nic.addresses.some((own) => own.prefix < host && own.ip !== ip && cidrContains(`${own.ip}/${own.prefix}`, ip))
  );
}
