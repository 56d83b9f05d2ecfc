/**
 * The `floating-ip` resource, for servers that share a network segment: an address that is added to the active server's
 * NIC and announced to the neighbours. Not for a VPC, whose network delivers only to addresses that EC2 knows.
 *
 * @module
 */
import { defined } from "../../core/base/defined.ts";
import type { Nic } from "../../core/os/machine_state.ts";
import type { ActivateContext, PluginContext, PreflightContext, ResourcePlugin } from "../../core/plugin/contract.ts";
import { delay } from "../../core/base/deadline.ts";
import { Fault, FAULT_CODES } from "../../core/base/fault.ts";
import { findingOfThrown, okFinding } from "../../core/plugin/finding.ts";
import { unusable } from "../../core/base/ip_address.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";
import { nicOfSubnet } from "../lib/local_address.ts";
import { removeLocalAddress } from "../lib/client_connections.ts";
import { linkFinding, standbyLinkFault } from "../lib/link.ts";

/** Options of `floating-ip`. */
export interface FloatingIpOptions {
  ip: string;
  nic?: string;
  /** How long to probe for another machine with the same address, in milliseconds. */
  probe: number;
  force: boolean;
  announcements: number;
}

/** The options that the resource and its monitor share. */
export const FLOATING_IP_OPTIONS: OptionSpecs = {
  ip: {
    type: "address",
    required: true,
    description: "the floating IP address; every server needs a network interface in its subnet",
  },
  nic: {
    type: "string",
    description: "network interface that gets the address; default: the interface in the same subnet",
  },
};

/** The interval between announcements. They are repeated because a neighbour may miss the first. */
const ANNOUNCE_INTERVAL_MS = 200;

/** The resource types that certainly change nothing in EC2. */
const LOCAL_TYPES = ["service", "filesystem", "mirror-disk", "floating-ip"];
/** The PCI vendor ID of EC2's network adapters. */
const AMAZON_PCI_ID = "0x1d0f";

const floatingIp: ResourcePlugin<FloatingIpOptions> = {
  kind: "resource",
  description:
    "An IP address that moves with the group within one network segment, announced by ARP or IPv6 neighbour discovery.",
  address: true,
  claims: [{ what: "IP address", options: ["ip"], within: "cluster" }],
  options: {
    ...FLOATING_IP_OPTIONS,
    probe: {
      type: "duration",
      default: "500ms",
      min: 50,
      max: 10_000,
      description: "how long to probe the network for another machine with the same address before adding it",
    },
    force: {
      type: "boolean",
      default: false,
      description: "add the address even if another machine already responds on it",
    },
    announcements: {
      type: "integer",
      default: 3,
      min: 1,
      max: 20,
      description: "how many times to announce the address on the local network, 200 ms apart",
    },
  },
  defaults: { activateTimeoutMs: 60_000, deactivateTimeoutMs: 10_000, activateRetries: 3 },

  validate: ({ ip }) => unusable(ip) === undefined ? [] : [unusable(ip)!],

  async prepare({ options, os, signal }) {
    chosenNic(await os.nics(signal), options);
  },

  async preactivate({ options, os, signal }) {
    const nic = chosenNic(await os.nics(signal), options);
    // Without a link the probe would prove nothing. If a machine answers, `activate` probes again and reports it.
    return nic.link !== false && await os.whoHas(nic.name, options.ip, options.probe, signal) === null;
  },

  async activate(context) {
    const { options, os, signal, log, isKept, preactivated, afterwards } = context;
    const nics = await os.nics(signal);
    const nic = chosenNic(nics, options);
    assertNotStatic(nics, options.ip);
    const here = nic.addresses.some(({ ip }) => ip === options.ip);
    if (!here) {
      if (!isKept && !await preactivated) await probe(context, nic.name);
      await os.addAddress(nic.name, options.ip, signal, { detect: !options.force && !isKept });
    }
    log.info(`${options.ip} is on ${nic.name}`);
    if (!await announce(context, nic.name)) return;
    const repeat = async (own: AbortSignal): Promise<void> => {
      for (let count = 1; count < options.announcements; count++) {
        await delay(ANNOUNCE_INTERVAL_MS, own);
        // After a stall, another server may have the address.
        if ((context.leaseRemainingMs?.() ?? Infinity) <= 0) return;
        await announce({ ...context, signal: own }, nic.name);
      }
    };
    if (afterwards) afterwards(repeat);
    else await repeat(signal);
  },

  deactivate: removeLocalAddress,

  stopTraits: ({ ip }) => ({ fencedBy: "address", occupies: { kind: "address", name: ip } }),

  async stopPlan({ options, os, signal }: PluginContext<FloatingIpOptions>) {
    const nic = chosenNic(await os.nics(signal), options);
    return { stop: [os.removeAddressCommand(nic.name, options.ip)] };
  },

  standbyFault: (context) => standbyLinkFault(context, (nics) => chosenNic(nics, context.options)),

  preflight: async (context) => {
    const { name, options, os, signal } = context;
    try {
      const nics = await os.nics(signal);
      const nic = chosenNic(nics, options);
      assertNotStatic(nics, options.ip);
      await assertNotOnEc2(context, nic.name);
      const unlinked = linkFinding(name, nic);
      if (unlinked) return [unlinked];
      // Sending ARP needs a privilege that a user who runs the preflight by hand may lack, so this is only a warning.
      const usesArp = os.name === "linux" && !options.ip.includes(":");
      const denied = usesArp && await os.whoHas(nic.name, options.ip, 1, signal).then(() => false, (thrown) => thrown);
      signal.throwIfAborted();
      if (denied) return [{ ...findingOfThrown(name, denied), status: "warning" }];
      return [okFinding(name, `${options.ip} will be added to ${nic.name} when the group starts on this server`)];
    } catch (thrown) {
      signal.throwIfAborted();
      return [findingOfThrown(name, thrown)];
    }
  },

  companion: ({ ip, nic }) => ({ type: "floating-ip", options: { ip, ...defined({ nic }) } }),
};

