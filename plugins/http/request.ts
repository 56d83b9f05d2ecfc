/**
 * Sends one HTTP request without a proxy: one on this side of a partition could answer for a tie-breaker on the other.
 * Each request has its own connection, because an open one does not show whether a new one is possible.
 *
 * @module
 */
import { given } from "../../core/base/defined.ts";
import { Buffer } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { directRequest } from "../../core/base/direct_request.ts";
import { httpFault, shownUrl } from "../../core/plugin/http_fault.ts";

export { shownUrl };

/** Most bytes of a body that are searched. */
export const MAX_BODY_BYTES = 64 * 1024;

/** A request. */
export interface HttpQuestion {
  url: string;
  method: "HEAD" | "GET";
  /** Certificates in PEM that the server's certificate must be signed by. */
  ca?: string;
  /** The text to look for in the first {@linkcode MAX_BODY_BYTES} of the body. Absent: the body is not read. */
  contains?: string;
}

/** The answer. Redirects are not followed. */
export interface HttpAnswer {
  status: number;
  /** True when the body contains `contains`; false when there was nothing to look for. */
  found: boolean;
  /** The time from the request to the headers of the answer, in milliseconds. */
  answerMs: number;
}

/**
 * Sends a request. Throws a certain `Fault` when the other end does not answer properly, and an uncertain one when the
 * request could not be sent. Throws the reason of `signal` when that aborts.
 */
export async function askHttp(question: HttpQuestion, signal: AbortSignal): Promise<HttpAnswer> {
  signal.throwIfAborted();
  try {
    return await exchange(question, signal);
  } catch (error) {
    if (signal.aborted) throw signal.reason;
    throw httpFault(question.url, error);
  }
}

function exchange({ url, method, ca, contains }: HttpQuestion, signal: AbortSignal): Promise<HttpAnswer> {
  const startedMs = performance.now();
  const options = {
    method,
    signal,
    headers: { "User-Agent": "baton", "Cache-Control": "no-cache" },
    ...given({ ca }),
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

/** Compares bytes, to find also a character that is split between two chunks of the body. */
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
