/**
 * Reads the password of a database monitor. A file is read for every check. A value from Secrets Manager is cached
 * until the database rejects it, so that checks neither pay for requests nor depend on AWS.
 *
 * @module
 */
import { AwsSecret } from "../../core/aws/secrets_client.ts";
import { atMost, bounded, remainingMs, until } from "../../core/base/deadline.ts";
import { defined } from "../../core/base/defined.ts";
import { FAULT_CODES } from "../../core/base/fault.ts";
import { readSecretFile } from "../../core/base/secret_file.ts";
import type { PluginContext } from "../../core/plugin/contract.ts";
import type { OptionSpec } from "../../core/plugin/options.ts";
import { type Permission, secretPermission } from "../../core/plugin/permission.ts";
import { unknownVerdict } from "../../core/plugin/verdict.ts";

const AWS = "aws:";
const SOURCES = "file:PATH, or aws:NAME in Secrets Manager";
/** The timeout of a read, and also the delay before a failed request to AWS is retried. */
const READ_TIMEOUT_MS = 10_000;
/** The share of its remaining time that a check waits for the password. A slow read must not look like a hang. */
const WAIT_SHARE = 0.25;

export const PASSWORD: OptionSpec = {
  type: "string",
  secret: true,
  secretSource: true,
  pattern: { test: /^(?:file|aws):./, expected: `the location of the password: ${SOURCES}` },
  description: `location of the password: ${SOURCES}`,
};

/** Returns the AWS permissions that a parsed {@linkcode PASSWORD} needs. */
export function passwordPermissions(source: string | undefined): Permission[] {
  return source?.startsWith(AWS)
    ? [secretPermission(source.slice(AWS.length), "reading the password that a monitor logs in with")]
    : [];
}

/** A password, or why it can't be read. */
export type Reading = { text: string } | { problem: string };

/** One source of a password. */
export class Password {
  readonly #aws: AwsSecret | undefined;
  #reading: Promise<Reading> | undefined;
  #expiresMs = Infinity;

  constructor(private readonly source: string, { imds, way }: Pick<PluginContext, "imds" | "way">) {
    if (source.startsWith(AWS)) this.#aws = new AwsSecret(source.slice(AWS.length), { imds, ...defined({ way }) });
  }

  /** Returns undefined if the read is slow. It then continues, and a later call gets its result. */
  async read(signal: AbortSignal): Promise<Reading | undefined> {
    if (performance.now() >= this.#expiresMs) this.forget();
    const reading = this.#reading ??= this.#load();
    await atMost(WAIT_SHARE * (remainingMs(signal) ?? READ_TIMEOUT_MS), until(reading, signal));
    signal.throwIfAborted();
    const result = await Promise.race([reading, undefined]);
    if (result === undefined) return undefined;
    if (!this.#aws) this.forget();
    else if ("problem" in result) this.#expiresMs = Math.min(this.#expiresMs, performance.now() + READ_TIMEOUT_MS);
    return result;
  }

  /** Drops the cached value. */
  forget(): void {
    this.#reading = undefined;
    this.#expiresMs = Infinity;
  }

  async #load(): Promise<Reading> {
    const read = (signal: AbortSignal): Promise<string> =>
      this.#aws?.read(signal) ?? readSecretFile(this.source, FAULT_CODES.internal, signal);
    try {
      const text = (await bounded(new AbortController().signal, READ_TIMEOUT_MS, read)).trim();
      return text === "" ? { problem: `the secret ${this.source} is empty` } : { text };
    } catch (error) {
      return { problem: unknownVerdict(error).message };
    }
  }
}
