/**
 * Credentials of instance roles. The metadata service issues them, they expire, and EC2 checks that.
 *
 * @module
 */
import { authFailure, Ec2Error } from "./ec2/errors.ts";

/** Credentials of a role. */
export interface RoleCredentials {
  accessKeyId: string;
  secretAccessKey: string;
  token: string;
  issuedAt: number;
  /** The time of expiry in milliseconds of the sandbox's clock. */
  expiresAt: number;
  /** The holder: a server, or the ARN of an assumed role. */
  holder: string;
}

/** The maximum number of credentials that are kept. The oldest are dropped, and are then unknown. */
const MAX_ISSUED = 1_000;

/** Issues credentials, and checks those of requests. */
export class CredentialIssuer {
  readonly #issued = new Map<string, RoleCredentials>();
  readonly #current = new Map<string, RoleCredentials>();
  #count = 0;

  constructor(private readonly settings: { lifeMs: number; now: () => number }) {}

  /** Returns the credentials of a server's role, and renews them when a tenth of their lifetime or less is left. */
  current(server: string): RoleCredentials {
    const now = this.settings.now();
    const present = this.#current.get(server);
    if (present && present.expiresAt - now > this.settings.lifeMs / 10) return present;
    const serial = String(++this.#count).padStart(12, "0");
    const fresh: RoleCredentials = {
      accessKeyId: `ASIA${serial}SBOX`,
      secretAccessKey: crypto.randomUUID(),
      token: crypto.randomUUID(),
      issuedAt: now,
      expiresAt: now + this.settings.lifeMs,
      holder: server,
    };
    this.#current.set(server, fresh);
    this.#issued.set(fresh.accessKeyId, fresh);
    const oldest = this.#issued.keys().next().value;
    if (this.#issued.size > MAX_ISSUED && oldest !== undefined) this.#issued.delete(oldest);
    return fresh;
  }

  /**
   * Throws EC2's error for a request that is not authenticated. Keys that are not from a role count as those of some
   * user; signatures are not verified.
   */
  check(authorization: string | undefined, securityToken: string | undefined): void {
    const key = keyOf(authorization);
    if (!key) throw authFailure();
    if (!key.startsWith("ASIA")) return;
    const credentials = this.#issued.get(key);
    if (!credentials || credentials.token !== securityToken) throw authFailure();
    if (this.settings.now() >= credentials.expiresAt) throw new Ec2Error("RequestExpired", "Request has expired.");
  }

  /** Returns the holder of the credentials, or undefined when they were not issued here. */
  holderOf(authorization: string | undefined): string | undefined {
    return this.#issued.get(keyOf(authorization) ?? "")?.holder;
  }
}

function keyOf(authorization: string | undefined): string | undefined {
  return /^AWS4-HMAC-SHA256 Credential=([^/,\s]+)\/[^,\s]+/.exec(authorization ?? "")?.[1];
}
