/**
 * The `http` tie-breaker: an additional quorum vote for any server that can reach a web server, a load balancer or a
 * regional endpoint of AWS.
 *
 * It tests whether this server is isolated, not whether the web site works, so "not found" and "forbidden" count as
 * reachable. A status of 500 or more usually comes from a gateway that can't reach the server itself. A response with a
 * certificate that can't be verified does not count either: an intermediary may have sent it.
 *
 * @module
 */
import type { TieBreakerPlugin } from "../../core/plugin/contract.ts";
import { type Expectation, type HttpOptions, httpOptions, httpProbe, httpProblems } from "./probe.ts";
import { withLastGoodAddresses } from "../../core/base/resolver.ts";

const REACHABLE: Expectation = { text: "any status below 500", holds: (status) => status < 500 };

const http: TieBreakerPlugin<HttpOptions> = {
  kind: "quorum",
  description: "A tie-breaker that sends an HTTP request to a web server, without a proxy. Any status below 500 " +
    "counts as reachable.",
  vote: "weak",
  options: httpOptions("the tie-breaker", { method: "HEAD", requestTimeout: "1s" }, REACHABLE),
  defaults: { intervalMs: 5_000, timeoutMs: 3_000 },
  validate: httpProblems,
  probe: (context) => withLastGoodAddresses(() => httpProbe(context, REACHABLE)),
};

export default http;
