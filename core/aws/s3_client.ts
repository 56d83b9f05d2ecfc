/**
 * Reads and writes small objects in an S3 bucket with compare-and-swap, for the S3 witness.
 *
 * @module
 */
import type { S3Client } from "@aws-sdk/client-s3";
import { createHash } from "node:crypto";
import { onAbort } from "../base/callbacks.ts";
import { Fault, FAULT_CODES } from "../base/fault.ts";
import type { AwsCall } from "./aws_fault.ts";
import { incompleteResponseFault, type ServiceParts, ServiceSdk, type ServiceSettings } from "./service_sdk.ts";

/** An object. */
export interface StoredObject {
  /** With its quotes, as S3 writes it. */
  etag: string;
  text: string;
}

type Sdk = typeof import("./sdk_s3.ts");

/** The maximum size of an object that is read. */
const MAX_BYTES = 65_536;

/**
 * False for versions of Deno that crash with an unhandled rejection when a response body is cancelled (seen with
 * 2.4.2). On those, it is left to the server to close the connection.
 */
const CAN_CANCEL_BODY = !/^2\.[0-8]\./.test(Deno.version.deno);

const PARTS: ServiceParts<Sdk, S3Client> = {
  service: { name: "S3", iam: "s3" },
  instead: "s3",
  load: () => import("./sdk_s3.ts"),
  create: (sdk, settings) =>
    new sdk.S3Client({
      ...settings,
      // Stores other than AWS rarely have a DNS name for each bucket.
      forcePathStyle: settings.endpoint !== undefined,
      // By default a checksum follows the body in a trailer, which some stores don't understand. TLS protects the body
      // as well.
      requestChecksumCalculation: "WHEN_REQUIRED",
      responseChecksumValidation: "WHEN_REQUIRED",
      // A record fits into the first packet, so waiting for "100 Continue" has no use.
      expectContinueHeader: false,
    }),
};

/** The objects of one bucket. */
export class S3Objects {
  readonly #sdk: ServiceSdk<Sdk, S3Client>;

  constructor(private readonly bucket: string, settings: ServiceSettings) {
    this.#sdk = new ServiceSdk(PARTS, settings);
  }

  prepare(signal: AbortSignal): Promise<void> {
    return this.#sdk.prepare(signal);
  }

  /** Reads the latest version of an object; null when it does not exist. */
  get(key: string, signal: AbortSignal): Promise<StoredObject | null> {
    // Without the permission to list, S3 answers "denied" for an object that does not exist.
    const allow = `s3:GetObject on ${this.bucket}/* and s3:ListBucket on ${this.bucket}`;
    const call = this.#describeCall("GetObject", key, allow);
    return this.#sdk.call(call, signal, async ({ sdk, client }, abortSignal) => {
      try {
        const answer = await client.send(new sdk.GetObjectCommand({ Bucket: this.bucket, Key: key }), { abortSignal });
        const body = answer.Body;
        // The SDK honours the signal only until the headers arrive, so the body is aborted here.
        const cancelBody = () => {
          if (CAN_CANCEL_BODY) (body as { destroy?: () => void } | undefined)?.destroy?.();
        };
        const off = onAbort("the end of a body", abortSignal, cancelBody);
        try {
          if (body === undefined || !answer.ETag) throw incompleteResponseFault(call, "body with an ETag");
          if ((answer.ContentLength ?? 0) > MAX_BYTES) throw tooLong(call);
          return { etag: answer.ETag, text: await body.transformToString() };
        } catch (error) {
          cancelBody();
          throw error;
        } finally {
          off();
        }
      } catch (error) {
        if (codeOf(error) === "NoSuchKey") return null;
        throw error;
      }
    });
  }

  /** Writes an object if it still has the ETag `expected` (null: if it does not exist). Returns the new ETag. */
  put(key: string, expected: string | null, text: string, signal: AbortSignal): Promise<string | "conflict"> {
    const allow = `s3:PutObject and s3:GetObject on ${this.bucket}/*`;
    const call = this.#describeCall("PutObject", key, allow);
    return this.#sdk.call(call, signal, async ({ sdk, client }, abortSignal) => {
      const condition = expected === null ? { IfNoneMatch: "*" } : { IfMatch: expected };
      try {
        const command = new sdk.PutObjectCommand({
          Bucket: this.bucket,
          Key: key,
          Body: text,
          // A bucket with Object Lock refuses a write without a checksum.
          ContentMD5: createHash("md5").update(text).digest("base64"),
          ContentType: "text/plain; charset=utf-8",
          ...condition,
        });
        const answer = await client.send(command, { abortSignal });
        if (!answer.ETag) throw incompleteResponseFault(call, "ETag");
        return answer.ETag;
      } catch (error) {
        if (isConflict(error, expected)) return "conflict";
        throw error;
      }
    });
  }

  #describeCall(action: string, key: string, allow: string): AwsCall {
    return { action, subject: `s3://${this.bucket}/${key}`, configured: `the bucket ${this.bucket}`, allow };
  }
}

/**
 * Returns true when the write lost against another one. Status 412: the object has changed, or exists. 409 with this
 * code: another conditional write or a deletion was in progress and came first. 404 for the object: it was deleted.
 */
function isConflict(error: unknown, expected: string | null): boolean {
  const status = (error as { $metadata?: { httpStatusCode?: number } } | null)?.$metadata?.httpStatusCode;
  const code = codeOf(error);
  return status === 412 || code === "PreconditionFailed" || code === "ConditionalRequestConflict" ||
    (expected !== null && code === "NoSuchKey");
}

function codeOf(error: unknown): string | undefined {
  const { Code, name } = (error ?? {}) as { Code?: string; name?: string };
  return Code ?? name;
}

function tooLong(call: AwsCall): Fault {
  return new Fault(
    FAULT_CODES.requestFailed,
    `${call.subject} is longer than ${MAX_BYTES} bytes, so it can't be Baton's witness record`,
    {
      symptom: "not-a-record",
      remedy: "choose another prefix, or remove the object",
    },
  );
}
