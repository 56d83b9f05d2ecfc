/**
 * The HTTP function of a plugin's context. It uses no proxy: one on this side of a partition could answer for a host on
 * the other.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { defined } from "../base/defined.ts";
import { directRequest } from "../base/direct_request.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { Symptom } from "../base/symptom.ts";
import type { HttpRequest, HttpResponse } from "./helpers.ts";

/** The maximum number of bytes kept from a response body. */
const MAX_BODY_BYTES = 64 * 1024;

/** Sends a request and reads the response. Throws the reason of `signal` when that aborts. */
export async function requestHttp(
  url: string,
  request: Omit<HttpRequest, "signal">,
  signal: AbortSignal,
): Promise<HttpResponse> {
  signal.throwIfAborted();
  const parsed = URL.parse(url);
  if (parsed === null || !/^https?:$/.test(parsed.protocol)) {
    throw new Fault(FAULT_CODES.requestFailed, "the URL is not valid: it must begin with http:// or https://", {
      symptom: "url-invalid",
      uncertain: true,
    });
  }
  try {
    return await exchange(parsed, request, signal);
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    throw httpFault(url, error);
  }
}

function exchange(
  url: URL,
  { method = "GET", headers = {}, body, ca }: Omit<HttpRequest, "signal">,
  signal: AbortSignal,
): Promise<HttpResponse> {
  const startedMs = performance.now();
  const length = body === undefined ? {} : { "Content-Length": String(Buffer.byteLength(body)) };
  const options = {
    method,
    signal,
    headers: { "User-Agent": "baton", ...length, ...headers },
    ...defined({ ca }),
  };
  return new Promise((resolve, reject) => {
    const onResponse = (response: IncomingMessage) => {
      const answerMs = performance.now() - startedMs;
      const parts: Buffer[] = [];
      let bytes = 0;
      const end = (truncated: boolean) => {
        const text = Buffer.concat(parts).subarray(0, MAX_BODY_BYTES).toString("utf8");
        resolve({ status: response.statusCode ?? 0, headers: flat(response.headers), text, truncated, answerMs });
        request.destroy();
      };
      response.on("error", reject);
      response.on("data", (part: Buffer) => {
        if (bytes > MAX_BODY_BYTES) return;
        parts.push(part);
        bytes += part.length;
        if (bytes > MAX_BODY_BYTES) end(true);
      });
      response.on("end", () => end(false));
    };
    const request = directRequest(url, options, onResponse);
    request.on("error", reject);
    request.end(body);
  });
}

function flat(headers: IncomingMessage["headers"]): Record<string, string> {
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, Array.isArray(value) ? value.join(", ") : value]]
    ),
  );
}

const CONNECTION_ERRORS: Readonly<Record<string, readonly [Symptom, string]>> = {
  ECONNREFUSED: ["connection-refused", "refuses connections"],
  ECONNRESET: ["connection-refused", "closed the connection without a response"],
  EPIPE: ["connection-refused", "closed the connection without a response"],
  ENETUNREACH: ["unreachable", "is unreachable from this server"],
  EHOSTUNREACH: ["unreachable", "is unreachable from this server"],
};

/** Returns the URL without its query, which may contain a token. */
export function shownUrl(url: string): string {
  const { origin, pathname } = new URL(url);
  return `${origin}${pathname}`;
}

/** Returns the fault for a `node:http` error. It is `uncertain` if the remote end was never contacted. */
export function httpFault(url: string, error: unknown): Fault {
  return socketFault(shownUrl(url), error);
}

/** Like {@linkcode httpFault}, for any client on `node:net` or `node:tls`. `endpoint` names the remote end. */
export function socketFault(endpoint: string, error: unknown): Fault {
  const { code = "", message } = error as { code?: string; message: string };
  const cause = { cause: error };
  if (code === "ETIMEDOUT") {
    return new Fault(FAULT_CODES.timeout, `${endpoint} did not respond`, { symptom: "silent", ...cause });
  }
  const known = CONNECTION_ERRORS[code];
  if (known !== undefined) {
    const [symptom, description] = known;
    return new Fault(FAULT_CODES.requestFailed, `${endpoint} ${description}`, { symptom, ...cause });
  }
  if (/^(CERT|UNABLE_TO|DEPTH_ZERO|SELF_SIGNED|HOSTNAME|ERR_(TLS|SSL)_.*(CERT|UNKNOWN_CA))/.test(code)) {
    return new Fault(FAULT_CODES.requestFailed, `the TLS certificate of ${endpoint} can't be verified: ${message}`, {
      symptom: "certificate-invalid",
      remedy: "check the certificate, and set caFile if it is signed by a private CA",
      ...cause,
    });
  }
  if (/^ERR_(TLS|SSL)/.test(code)) {
    return new Fault(FAULT_CODES.requestFailed, `TLS with ${endpoint} failed: ${message}`, {
      symptom: "answer-wrong",
      ...cause,
    });
  }
  if (code.startsWith("HPE_")) {
    return new Fault(FAULT_CODES.requestFailed, `${endpoint} sent an invalid HTTP response: ${message}`, {
      symptom: "answer-wrong",
      ...cause,
    });
  }
  // Name resolution, file descriptors, permissions: the remote end was never contacted.
  return new Fault(FAULT_CODES.requestFailed, `no connection to ${endpoint} could be attempted: ${message}`, {
    symptom: "unreachable",
    uncertain: true,
    ...cause,
  });
}
