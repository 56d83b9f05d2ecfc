/**
 * The `tcp` monitor: connects to a TCP port, and optionally checks the response to a request.
 *
 * @module
 */
import type { MonitorPlugin } from "../../core/plugin/contract.ts";
import { CLOSES_WHEN_FULL } from "../lib/service_verdict.ts";
import { type ExchangeOptions, tcpExchange } from "./exchange.ts";
import { tcpOptions, tcpProbe } from "./probe.ts";

const tcp: MonitorPlugin<ExchangeOptions> = {
  kind: "monitor",
  observes: "port",
  description: "Connects to a TCP port. Reports an error if the connection is refused or times out. To detect a hung " +
    "service, also set the option `expect`.",
  options: {
    ...tcpOptions("the server to connect to", "5s"),
    send: { type: "string", secret: true, description: "text to send after connecting, including any line ending" },
    sendHex: {
      type: "string",
      pattern: { test: /^\s*(?:[0-9a-fA-F]{2}\s*)+$/, expected: "pairs of hexadecimal digits, like fe 53 4d 42" },
      description: "bytes to send instead of text, in hexadecimal",
    },
    expect: {
      type: "string",
      description: "text that the first 64 KiB of the response must contain; it must arrive within connectTimeout",
    },
    closesWhenFull: CLOSES_WHEN_FULL,
  },
  defaults: { intervalMs: 30_000, timeoutMs: 30_000, retries: 1, startDelayMs: 0, timing: "always" },
  validate({ send, sendHex, expect, closesWhenFull }): string[] {
    if (closesWhenFull && expect === undefined) {
      return ["closesWhenFull: has no effect on a check that only connects; set `expect`, or remove `closesWhenFull`"];
    }
    if (send !== undefined && sendHex !== undefined) {
      return ["sendHex: can't be combined with `send`; set only one of them"];
    }
    if ((send ?? sendHex) === undefined || expect !== undefined) return [];
    return ["expect: is required with `send` or `sendHex`, because sending succeeds even if the service hangs"];
  },
  check(context) {
    const { expect } = context.options;
    return expect === undefined ? tcpProbe(context) : tcpExchange(context, expect);
  },
};

export default tcp;
