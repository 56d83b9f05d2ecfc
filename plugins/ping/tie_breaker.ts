/**
 * A tie-breaker that answers pings: a NAT instance, a router, or any other host that both servers can reach.
 *
 * @module
 */
import type { TieBreakerPlugin } from "../../core/plugin/contract.ts";
import { pingAny, type PingOptions } from "./probe.ts";

const ping: TieBreakerPlugin<PingOptions> = {
  kind: "quorum",
  description: "Pings addresses; one answer is enough. NAT gateways don't answer pings: use the type tcp there.",
  vote: "weak",
  options: {
    addresses: { type: "addresses", required: true, description: "addresses to ping" },
    pingTimeout: {
      type: "duration",
      default: "1s",
      min: 10,
      max: 30_000,
      description: "how long to wait for an answer",
    },
  },
  defaults: { intervalMs: 5_000, timeoutMs: 3_000 },
  probe: ({ options, ...context }) => pingAny({ ...context, options: {} }, options.addresses, options.pingTimeout),
};

export default ping;
