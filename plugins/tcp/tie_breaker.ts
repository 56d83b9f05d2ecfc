/**
 * The `tcp` tie-breaker: an additional quorum vote for any server that can connect to a TCP port, such as port 443 of
 * the regional EC2 endpoint.
 *
 * @module
 */
import type { TieBreakerPlugin } from "../../core/plugin/contract.ts";
import { type TcpOptions, tcpOptions, tcpProbe } from "./probe.ts";
import { withLastGoodAddresses } from "../../core/base/resolver.ts";

const tcp: TieBreakerPlugin<TcpOptions> = {
  kind: "quorum",
  description: "A tie-breaker that connects to a TCP port, such as port 443 of the regional EC2 endpoint.",
  vote: "weak",
  options: tcpOptions("the tie-breaker", "1s"),
  defaults: { intervalMs: 5_000, timeoutMs: 3_000 },
  probe: (context) => withLastGoodAddresses(() => tcpProbe(context)),
};

export default tcp;
