/**
 * The `floating-ip` monitor: checks that the address is on this server's NIC, and that the NIC has a link.
 *
 * @module
 */
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import { addressLosses, localAddress } from "../lib/local_address.ts";
import { FLOATING_IP_OPTIONS } from "./resource.ts";

/** Options of `floating-ip`. */
export interface FloatingIpMonitorOptions {
  ip: string;
  nic?: string;
  link: boolean;
}

const floatingIp: MonitorPlugin<FloatingIpMonitorOptions> = {
  kind: "monitor",
  observes: "infrastructure",
  description: "Checks that the floating IP address is on this server, and that its network interface has a link.",
  options: {
    ...FLOATING_IP_OPTIONS,
    link: {
      type: "boolean",
      default: true,
      description: "also report an error if the network interface has no link",
    },
  },
  // The check is local, so it can run often, and finds an unplugged cable within seconds.
  defaults: { intervalMs: 5_000, timeoutMs: 10_000, retries: 1, startDelayMs: 0, timing: "active" },
  events: (context) => addressLosses(context, { inSubnet: true }),
  check: (context) => localAddress(context, { link: context.options.link }),
};

export default floatingIp;
