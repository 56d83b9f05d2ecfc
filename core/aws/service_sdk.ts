/**
 * The SDK client of an AWS service other than EC2 (S3, DynamoDB, Route 53, KMS, SNS, Secrets Manager), created on first
 * use. It does not retry calls: if a conditional write succeeded but its response was lost, a retry would find its own
 * record and report a conflict, and a success must never look like a conflict.
 *
 * @module
 */
import { type MiddlewareClient, withResponseLimit } from "./response_limit.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { abortedFault, type AwsCall, awsFault, type AwsService } from "./aws_fault.ts";
import { fetchCredentials } from "./credentials.ts";
import { withCallDeadline } from "./aws_call.ts";
import type { Imds } from "./imds.ts";
import { findRegion, type RegionProbe } from "./region.ts";
import { type Connections, connections } from "./tunnel.ts";
import type { AwsInstead, AwsWay } from "./proxy_settings.ts";
import { UNCACHED_FILES, withCredentialReload } from "./credential_reload.ts";

/** The settings for reaching a service. */
export interface ServiceSettings {
  /** Default: `AWS_REGION`, the shared AWS files, `AWS_DEFAULT_REGION`, the metadata service, in this order. */
  region?: string;
  /** Default: AWS's own endpoint, or the one in the SDK's environment variables. */
  endpoint?: string;
  imds: Imds;
  /** The connection settings (proxy, CA bundle). Default: from the environment. */
  way?: AwsWay;
}

/** The part of an SDK client that this module uses. */
export interface ServiceClient extends RegionProbe, MiddlewareClient {
  config: { region(): Promise<string>; credentials(): Promise<unknown> };
}

/** Describes how to load and create the client of one service. */
export interface ServiceParts<Sdk, Client extends ServiceClient> {
  service: AwsService;
  /** True when one endpoint serves all regions. */
  global?: boolean;
  /** The key of the service's URL in `AwsInstead.endpoints`, which overrides AWS. Absent if it has none there. */
  instead?: "s3" | "route53";
  /** Imports the parts of the SDK. */
  load(): Promise<Sdk>;
  create(sdk: Sdk, settings: ClientSettings): Client;
}

/** The constructor settings that the clients of all services have in common. */
export interface ClientSettings {
  region?: string;
  endpoint?: string;
  credentials?: AwsInstead["credentials"];
  maxAttempts: 1;
  requestHandler: Connections;
}

/** A client that is ready. */
export interface LoadedService<Sdk, Client> {
  sdk: Sdk;
  client: Client;
  /** For messages: `the S3 endpoint of ap-northeast-1`. */
  endpoint: string;
}

/** The time limit of a call, even if its signal allows more. */
const CALL_TIMEOUT_MS = 30_000;
const CONNECT_TIMEOUT_MS = 2_000;

/** Creates the client of one service on first use, and sends its calls. */
export class ServiceSdk<Sdk, Client extends ServiceClient> {
  #loading?: Promise<LoadedService<Sdk, Client>>;

  constructor(private readonly parts: ServiceParts<Sdk, Client>, private readonly settings: ServiceSettings) {}

  /** Loads the SDK and fetches the credentials ahead of time. */
  async prepare(signal: AbortSignal): Promise<void> {
    // Each call fetches the credentials before anything else.
    await this.call({ action: "GetCredentials", subject: "this server" }, signal, () => Promise.resolve());
  }

  /** Makes one call. Rejects with a `Fault`, at the latest soon after `signal` aborts. */
  async call<T>(
    call: AwsCall,
    signal: AbortSignal,
    send: (loaded: LoadedService<Sdk, Client>, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    let callWithEndpoint: AwsCall = { service: this.parts.service, ...call };
    try {
      return await withCallDeadline(signal, CALL_TIMEOUT_MS, async (within) => {
        const loaded = await this.#load();
        callWithEndpoint = { ...callWithEndpoint, endpoint: loaded.endpoint };
        within.throwIfAborted();
        await fetchCredentials(loaded.client, this.settings.imds, CALL_TIMEOUT_MS, within);
        try {
          return await send(loaded, within);
        } catch (error) {
          if (within.aborted || !isClockSkewError(error)) throw error;
          return await send(loaded, within);
        }
      });
    } catch (error) {
      throw signal.aborted ? abortedFault(signal.reason, callWithEndpoint) : awsFault(error, callWithEndpoint);
    }
  }

  /** Returns the client, and creates it on first use. After a failure the next call tries again. */
  #load(): Promise<LoadedService<Sdk, Client>> {
    if (!this.#loading) {
      const loading = this.#make();
      this.#loading = loading;
      loading.catch(() => {
        if (this.#loading === loading) this.#loading = undefined;
      });
    }
    return this.#loading;
  }

  async #make(): Promise<LoadedService<Sdk, Client>> {
    const sdk = await this.parts.load();
    const { way, imds } = this.settings;
    const instead = way?.instead;
    const url = this.settings.endpoint ?? (this.parts.instead && instead?.endpoints[this.parts.instead]);
    const create = (region: string | undefined) =>
      withResponseLimit(this.parts.create(sdk, {
        ...(region ? { region } : {}),
        ...(url ? { endpoint: url } : {}),
        ...(instead ? { credentials: instead.credentials } : {}),
        ...UNCACHED_FILES,
        maxAttempts: 1,
        // A new connection for each call. Calls are rare, and on a pooled connection that has died unnoticed, the
        // outcome of a write that a failover is waiting for would be unknown.
        requestHandler: connections(way, { connectMs: CONNECT_TIMEOUT_MS, keepAlive: false, maxSockets: 50 }),
      }));
    // A separate signal, because this lookup is shared by calls that may be aborted independently.
    const region = this.settings.region ?? instead?.region ??
      await findRegion(create(undefined), imds, AbortSignal.timeout(CALL_TIMEOUT_MS), "`region` next to `type`");
    const own = `the ${this.parts.service.name} endpoint${this.parts.global ? "" : ` of ${region}`}`;
    const endpoint = this.settings.endpoint ?? own;
    return { sdk, client: withCredentialReload(create(region), instead ? "given" : "default-chain"), endpoint };
  }
}

/**
 * Returns true if the request was rejected for clock skew before anything was done, and the SDK has corrected its clock
 * offset from the response. This is the only case in which a retried write can't conflict with its own record.
 */
function isClockSkewError(error: unknown): boolean {
  return (error as { $metadata?: { clockSkewCorrected?: boolean } } | null)?.$metadata?.clockSkewCorrected === true;
}

/** Returns the fault for a response that lacks a required field. The call may have been executed. */
export function incompleteResponseFault(call: AwsCall, missing: string): Fault {
  return new Fault(FAULT_CODES.requestFailed, `the response to ${call.action} of ${call.subject} has no ${missing}`, {
    symptom: "answer-strange",
    uncertain: true,
    remedy:
      "check that the endpoint is compatible with S3 or DynamoDB, as configured, and that no proxy removes headers",
  });
}
