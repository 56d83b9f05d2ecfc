/**
 * Checks a web server: its status, and a text in its answer.
 *
 * @module
 */
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import { type Expectation, type HttpOptions, httpOptions, httpProbe, httpProblems } from "./probe.ts";

const WELL: Expectation = { text: "200 to 399", holds: (status) => status >= 200 && status < 400 };

const http: MonitorPlugin<HttpOptions> = {
  kind: "monitor",
  description: "Sends a request to a web server. Reports an error if it refuses, is silent or gives a wrong answer. " +
    "Uses no proxy.",
  options: {
    ...httpOptions("the web server", { method: "GET", requestTimeout: "5s" }, WELL),
    contains: { type: "string", description: "text that must be in the first 64 KiB of the answer" },
  },
  defaults: { intervalMs: 30_000, timeoutMs: 30_000, retries: 1, startDelayMs: 0, timing: "always" },
  validate: httpProblems,
  check: (context) => httpProbe(context, WELL),
};

export default http;
