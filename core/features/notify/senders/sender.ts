/**
 * The interface of a notification transport (webhook, email, command or SNS), and helpers that the transports share.
 *
 * @module
 */
import { AwsSecret } from "../../../aws/secrets_client.ts";
import type { ServiceSettings } from "../../../aws/service_sdk.ts";
import { Fault, FAULT_CODES } from "../../../base/fault.ts";
import { readSecretFile } from "../../../base/secret_file.ts";
import { type Destination, secretsOf, type SecretSource } from "../../../config/receiver.ts";
import type { Notification } from "../alert.ts";

/** The transport to one receiver. */
export interface Sender {
  /** The largest number of alerts in one notification, if it is smaller than usual. */
  maxAlerts?: number;
  /**
   * For a receiver whose alerts expire: open problems are resent at this interval, and each attempt has its own `time`.
   */
  repeatMs?: number;
  /** Loads the libraries that it needs. That blocks the thread, so it must not happen during a failover. */
  prepare(): Promise<unknown>;
  /** Resolves when the receiver has accepted the notification. Rejects with an error that shows no secret. */
  send(notification: Notification, signal: AbortSignal): Promise<void>;
}

/** Returns the text of a receiver's `caFile`. Rejects with a `Fault`. */
export function readCaFile(path: string): Promise<string> {
  return Deno.readTextFile(path).catch((error: Error) => {
    const is = error instanceof Deno.errors.NotFound ? "does not exist" : `can't be read (${error.message})`;
    throw new Fault(FAULT_CODES.notification, `the caFile ${path} ${is}`, {
      symptom: "file-unusable",
      remedy: "copy the CA file to every server",
    });
  });
}

// The secrets of receivers are read again for each attempt, so a rotation needs no restart.

/** The secrets of one destination. */
export class Secrets {
  readonly #inAws = new Map<string, AwsSecret>();
  /** The latest text of each secret. */
  readonly #texts = new Map<SecretSource, string>();

  constructor(to: Destination, aws: ServiceSettings) {
    for (const one of secretsOf(to)) if ("aws" in one) this.#inAws.set(one.aws, new AwsSecret(one.aws, aws));
  }

  /** Loads the SDK, if a secret needs it. */
  prepare(): Promise<unknown> {
    return Promise.all([...this.#inAws.values()].map((secret) => secret.prepare()));
  }

  /** Returns a secret without the white space around it. Rejects with a `Fault`. */
  async read(source: SecretSource, signal: AbortSignal): Promise<string> {
    const read = "aws" in source
      ? this.#inAws.get(source.aws)!.read(signal)
      : readSecretFile(source.file, FAULT_CODES.notification, signal);
    const text = (await read).trim();
    if (text === "") {
      throw unusable(`the secret ${Object.values(source)[0]} is empty`, "store a non-empty value in that secret");
    }
    this.#texts.set(source, text);
    return text;
  }

  /** Redacts the secrets that were read from an external text, such as an error message. */
  redact(text: string): string {
    return [...this.#texts.values()].reduce((rest, secret) => rest.replaceAll(secret, "(secret)"), text);
  }
}

function unusable(message: string, remedy: string): Fault {
  return new Fault(FAULT_CODES.notification, message, { symptom: "file-unusable", remedy });
}
