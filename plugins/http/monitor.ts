/**
 * Checks a web server: its status, and a text in its answer.
 *
 * @module
 */
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import { type Expectation, type HttpOptions, httpOptions, httpProbe, httpProblems } from "./probe.ts";

function below(limit = 400): Expectation {
  return { text: `200 to ${limit - 1}`, holds: (status) => status >= 200 && status < limit };
}

const http: MonitorPlugin<HttpOptions> = {
  kind: "monitor",
  description: "Sends a request to a web server. Reports an error if it refuses, is silent or gives a wrong answer. " +
    "Uses no proxy.",
  options: {
    ...httpOptions("the web server", { method: "GET", requestTimeout: "5s" }, below()),
    statusBelow: {
      type: "integer",
      min: 201,
      max: 600,
      description: "accept every status from 200 to below this one, instead of a list in status",
    },
    contains: { type: "string", description: "text that must be in the first 64 KiB of the answer" },
  },
  defaults: { intervalMs: 30_000, timeoutMs: 30_000, retries: 1, startDelayMs: 0, timing: "always" },
  validate: httpProblems,
  check: (context) => httpProbe(context, below(context.options.statusBelow)),
};

export default http;
