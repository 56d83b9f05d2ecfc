/**
 * Schemas for the responses of etcd's JSON gateway, as far as the `etcd` witness needs them. The gateway writes 64-bit
 * numbers as strings, and omits values that are false or zero.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import * as z from "zod/mini";

const revision = z.string().check(z.regex(/^[1-9]\d{0,18}$/));

/** The response of `/v3/kv/range`. */
export const rangeResponse = z.object({
  header: z.object({ revision }),
  kvs: z.optional(z.array(z.object({ key: z.string(), mod_revision: revision, value: z.optional(z.string()) }))),
});

/** The response of `/v3/kv/txn`. */
export const txnResponse = z.object({ header: z.object({ revision }), succeeded: z.optional(z.boolean()) });

/** The response of `/v3/auth/authenticate`. */
export const tokenResponse = z.object({ token: z.string().check(z.minLength(1), z.maxLength(16_384)) });

/** The response to a refused request. New versions have only `message`, old ones only `error`. */
export const errorResponse = z.object({
  error: z.optional(z.string()),
  message: z.optional(z.string()),
  code: z.optional(z.int()),
});

/** Encodes a text as etcd's JSON does. */
export function base64(text: string): string {
  return Buffer.from(text).toString("base64");
}

export function fromBase64(text: string): string {
  return Buffer.from(text, "base64").toString();
}
