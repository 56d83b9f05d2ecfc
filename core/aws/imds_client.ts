/**
 * A client for the EC2 instance metadata service (IMDSv2). It caches the ID, region and zone of the instance: they
 * never change, and frequent requests run into the service's packet rate limit.
 *
 * @module
 */
import { directRequest } from "../base/direct_request.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { delay } from "../base/deadline.ts";
import { DeadlineExceeded, withCallDeadline } from "./aws_call.ts";
import type { Imds } from "./imds.ts";

/** The settings of the client. By default, it uses the metadata service of this machine. */
export interface ImdsSettings {
  /**
   * Default: `AWS_EC2_METADATA_SERVICE_ENDPOINT`, or else the link-local IPv4 address, or the IPv6 one when
   * `AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE` says so.
   */
  endpoint?: string | undefined;
  /** The deadline of one call with its retries, in milliseconds. */
  timeoutMs?: number;
  /** The lifetime of a token, in seconds; AWS allows at most 21,600. */
  tokenTtlSeconds?: number;
  /** A monotonic clock, in milliseconds. */
  now?: () => number;
}

const ENDPOINT_IPV4 = "http://169.254.169.254";
const ENDPOINT_IPV6 = "http://[fd00:ec2::254]";
const DEFAULT_TIMEOUT_MS = 2_000;
/** The time limit of one request, in milliseconds. The service is on the hypervisor of this machine. */
const ATTEMPT_TIMEOUT_MS = 700;
const MAX_ATTEMPTS = 3;
const BACKOFF_MS = 50;
/** A token is renewed when less than this fraction of its lifetime is left. */
const RENEW_FRACTION = 0.1;

/** Creates a client. Nothing is sent before the first call. */
export function createImds(settings: ImdsSettings = {}): Imds {
  const client = new ImdsClient(settings);
  return {
    instanceId: ({ signal }) => client.value("meta-data/instance-id", signal),
    region: ({ signal }) => client.value("meta-data/placement/region", signal),
    availabilityZone: ({ signal }) => client.value("meta-data/placement/availability-zone", signal),
    role: async ({ signal }) =>
      (await client.optional("iam/security-credentials/", signal))?.split("\n")[0]?.trim() ?? null,
    optional: (path, { signal }) => client.optional(path, signal),
  };
}

class ImdsClient {
  readonly #values = new Map<string, string>();
  /** True if the endpoint has accepted a connection since the call began. */
  #hasConnected = false;
  #token?: { value: string; renewAt: number };

  constructor(private readonly settings: ImdsSettings) {}

  async value(path: string, signal: AbortSignal): Promise<string> {
    const cached = this.#values.get(path);
    if (cached !== undefined) return cached;
    const value = await this.#fetchUncached(path, signal);
    this.#values.set(path, value);
    return value;
  }

  async optional(path: string, signal: AbortSignal): Promise<string | null> {
    try {
      return await this.#fetchUncached(`meta-data/${path}`, signal);
    } catch (error) {
      if (error instanceof Fault && error.cause instanceof ImdsStatusError && error.cause.status === 404) return null;
      throw error;
    }
  }

  async #fetchUncached(path: string, signal: AbortSignal): Promise<string> {
    const timeoutMs = this.settings.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    const endpoint = this.#endpoint();
    this.#hasConnected = false;
    try {
      return await withCallDeadline(signal, timeoutMs, (within) => this.#getWithRetries(endpoint, path, within));
    } catch (error) {
      throw imdsFault(error, endpoint, path, this.#hasConnected);
    }
  }

  #endpoint(): string {
    if (this.settings.endpoint) return this.settings.endpoint.replace(/\/+$/, "");
    if (Deno.env.get("AWS_EC2_METADATA_DISABLED")?.toLowerCase() === "true") {
      throw new Fault(FAULT_CODES.requestFailed, "the metadata service is disabled by AWS_EC2_METADATA_DISABLED", {
        symptom: "metadata-silent",
        uncertain: true,
        remedy: "unset AWS_EC2_METADATA_DISABLED",
      });
    }
    const endpoint = Deno.env.get("AWS_EC2_METADATA_SERVICE_ENDPOINT") || defaultEndpoint();
    return endpoint.replace(/\/+$/, "");
  }

  async #getWithRetries(endpoint: string, path: string, signal: AbortSignal): Promise<string> {
    for (let attempts = 1;; attempts++) {
      try {
        return await withCallDeadline(signal, ATTEMPT_TIMEOUT_MS, (within) => this.#get(endpoint, path, within));
      } catch (error) {
        signal.throwIfAborted();
        if (error instanceof ImdsStatusError) {
          // The service does not know the token any more: it has expired, or the instance was moved.
          if (error.status === 401) this.#token = undefined;
          else if (error.status < 500 && error.status !== 429) throw error;
        }
        if (attempts >= MAX_ATTEMPTS) throw error;
        await delay(BACKOFF_MS * attempts, signal);
      }
    }
  }