export default floatingIp;

/**
 * Throws on EC2, where the VPC ignores ARP. The address is reachable there only if another resource registers it with
 * EC2, so a group with a resource that might do so, such as a script, is accepted.
 */
async function assertNotOnEc2(context: PreflightContext<FloatingIpOptions>, nic: string): Promise<void> {
  const { options, os, files, imds, signal, below = [], above = [] } = context;
  if (![...below, ...above].every(({ type }) => LOCAL_TYPES.includes(type))) return;
  // Don't query the metadata service on machines that are clearly not EC2 instances.
  const mayBeEc2 = os.name === "windows" || Deno.env.has("AWS_EC2_METADATA_SERVICE_ENDPOINT") ||
    (os.name === "linux" && (await files.read(`/sys/class/net/${nic}/device/vendor`))?.trim() === AMAZON_PCI_ID);
  const id = mayBeEc2 ? await imds.instanceId({ signal }).catch(() => undefined) : undefined;
  if (id === undefined) return;
  throw new Fault(
    FAULT_CODES.nicAddress,
    `this server is the EC2 instance ${id}, and a VPC does not deliver traffic to the floating IP ${options.ip}`,
    {
      symptom: "no-subnet",
      remedy: "use the type aws-secondary-ip within one subnet, or aws-vip across zones",
    },
  );
}

function chosenNic(nics: readonly Nic[], { ip, nic }: FloatingIpOptions): Nic {
  const found = nic === undefined ? nicOfSubnet(nics, ip) : nics.find((one) => one.name === nic);
  if (found !== undefined) return found;
  const names = nics.map((one) => one.name).join(", ") || "none";
  throw nic === undefined
    ? new Fault(
      FAULT_CODES.nicAddress,
      `${ip} is not in the subnet of any network interface of this server (${names})`,
      {
        symptom: "no-subnet",
        remedy: "choose an address in a subnet that all servers share, or specify the interface with the option nic",
      },
    )
    : new Fault(FAULT_CODES.requestFailed, `this server has no network interface ${nic}`, {
      symptom: "not-on-server",
      remedy: `set the option nic to one of ${names}, or remove the option`,
    });
}

/**
 * Throws if the address is in the operating system's own network configuration: it would be on every server at once,
 * and no deactivation would remove it.
 */
function assertNotStatic(nics: readonly Nic[], ip: string): void {
  const host = ip.includes(":") ? 128 : 32;
  for (const nic of nics) {
    const fixed = nic.addresses.find((address) => address.ip === ip && address.prefix !== host);
    if (!fixed) continue;
    throw new Fault(
      FAULT_CODES.nicAddress,
      `${ip} is already configured on ${nic.name} outside Baton, with the prefix length /${fixed.prefix}`,
      {
        symptom: "address-configured",
        remedy:
          `remove ${ip} from the network configuration of this server; Baton adds the address on the active server`,
      },
    );
  }
}

async function probe(context: ActivateContext<FloatingIpOptions>, nic: string): Promise<void> {
  const { options, os, signal, log } = context;
  const owner = await os.whoHas(nic, options.ip, options.probe, signal);
  if (owner === null) return;
  const taken = `another machine on the network of ${nic} already uses ${options.ip} (MAC address ${owner})`;
  if (options.force) return log.warn(`${taken}; the option \`force\` is set, so Baton adds the address anyway`);
  throw new Fault(FAULT_CODES.addressTaken, taken, {
    symptom: "address-taken",
    remedy: `remove ${options.ip} from that machine, or choose another address`,
  });
}

/**
 * Returns false if the system has no announcement to send. The address is active even if not all neighbours know it
 * yet: a failed announcement is logged, and the monitor reports lasting problems.
 */
async function announce(context: ActivateContext<FloatingIpOptions>, nic: string): Promise<boolean> {
  const { options, os, signal, log } = context;
  try {
    return await os.announceAddress(nic, options.ip, signal);
  } catch (error) {
    signal.throwIfAborted();
    log.warn(
      `${options.ip} could not be announced on the local network: ${error instanceof Error ? error.message : error}`,
    );
    return true;
  }
}
