/**
 * The client of a store, created on first use. Its calls are sent only once. A conditional write that is repeated after
 * it has succeeded unnoticed would find its own record and report a conflict, and a success must never look like that.
 *
 * @module
 */
import { type Limitable, withAnswerLimit } from "./answer_limit.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { abandonedFault, type AwsCall, awsFault, type AwsService } from "./aws_fault.ts";
import { fetchCredentials } from "./credentials.ts";
import { answeredWithin } from "./aws_call.ts";
import type { Imds } from "./imds.ts";
import { findRegion, type RegionProbe } from "./region.ts";
import { type Connections, connections } from "./tunnel.ts";
import type { AwsInstead, AwsWay } from "./proxy_settings.ts";
import { UNCACHED_FILES, withCredentialReload } from "./credential_reload.ts";

/** How to reach a store. */
export interface StoreSettings {
  /** Absent: `AWS_REGION`, the shared AWS files, `AWS_DEFAULT_REGION`, the metadata service, in this order. */
  region?: string;
  /** Absent: AWS's own, or the one in the SDK's environment variables. */
  endpoint?: string;
  imds: Imds;
  /** The route to AWS. Absent: as the environment says. */
  way?: AwsWay;
}

/** The part that all clients of the SDK have. */
export interface StoreClient extends RegionProbe, Limitable {
  config: { region(): Promise<string>; credentials(): Promise<unknown> };
}

/** The parts from which the client of one service is built. */
export interface StoreParts<Sdk, Client extends StoreClient> {
  service: AwsService;
  /** True when one endpoint serves all regions. */
  global?: boolean;
  /** The name of its endpoint in an AWS that replaces the one of the environment. Absent: it has none. */
  instead?: "s3" | "route53";
  /** Imports the parts of the SDK. */
  load(): Promise<Sdk>;
  create(sdk: Sdk, settings: ClientSettings): Client;
}

/** The settings that all clients of stores have in common. */
export interface ClientSettings {
  region?: string;
  endpoint?: string;
  credentials?: AwsInstead["credentials"];
  maxAttempts: 1;
  requestHandler: Connections;
}

/** A client that is ready. */
export interface LoadedStore<Sdk, Client> {
  sdk: Sdk;
  client: Client;
  /** For messages: `the S3 endpoint of ap-northeast-1`. */
  endpoint: string;
}

/** The longest time for a call, whatever its signal allows, in milliseconds. */
const CALL_MS = 30_000;
/** The longest time for a connection to come up, in milliseconds. */
const CONNECT_MS = 2_000;

/** Holds the client. */
export class StoreSdk<Sdk, Client extends StoreClient> {
  #loading?: Promise<LoadedStore<Sdk, Client>>;

  constructor(private readonly parts: StoreParts<Sdk, Client>, private readonly settings: StoreSettings) {}

  /** Loads the SDK and fetches the credentials ahead of time. */
  async prepare(signal: AbortSignal): Promise<void> {
    // Each call fetches the credentials before anything else.
    await this.call({ action: "GetCredentials", subject: "this server" }, signal, () => Promise.resolve());
  }

  /** Makes one call. Rejects with a `Fault`, at the latest soon after `signal` aborts. */
  async call<T>(
    call: AwsCall,
    signal: AbortSignal,
    send: (loaded: LoadedStore<Sdk, Client>, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    let located: AwsCall = { service: this.parts.service, ...call };
    try {
      return await answeredWithin(signal, CALL_MS, async (within) => {
        const loaded = await this.#load();
        located = { ...located, endpoint: loaded.endpoint };
        within.throwIfAborted();
        await fetchCredentials(loaded.client, this.settings.imds, CALL_MS, within);
        try {
          return await send(loaded, within);
        } catch (error) {
          if (within.aborted || !refusedForItsDate(error)) throw error;
          return await send(loaded, within);
        }
      });
    } catch (error) {
      throw signal.aborted ? abandonedFault(signal.reason, located) : awsFault(error, located);
    }
  }

  /** Returns the client, and creates it on first use. After a failure the next call tries again. */
  #load(): Promise<LoadedStore<Sdk, Client>> {
    if (!this.#loading) {
      const loading = this.#make();
      this.#loading = loading;
      loading.catch(() => {
        if (this.#loading === loading) this.#loading = undefined;
      });
    }
    return this.#loading;
  }

  async #make(): Promise<LoadedStore<Sdk, Client>> {
    const sdk = await this.parts.load();
    const { way, imds } = this.settings;
    const instead = way?.instead;
    const url = this.settings.endpoint ?? (this.parts.instead && instead?.endpoints[this.parts.instead]);
    const create = (region: string | undefined) =>
      withAnswerLimit(this.parts.create(sdk, {
        ...(region ? { region } : {}),
        ...(url ? { endpoint: url } : {}),
        ...(instead ? { credentials: instead.credentials } : {}),
        ...UNCACHED_FILES,
        maxAttempts: 1,
        // A new connection for each call. Calls are few, and a pooled connection that has died unnoticed would leave
        // the outcome of the write unknown that a failover waits for.
        requestHandler: connections(way, { connectMs: CONNECT_MS, keepAlive: false, maxSockets: 50 }),
      }));
    // A signal of its own, because the calls that wait for the region may come and go.
    const region = this.settings.region ?? instead?.region ??
      await findRegion(create(undefined), imds, AbortSignal.timeout(CALL_MS), "`region` next to `type`");
    const own = `the ${this.parts.service.name} endpoint${this.parts.global ? "" : ` of ${region}`}`;
    const endpoint = this.settings.endpoint ?? own;
    return { sdk, client: withCredentialReload(create(region)), endpoint };
  }
}

/**
 * Returns true when the request was refused for its date before anything was done, and the SDK has learned the offset
 * of our clock from the answer. This is the only case in which a repeated write can't meet its own record.
 */
function refusedForItsDate(error: unknown): boolean {
  return (error as { $metadata?: { clockSkewCorrected?: boolean } } | null)?.$metadata?.clockSkewCorrected === true;
}

/** Returns the fault of an answer that lacks a required field. The call may have been carried out. */
export function strangeAnswer(call: AwsCall, missing: string): Fault {
  return new Fault(FAULT_CODES.requestFailed, `the response to ${call.action} of ${call.subject} has no ${missing}`, {
    symptom: "answer-strange",
    uncertain: true,
    remedy:
      "check that the endpoint is compatible with S3 or DynamoDB, as configured, and that no proxy removes headers",
  });
}
