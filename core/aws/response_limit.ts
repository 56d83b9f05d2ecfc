/**
 * Limits the size of responses to the AWS SDK. The SDK buffers the whole body before it parses it, and the process
 * keeps that much memory afterwards. The sender may be a proxy, a wrong URL, or an attacker.
 *
 * @module
 */
import { type Readable, Transform } from "node:stream";
import { Fault, FAULT_CODES } from "../base/fault.ts";

/**
 * The maximum size of a response. The largest real ones are pages of route tables: at most 100 tables, each with 1,000
 * routes of about 300 bytes.
 */
export const MAX_RESPONSE_BYTES = 32 * 1024 * 1024;

/** The part of an SDK client that this module uses. */
export interface MiddlewareClient {
  // deno-lint-ignore no-explicit-any -- each client has types of its own for the same stack.
  middlewareStack: { add(middleware: any, options: any): void };
}

/** A response whose body the SDK has not read yet. */
interface RawResult {
  response?: { headers?: Record<string, string>; body?: unknown };
}

/** Makes the client reject, and stop reading, any response of more than `maxBytes`. Returns the client. */
export function withResponseLimit<Client extends MiddlewareClient>(
  client: Client,
  maxBytes = MAX_RESPONSE_BYTES,
): Client {
  const middleware = (next: (request: unknown) => Promise<RawResult>) => async (request: unknown) => {
    const answer = await next(request);
    const { response } = answer;
    const body = response?.body;
    if (response === undefined || !isReadable(body)) return answer;
    if (Number(response.headers?.["content-length"]) > maxBytes) {
      body.destroy();
      throw tooLong(maxBytes);
    }
    response.body = limited(body, maxBytes);
    return answer;
  };
  // Runs between the connection and the parser of the body.
  client.middlewareStack.add(middleware, { step: "deserialize", priority: "low", name: "answerLimit", override: true });
  return client;
}

function limited(body: Readable, maxBytes: number): Readable {
  let length = 0;
  const counted = new Transform({
    transform(chunk, _encoding, done) {
      length += chunk.length;
      if (length <= maxBytes) return done(null, chunk);
      // Destroy this stream first, so that this error is reported instead of a premature end of the body.
      counted.destroy(tooLong(maxBytes));
      body.destroy();
    },
  });
  body.on("error", (error) => counted.destroy(withoutSdkHint(error)));
  return body.pipe(counted);
}

function tooLong(maxBytes: number): Fault {
  const fault = new Fault(
    FAULT_CODES.requestFailed,
    `the response exceeds ${maxBytes / 1024 / 1024} MiB, which is more than AWS ever sends`,
    {
      symptom: "answer-strange",
      uncertain: true,
      remedy: "check that the endpoint belongs to AWS, and that no proxy is responding in its place",
    },
  );
  return withoutSdkHint(fault);
}

/** Stops the SDK from appending a debugging hint for developers to the error message. */
function withoutSdkHint<Thrown extends Error>(error: Thrown): Thrown {
  return Object.assign(error, { $metadata: {} });
}

function isReadable(body: unknown): body is Readable {
  return typeof body === "object" && body !== null && "pipe" in body && "destroy" in body;
}
