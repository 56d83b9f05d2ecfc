/**
 * The `http` monitor: checks the status code of a web server's response, and optionally a text in its body.
 *
 * @module
 */
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import { CLOSES_WHEN_FULL } from "../lib/service_verdict.ts";
import { type Expectation, type HttpOptions, httpOptions, httpProbe, httpProblems } from "./probe.ts";

function below(limit = 400): Expectation {
  return { text: `200 to ${limit - 1}`, holds: (status) => status >= 200 && status < limit };
}

const http: MonitorPlugin<HttpOptions> = {
  kind: "monitor",
  observes: "port",
  description: "Sends an HTTP request to a web server, without a proxy. Reports an error if the connection is " +
    "refused, the request times out or the response is not as expected.",
  options: {
    ...httpOptions("the web server to check", { method: "GET", requestTimeout: "5s" }, below()),
    statusBelow: {
      type: "integer",
      min: 201,
      max: 600,
      description:
        "accept every HTTP status from 200 up to but not including this value; an alternative to the option `status`",
    },
    contains: { type: "string", description: "text that must be in the first 64 KiB of the response body" },
    closesWhenFull: CLOSES_WHEN_FULL,
  },
  defaults: { intervalMs: 30_000, timeoutMs: 30_000, retries: 1, startDelayMs: 0, timing: "always" },
  validate: httpProblems,
  check: (context) => httpProbe(context, below(context.options.statusBelow)),
};

export default http;