  async #get(endpoint: string, path: string, signal: AbortSignal): Promise<string> {
    const token = await this.#currentToken(endpoint, signal);
    const headers = { "X-aws-ec2-metadata-token": token };
    const onConnect = () => void (this.#hasConnected = true);
    const value = (await requestImds(endpoint, `/latest/${path}`, { method: "GET", headers, signal, onConnect }))
      .trim();
    if (value === "") throw new Error(`/latest/${path} is empty`);
    return value;
  }

  async #currentToken(endpoint: string, signal: AbortSignal): Promise<string> {
    const now = this.settings.now ?? (() => performance.now());
    if (this.#token && now() < this.#token.renewAt) return this.#token.value;
    const ttlSeconds = this.settings.tokenTtlSeconds ?? 21_600;
    // Counted from before the request, so that the token's lifetime is never overestimated.
    const requestedAt = now();
    const value = await requestImds(endpoint, "/latest/api/token", {
      method: "PUT",
      headers: { "X-aws-ec2-metadata-token-ttl-seconds": String(ttlSeconds) },
      signal,
      onConnect: () => void (this.#hasConnected = true),
    });
    this.#token = { value, renewAt: requestedAt + ttlSeconds * 1_000 * (1 - RENEW_FRACTION) };
    return value;
  }
}

/** Reads the variables in the same way as the SDK, which gets its credentials from the same service. */
function defaultEndpoint(): string {
  const mode = Deno.env.get("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE") || "IPv4";
  if (mode === "IPv4") return ENDPOINT_IPV4;
  if (mode === "IPv6") return ENDPOINT_IPV6;
  throw new Fault(
    FAULT_CODES.requestFailed,
    `the environment variable AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE has the invalid value "${mode}"`,
    {
      symptom: "metadata-silent",
      uncertain: true,
      remedy: 'the value is case-sensitive, and must be "IPv4" or "IPv6"',
    },
  );
}

function imdsFault(error: unknown, endpoint: string, path: string, hasConnected: boolean): Fault {
  if (error instanceof Fault) return error;
  const timedOut = error instanceof DeadlineExceeded || (error as { name?: string })?.name === "TimeoutError";
  const answered = error instanceof ImdsStatusError;
  return new Fault(
    answered ? FAULT_CODES.requestFailed : FAULT_CODES.timeout,
    `the instance metadata service (${endpoint}) ${timedOut ? "did not respond" : "failed"} for ${path}: ` +
      `${error instanceof Error ? error.message : String(error)}`,
    {
      symptom: "metadata-silent",
      uncertain: true,
      cause: error,
      remedy: answered
        ? "check that this is an EC2 instance whose metadata service is enabled (IMDSv2)"
        : timedOut && hasConnected
        ? "the service accepts connections, but its responses do not arrive: a container needs a hop limit of 2 " +
          "(aws ec2 modify-instance-metadata-options --instance-id ID --http-put-response-hop-limit 2)"
        : "check that the instance metadata service is enabled and that no firewall on this server blocks its address",
    },
  );
}

// Requests to the metadata service never use a proxy. A proxy would query the service of its own machine, and this
// server would mistake itself for that machine.

/** A response with a status other than 200. The status decides whether a retry helps. */
class ImdsStatusError extends Error {
  constructor(readonly status: number, path: string) {
    super(`HTTP ${status} for ${path}`);
  }
}

/** The maximum length of a value; a longer response isn't from the metadata service. */
const MAX_VALUE_LENGTH = 1_024;

/**
 * Sends one request and returns the body of the response. Rejects with {@linkcode ImdsStatusError} if the status is not
 * 200.
 */
export function requestImds(
  endpoint: string,
  path: string,
  { onConnect, ...options }: {
    method: "GET" | "PUT";
    headers: Record<string, string>;
    signal: AbortSignal;
    /** Called when the connection is established. */
    onConnect?: () => void;
  },
): Promise<string> {
  return new Promise((resolve, reject) => {
    // A new connection for each request, because hours may pass until the next one.
    const request = directRequest(`${endpoint}${path}`, options, (response) => {
      response.on("error", reject);
      if (response.statusCode !== 200) {
        response.resume();
        request.destroy();
        return reject(new ImdsStatusError(response.statusCode ?? 0, path));
      }
      let text = "";
      response.setEncoding("utf8");
      response.on("data", (part: string) => {
        text += part;
        if (text.length <= MAX_VALUE_LENGTH) return;
        request.destroy();
        reject(new Error(`${path} returned more than ${MAX_VALUE_LENGTH} characters, too many for a metadata value`));
      });
      response.on("end", () => resolve(text));
    });
    request.on("error", reject);
    if (onConnect !== undefined) request.on("socket", (socket) => socket.once("connect", onConnect));
    request.end();
  });
}
