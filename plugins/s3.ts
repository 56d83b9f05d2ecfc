/**
 * The `s3` witness: an additional quorum vote, stored as one small object for each group in an S3 bucket. An object is
 * written only if it has not changed since it was read.
 *
 * @module
 */
import { S3Objects } from "../core/aws/s3_client.ts";
import type { PluginContext, WitnessPlugin } from "../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../core/base/fault.ts";
import { type AwsStoreOptions, ClientCache, endpointOption, REGION, storeSettings } from "./lib/aws_store_options.ts";
import { witnessPreflight } from "./lib/witness_preflight.ts";

/** Options of `s3`. */
export interface S3Options extends AwsStoreOptions {
  bucket: string;
  prefix: string;
}

const BUCKETS = new ClientCache<S3Objects>();

const s3: WitnessPlugin<S3Options> = {
  kind: "quorum",
  description: "A witness in an S3 bucket, or in an S3-compatible store with conditional writes. It adds one quorum " +
    "vote, which only one side of a network partition can win.",
  vote: "sound",
  options: {
    bucket: {
      type: "string",
      required: true,
      description: "name of the S3 bucket; lifecycle rules must not delete objects under the configured prefix",
      pattern: { test: /^[A-Za-z0-9][A-Za-z0-9._-]{1,253}[A-Za-z0-9]$/, expected: "the name of a bucket" },
    },
    prefix: { type: "string", default: "baton/", description: "prefix of the names of the objects that Baton writes" },
    region: REGION,
    endpoint: endpointOption("an S3-compatible store outside AWS, accessed with path-style requests"),
  },
  defaults: { intervalMs: 5_000, timeoutMs: 3_000 },

  prepare: (context) => bucketOf(context).prepare(context.signal),

  async read(context, key) {
    const name = objectName(context.options.prefix, key);
    const found = await bucketOf(context).get(name, context.signal);
    if (found === null) return null;
    const end = found.text.indexOf("\n");
    if (end < 0) {
      throw new Fault(
        FAULT_CODES.requestFailed,
        `s3://${context.options.bucket}/${name} is not a valid witness record`,
        {
          symptom: "not-a-record",
          remedy: "choose another prefix, or remove the object",
        },
      );
    }
    return { version: found.etag, text: found.text.slice(end + 1) };
  },

  async write(context, key, expected, text) {
    const name = objectName(context.options.prefix, key);
    // An ETag is a digest of the body: the same text written twice would have the same one, and a writer that saw the
    // first could replace the second. So each body begins with a unique line.
    const body = `${crypto.randomUUID()}\n${text}`;
    const written = await bucketOf(context).put(name, expected, body, context.signal);
    return written === "conflict" ? "conflict" : { version: written };
  },

  preflight: (context) => witnessPreflight(s3, context),

  permissions: ({ bucket, prefix }) => [
    {
      action: "s3:GetObject",
      resources: [`arn:{partition}:s3:::${bucket}/${prefix}*`],
      purpose: "accessing the witness",
    },
    {
      action: "s3:PutObject",
      resources: [`arn:{partition}:s3:::${bucket}/${prefix}*`],
      purpose: "accessing the witness",
    },
    // Without this permission a missing record looks like a forbidden one.
    {
      action: "s3:ListBucket",
      resources: [`arn:{partition}:s3:::${bucket}`],
      purpose: "distinguishing a missing witness record from denied access",
    },
  ],
};

export default s3;

function bucketOf(context: PluginContext<S3Options>): S3Objects {
  const { bucket, region, endpoint } = context.options;
  return BUCKETS.of(
    context.memory,
    [bucket, region, endpoint, context.way],
    () => new S3Objects(bucket, storeSettings(context)),
  );
}

/**
 * Returns the name of an object. Letters, digits, `-`, `_`, `.` and `/` stay as they are. Everything else is
 * percent-encoded, and so are `.` and `..`, so that no store or proxy can interpret a name differently.
 */
function objectName(prefix: string, key: string): string {
  const safe = key.split("/").map((part) =>
    /^\.+$/.test(part)
      ? part.replaceAll(".", "%2E")
      : encodeURIComponent(part).replace(/[!'()*~]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`)
  );
  return prefix + safe.join("/");
}
