/**
 * The HTTP request that the `http` monitor and the `http` tie-breaker share: its options, and its verdict.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { isTimeout, withDeadline } from "../../core/base/deadline.ts";
import { defined } from "../../core/base/defined.ts";
import { directRequest } from "../../core/base/direct_request.ts";
import { duration } from "../../core/base/durations.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import { httpFault, shownUrl } from "../../core/plugin/http.ts";
import type { OptionSpecs } from "../../core/plugin/options.ts";
import { faultVerdict, normal, type Verdict } from "../../core/plugin/verdict.ts";
import { readCa } from "../lib/ca_file.ts";
import { isReset, mayBeFull, resetVerdict, serviceVerdict } from "../lib/service_verdict.ts";

/** Options of an HTTP probe. */
export interface HttpOptions {
  url: string;
  method: "HEAD" | "GET";
  /** The accepted statuses. Absent: those of {@linkcode Expectation}. */
  status?: number[];
  statusBelow?: number;
  requestTimeout: number;
  caFile?: string;
  contains?: string;
  closesWhenFull?: boolean;
}

/** The statuses that are accepted if the configuration lists none. */
export interface Expectation {
  /** Describes these statuses in messages. */
  text: string;
  holds(status: number): boolean;
}

/** Returns the declaration of the options that all HTTP probes have. */
export function httpOptions(
  what: string,
  defaults: { method: "HEAD" | "GET"; requestTimeout: string },
  expected: Expectation,
): OptionSpecs {
  return {
    url: {
      type: "string",
      required: true,
      pattern: { test: /^https?:\/\/[^/?#]/i, expected: "a URL like https://10.0.10.100/health" },
      description: `http or https URL of ${what}`,
    },
    method: {
      type: "string",
      oneOf: ["HEAD", "GET"],
      default: defaults.method,
      description: "HTTP method of the request",
    },
    status: {
      type: "integers",
      min: 100,
      max: 599,
      description: `accepted HTTP status codes; default: ${expected.text}. Redirects are not followed`,
    },
    requestTimeout: {
      type: "duration",
      default: defaults.requestTimeout,
      min: 10,
      max: 60_000,
      description: "timeout for connecting and receiving the response",
    },
    caFile: {
      type: "path",
      description: "PEM file with the CA certificate, if the server's certificate is signed by a private CA",
    },
  };
}

/** Returns the validation errors that the option declarations can't express. */
export function httpProblems({ url, method, caFile, contains, status, statusBelow }: HttpOptions): string[] {
  if (!URL.canParse(url)) {
    return [`url: ${JSON.stringify(url)} is not a valid URL; use a URL such as https://10.0.10.100/health`];
  }
  const { protocol, username, password } = new URL(url);
  const problems: string[] = [];
  if (username !== "" || password !== "") {
    problems.push("url: contains a user name or password, which would appear in logs; use a URL without credentials");
  }
  if (caFile !== undefined && protocol === "http:") {
    problems.push("caFile: has no effect with an http URL; use https in url, or remove caFile");
  }
  if (contains !== undefined && method === "HEAD") {
    problems.push(
      "contains: this option searches the response body, but a HEAD response has no body; set `method` to " +
        "GET, or remove `contains`",
    );
  }
  if (status !== undefined && statusBelow !== undefined) {
    problems.push("statusBelow: can't be combined with `status`; set only one of them");
  }
  return problems;
}

/**
 * Sends one request. Returns normal with the response time (`answerMs`); an error if the server refuses the connection,
 * times out, has an untrusted certificate or sends an unexpected response; unknown if the request could not be sent.
 */
export async function httpProbe(context: PluginContext<HttpOptions>, expected: Expectation): Promise<Verdict> {
  const { options: { url, method, status, requestTimeout, caFile, contains }, signal } = context;
  const label = shownUrl(url);
  try {
    signal.throwIfAborted();
    const ca = caFile === undefined ? undefined : await readCa(caFile);
    const probeRequest = {
      url,
      method,
      ...defined({ ca, contains }),
    };
    const answer = await withDeadline(signal, requestTimeout, (both) => sendProbe(probeRequest, both));
    const isExpected = status === undefined ? expected.holds(answer.status) : status.includes(answer.status);
    if (!isExpected) {
      const wanted = status === undefined ? expected.text : status.join(", ");
      const symptom = [401, 407].includes(answer.status) ? "login-refused" : "answer-wrong";
      return serviceVerdict(symptom, `${label} responded with status ${answer.status}; expected ${wanted}`);
    }
    if (contains !== undefined && !answer.found) {
      return serviceVerdict(
        "answer-wrong",
        `${label} responded with status ${answer.status}, but ${JSON.stringify(contains)} is not in the first ` +
          `${MAX_BODY_BYTES} bytes`,
      );
    }
    return normal(`${label} responded with status ${answer.status}`, {
      answerMs: Math.round(answer.answerMs * 10) / 10,
    });
  } catch (error) {
    signal.throwIfAborted();
    if (isTimeout(error)) {
      return {
        status: "error",
        code: FAULT_CODES.timeout,
        symptom: "silent",
        message: `${label} did not respond within ${duration(requestTimeout)}`,
      };
    }
    return isReset(error) ? resetVerdict(label, await mayBeFull(context)) : faultVerdict(error);
  }
}

// Requests never use a proxy: one on this side of a partition could respond in place of a tie-breaker on the other.
// Each request has its own connection, because an open one does not show whether a new one is possible.

export { shownUrl };

/** How much of a body is searched. */
export const MAX_BODY_BYTES = 64 * 1024;

/** A request. */
interface ProbeRequest {
  url: string;
  method: "HEAD" | "GET";
  /** Certificates in PEM that the server's certificate must be signed by. */
  ca?: string;
  /** The text to look for in the first {@linkcode MAX_BODY_BYTES} of the body. Absent: the body is not read. */
  contains?: string;
}

/** The response. Redirects are not followed. */
interface ProbeResponse {
  status: number;
  /** True when the body contains `contains`; false when there was nothing to look for. */
  found: boolean;
  /** The time from the request to the headers of the response, in milliseconds. */
  answerMs: number;
}

/**
 * Sends a request. Throws a `Fault` if the server does not respond properly, and marks it `uncertain` if the request
 * could not be sent. Throws the reason of `signal` if that aborts.
 */
export async function sendProbe(probeRequest: ProbeRequest, signal: AbortSignal): Promise<ProbeResponse> {
  signal.throwIfAborted();
  try {
    return await exchange(probeRequest, signal);
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    throw httpFault(probeRequest.url, error);
  }
}

function exchange({ url, method, ca, contains }: ProbeRequest, signal: AbortSignal): Promise<ProbeResponse> {
  const startedMs = performance.now();
  const options = {
    method,
    signal,
    headers: { "User-Agent": "baton", "Cache-Control": "no-cache" },
    ...defined({ ca }),
  };
  return new Promise((resolve, reject) => {
    const onResponse = (response: IncomingMessage) => {
      const answerMs = performance.now() - startedMs;
      const end = (found: boolean) => {
        resolve({ status: response.statusCode ?? 0, found, answerMs });
        // Closes the connection with the rest of the body.
        request.destroy();
      };
      response.on("error", reject);
      if (contains === undefined) end(false);
      else search(response, Buffer.from(contains), end);
    };
    const request = directRequest(url, options, onResponse);
    request.on("error", reject);
    request.end();
  });
}

/** Searches the body for `text`. Compares bytes, so that a character that is split between two chunks is found too. */
function search(response: IncomingMessage, text: Buffer, end: (found: boolean) => void): void {
  const seen = Buffer.alloc(MAX_BODY_BYTES);
  let length = 0;
  response.on("data", (part: Buffer) => {
    const from = Math.max(0, length - text.length + 1);
    length += part.copy(seen, length);
    if (seen.subarray(from, length).includes(text)) end(true);
    else if (length === MAX_BODY_BYTES) end(false);
  });
  response.on("end", () => end(false));
}
