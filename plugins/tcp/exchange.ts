/**
 * For the `tcp` monitor: sends a request over TCP and waits for a text in the response. A connection alone proves
 * little: the kernel accepts it for a hung service too.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { isTimeout, until, withDeadline } from "../../core/base/deadline.ts";
import { duration } from "../../core/base/durations.ts";
import type { Symptom } from "../../core/base/symptom.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { hostAndPort, tcpOpen } from "../../core/plugin/tcp.ts";
import { faultVerdict, normal, type Verdict } from "../../core/plugin/verdict.ts";
import { isReset, mayBeFull, resetVerdict, serviceVerdict } from "../lib/service_verdict.ts";
import type { TcpOptions } from "./probe.ts";

export interface ExchangeOptions extends TcpOptions {
  send?: string;
  sendHex?: string;
  expect?: string;
  closesWhenFull?: boolean;
}

const MAX_RESPONSE_BYTES = 64 * 1024;
/** Known replies are looked for in this much of the response. */
const HEAD_BYTES = 1024;
const MAX_QUOTED = 120;

/** Complete lines with which Redis, SMTP and HTTP servers say why they don't serve a request. */
const REPLIES: readonly (readonly [Symptom, RegExp])[] = [
  ["login-refused", /^(?:-(?:NOAUTH|WRONGPASS|NOPERM|DENIED|ERR invalid password)|53[05] |HTTP\/1\.\d 40[17]).*\r\n/m],
  ["starting", /^-LOADING .*\r\n/m],
  ["overloaded", /^-ERR max number of clients.*\r\n/m],
];

/** Returns normal as soon as the response contains `expect`. */
export async function tcpExchange(
  context: PluginContext<ExchangeOptions>,
  expect: string,
): Promise<Verdict> {
  const { options: { host, port, connectTimeout, send = "", sendHex }, signal } = context;
  const place = hostAndPort(host, port);
  const request = sendHex === undefined ? Buffer.from(send) : Buffer.from(sendHex.replace(/\s/g, ""), "hex");
  const startedMs = performance.now();
  const elapsedMs = (): number => Math.round((performance.now() - startedMs) * 10) / 10;
  try {
    return await withDeadline(signal, connectTimeout, async (within) => {
      using connection = await tcpOpen(host, port, within);
      const connectMs = elapsedMs();
      const response = await exchange(connection, request, Buffer.from(expect), within);
      signal.throwIfAborted();
      const wanted = JSON.stringify(expect);
      if (response.includes(expect)) {
        return normal(`${place} responded with ${wanted}`, { connectMs, answerMs: elapsedMs() });
      }
      if (response.length > 0) {
        const [symptom, text] = knownReply(response) ?? ["answer-wrong", response.toString()];
        return serviceVerdict(symptom, `${place} responded with ${quoted(text, send)}; expected ${wanted}`);
      }
      return isTimeout(within.reason)
        ? serviceVerdict(
          "silent",
          `${place} accepts connections, but did not respond within ${duration(connectTimeout)}`,
        )
        : resetVerdict(place, await mayBeFull(context));
    });
  } catch (error) {
    signal.throwIfAborted();
    return isReset(error) ? resetVerdict(place, await mayBeFull(context)) : faultVerdict(error);
  }
}

/** Returns the bytes that arrive until they decide the check, the connection ends, or `signal` aborts. */
async function exchange(connection: Deno.Conn, request: Buffer, expect: Buffer, signal: AbortSignal): Promise<Buffer> {
  // A server that rejects a client may close before the write, and its reason can still be read.
  for (let sent = 0; sent < request.length;) {
    sent += await until(connection.write(request.subarray(sent)), signal).catch(() => Infinity);
  }
  const buffer = Buffer.alloc(MAX_RESPONSE_BYTES);
  let response = buffer.subarray(0, 0);
  while (response.length < buffer.length && !response.includes(expect) && !knownReply(response)) {
    const count = await until(connection.read(buffer.subarray(response.length)), signal).catch(() => null);
    if (count === null) break;
    response = buffer.subarray(0, response.length + count);
  }
  return response;
}

function knownReply(response: Buffer): [Symptom, string] | undefined {
  const head = response.toString("utf8", 0, HEAD_BYTES);
  for (const [symptom, pattern] of REPLIES) {
    const line = pattern.exec(head)?.[0];
    if (line !== undefined) return [symptom, line];
  }
}

/** Quotes a response without the arguments of the request: error replies repeat them, and one may be a password. */
function quoted(response: string, send: string): string {
  const words = (send.match(/[^\s"']{4,}/g) ?? []).filter((word) => !/^HTTP\/1\.\d$/.test(word));
  const hidden = words.sort((a, b) => b.length - a.length).reduce(
    (text, word) => text.replaceAll(word, "***"),
    response,
  );
  return JSON.stringify(hidden.trim().slice(0, MAX_QUOTED));
}
