/**
 * Sends one request to the JSON gateway of etcd, on its own connection and without a proxy (`direct_request.ts`).
 * `fetch` is not used, because it does not report whether a failed request was sent at all, and a write may be retried
 * on another member only when it was not.
 *
 * @module
 */
import { defined } from "../../core/base/defined.ts";
import { Buffer } from "node:buffer";
import type { IncomingMessage } from "node:http";
import { withCallDeadline } from "../../core/aws/aws_call.ts";
import { directRequest } from "../../core/base/direct_request.ts";
import { withLastGoodAddresses } from "../../core/base/resolver.ts";

/** The certificates and the key of a connection, in PEM. */
export interface TlsFiles {
  ca?: string;
  cert?: string;
  key?: string;
}

/** A request. */
export interface EtcdRequest {
  url: string;
  body: unknown;
  token?: string;
  tls: TlsFiles;
}

/** A response. */
export interface EtcdResponse {
  status: number;
  text: string;
}

/** The maximum size of a response: a record plus etcd's envelope. */
const MAX_BYTES = 65_536;

/** Sends a request. Rejects with the error of the operating system, or with the reason of `signal` when that aborts. */
export function postJson(request: EtcdRequest, ms: number, signal: AbortSignal): Promise<EtcdResponse> {
  return withCallDeadline(signal, ms, (within) => withLastGoodAddresses(() => exchange(request, within)));
}

function exchange({ url, body, token, tls }: EtcdRequest, signal: AbortSignal): Promise<EtcdResponse> {
  const content = Buffer.from(JSON.stringify(body));
  const options = {
    method: "POST",
    signal,
    headers: {
      "Content-Type": "application/json",
      "Content-Length": String(content.length),
      "User-Agent": "baton",
      ...defined({ Authorization: token }),
    },
    ...tls,
  };
  return new Promise((resolve, reject) => {
    const onResponse = (response: IncomingMessage) => {
      const parts: Buffer[] = [];
      let length = 0;
      response.on("error", reject);
      response.on("data", (part: Buffer) => {
        length += part.length;
        parts.push(part);
        if (length <= MAX_BYTES) return;
        request.destroy();
        reject(new Error(`the response is longer than ${MAX_BYTES} bytes, the most that Baton accepts`));
      });
      response.on("end", () => {
        const text = Buffer.concat(parts).toString();
        // Some runtimes report an interrupted response as complete.
        const announced = response.headers["content-length"];
        if (announced !== undefined && Number(announced) !== length) reject(new Error("the response was truncated"));
        else resolve({ status: response.statusCode ?? 0, text });
        request.destroy();
      });
      response.on("close", () => reject(new Error("the response was truncated")));
    };
    const request = directRequest(url, options, onResponse);
    request.on("error", reject);
    request.end(content);
  });
}
