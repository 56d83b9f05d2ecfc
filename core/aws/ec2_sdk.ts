/**
 * The one EC2 client of a process, created on first use. All resources and monitors share its connections, credentials
 * and region.
 *
 * @module
 */
import { withResponseLimit } from "./response_limit.ts";
import type { EC2Client } from "@aws-sdk/client-ec2";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import { assumeCall, roleCredentials } from "./assume_role.ts";
import { abortedFault, awsFault } from "./aws_fault.ts";
import { fetchCredentials } from "./credentials.ts";
import { withCallDeadline } from "./aws_call.ts";
import type { Imds } from "./imds.ts";
import { createImds } from "./imds_client.ts";
import { findRegion } from "./region.ts";
import { connections } from "./tunnel.ts";
import type { AwsWay } from "./proxy_settings.ts";
import { UNCACHED_FILES, withCredentialReload } from "./credential_reload.ts";

/** Settings of the client. Everything else comes from the SDK's standard environment. */
export interface Ec2SdkSettings {
  /** Default: `AWS_REGION`, the shared AWS files, `AWS_DEFAULT_REGION`, the metadata service, in this order. */
  region?: string;
  /** The deadline of one call with all its attempts, in milliseconds. */
  callTimeoutMs: number;
  /** The last source of the region and credentials. Default: the metadata service of this machine. */
  imds?: Imds;
  /** The connection settings (proxy, CA bundle). Default: from the environment. */
  way?: AwsWay;
  /** The IAM role that the client assumes. Default: this server's own credentials. */
  roleArn?: string;
}

/** The loaded SDK, with its client and region. */
export interface LoadedSdk {
  client: EC2Client;
  commands: typeof import("./sdk.ts");
  region: string;
}

/** The maximum number of concurrent connections: enough for the 50 changes that EC2 accepts at once, plus reads. */
const MAX_SOCKETS = 64;
const CONNECT_TIMEOUT_MS = 2_000;
/** The time limit for preloading the SDK and the credentials. */
const PREPARE_TIMEOUT_MS = 15_000;

/** Holds the shared client. */
export class Ec2Sdk {
  #loading?: Promise<LoadedSdk>;
  #closed = new AbortController();
  #imds?: Imds;
  /** Caches the types of Spot requests, by request ID. */
  readonly spotKinds = new Map<string, string>();
  readonly #roles = new Map<string, Ec2Sdk>();

  constructor(readonly settings: Ec2SdkSettings) {}

  /** The metadata service, the last source of credentials and region. */
  get imds(): Imds {
    return this.settings.imds ?? (this.#imds ??= createImds({ endpoint: this.settings.way?.instead?.imds }));
  }

  /** Returns a client that assumes a role. There is one for each role in `cluster.yaml`; it is closed with this one. */
  assuming(roleArn: string): Ec2Sdk {
    const found = this.#roles.get(roleArn) ?? new Ec2Sdk({ ...this.settings, roleArn });
    if (this.#closed.signal.aborted) found.close();
    this.#roles.set(roleArn, found);
    return found;
  }

  /** Returns the client, and creates it on first use. After a failure the next call tries again. */
  load(): Promise<LoadedSdk> {
    if (this.#closed.signal.aborted) return Promise.reject(this.#closed.signal.reason);
    if (!this.#loading) {
      const loading = this.#load();
      this.#loading = loading;
      loading.catch(() => {
        if (this.#loading === loading) this.#loading = undefined;
      });
    }
    return this.#loading;
  }

  /** Resolves when the client has credentials, and fetches them if they are not cached. Rejects with a `Fault`. */
  async credentials(client: EC2Client, ms: number, signal: AbortSignal): Promise<void> {
    const { roleArn } = this.settings;
    if (roleArn === undefined) return await fetchCredentials(client, this.imds, ms, signal);
    try {
      await withCallDeadline(signal, ms, () => client.config.credentials());
    } catch (error) {
      throw signal.aborted ? signal.reason : awsFault(error, assumeCall(roleArn, await client.config.region()));
    }
  }

  /**
   * Loads the SDK and fetches the credentials ahead of time, so that a failover does not wait for them. Rejects with a
   * `Fault` if that fails or `signal` aborts; later calls then try again.
   */
  async prepare(signal: AbortSignal): Promise<void> {
    try {
      await withCallDeadline(signal, PREPARE_TIMEOUT_MS, async () => {
        const { client } = await this.load();
        await this.credentials(client, PREPARE_TIMEOUT_MS, signal);
      });
    } catch (error) {
      const call = { action: "GetCredentials", subject: "this server" };
      throw signal.aborted ? abortedFault(signal.reason, call) : awsFault(error, call);
    }
  }

  /** Closes the pooled connections. Later calls are refused. */
  close(): void {
    if (this.#closed.signal.aborted) return;
    this.#closed.abort(
      new Fault(FAULT_CODES.internal, "the EC2 client is closed", { symptom: "baton-failed", uncertain: true }),
    );
    // A client that is still being created sees the abort and is destroyed there.
    this.#loading?.then(({ client }) => client.destroy(), () => {});
    for (const one of this.#roles.values()) one.close();
  }

  async #load(): Promise<LoadedSdk> {
    const commands = await import("./sdk.ts");
    const region = this.settings.region ?? this.settings.way?.instead?.region ??
      await findRegion(this.#client(commands, undefined), this.imds, this.#closed.signal, "aws.region");
    this.#closed.signal.throwIfAborted();
    const source = this.settings.roleArn !== undefined || this.settings.way?.instead ? "given" : "default-chain";
    return { client: withCredentialReload(this.#client(commands, region), source), commands, region };
  }

  #client(commands: LoadedSdk["commands"], region: string | undefined): EC2Client {
    const { roleArn, way } = this.settings;
    return withResponseLimit(
      new commands.EC2Client({
        ...(region ? { region } : {}),
        ...(way?.instead ? { endpoint: way.instead.endpoints.ec2, credentials: way.instead.credentials } : {}),
        ...(region && roleArn !== undefined
          ? {
            credentials: roleCredentials(
              roleArn,
              { region, imds: this.imds, way },
              this.#closed.signal,
            ),
          }
          : {}),
        ...UNCACHED_FILES,
        // Retries are done in retry.ts, because the SDK's delay between attempts can't be aborted.
        maxAttempts: 1,
        requestHandler: connections(way, {
          connectMs: CONNECT_TIMEOUT_MS,
          keepAlive: true,
          maxSockets: MAX_SOCKETS,
        }),
      }),
    );
  }
}
