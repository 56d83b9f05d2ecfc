/**
 * The `ip` monitor: checks network connectivity by pinging several addresses. One has to reply, or all if so
 * configured.
 *
 * @module
 */
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import { pingAny, type PingOptions } from "./probe.ts";

const ip: MonitorPlugin<PingOptions> = {
  kind: "monitor",
  observes: "network",
  description: "Pings IP addresses. Reports an error if none of them responds or, with `need: all`, if any of them " +
    "does not respond.",
  options: {
    addresses: { type: "addresses", required: true, description: "IP addresses to ping" },
    pingTimeout: {
      type: "duration",
      default: "5s",
      min: 10,
      max: 60_000,
      description: "how long to wait for a ping reply",
    },
    need: {
      type: "string",
      oneOf: ["any", "all"],
      default: "any",
      description: "whether at least one address or all addresses must respond",
    },
  },
  defaults: { intervalMs: 60_000, timeoutMs: 60_000, retries: 1, startDelayMs: 0, timing: "always" },
  check: ({ options, ...context }) =>
    pingAny({ ...context, options: {} }, options.addresses, options.pingTimeout, options.need),
};

export default ip;
