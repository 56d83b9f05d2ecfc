/**
 * The `ping` tie-breaker: an additional quorum vote for any server that can ping a NAT instance, a router, or another
 * host that both servers normally reach.
 *
 * @module
 */
import type { TieBreakerPlugin } from "../../core/plugin/contract.ts";
import { pingAny, type PingOptions } from "./probe.ts";

const ping: TieBreakerPlugin<PingOptions> = {
  kind: "quorum",
  description: "A tie-breaker that pings IP addresses; one reply is enough. NAT gateways don't reply to pings; " +
    "behind one, use the type tcp instead.",
  vote: "weak",
  options: {
    addresses: { type: "addresses", required: true, description: "IP addresses to ping" },
    pingTimeout: {
      type: "duration",
      default: "1s",
      min: 10,
      max: 30_000,
      description: "how long to wait for a ping reply",
    },
  },
  defaults: { intervalMs: 5_000, timeoutMs: 3_000 },
  probe: ({ options, ...context }) => pingAny({ ...context, options: {} }, options.addresses, options.pingTimeout),
};

export default ping;
