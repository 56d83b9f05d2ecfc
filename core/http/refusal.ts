/**
 * Error responses of the HTTP API. Each has a message with the reason, followed by the code for `baton explain`.
 *
 * @module
 */
import * as z from "zod/mini";
import type { ApplyRefusal } from "../cluster/reasons/configuration.ts";
import type { Why } from "../cluster/reasons/why.ts";
import { explained, FAULT_CODES } from "../base/fault.ts";
import { text } from "./fields.ts";
import { type ReasonBody, shape } from "./shapes.ts";

/** The error code for each HTTP status of a refusal. */
const CODES_BY_STATUS = {
  400: FAULT_CODES.arguments,
  401: FAULT_CODES.noAgent,
  403: FAULT_CODES.noAgent,
  404: FAULT_CODES.arguments,
  405: FAULT_CODES.arguments,
  409: FAULT_CODES.refused,
  413: FAULT_CODES.arguments,
  421: FAULT_CODES.arguments,
  429: FAULT_CODES.noAgent,
  500: FAULT_CODES.internal,
} as const;

/** The body of a refusal. */
export const REFUSAL = z.object({
  error: text("why the request was refused, with the code for `baton explain` at the end"),
  why: z.optional(shape<ReasonBody>("Reason")),
}).check(z.meta({ id: "Refusal", description: "A refused request." }));

/** The HTTP status of a refusal. */
export type RefusalStatus = keyof typeof CODES_BY_STATUS;

/** Thrown to refuse a request. If the engine refused it, `why` holds the reason as data. */
export class Refused extends Error {
  override name = "Refused";
  constructor(
    readonly status: RefusalStatus,
    message: string,
    readonly details: { why?: Why | ApplyRefusal; headers?: Readonly<Record<string, string>> } = {},
  ) {
    super(message);
  }
}

/** Returns the response for a thrown value. */
export function refusal(thrown: unknown): Response {
  const { status, details } = thrown instanceof Refused ? thrown : { status: 500 as const, details: {} };
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const body = {
    error: explained(message, CODES_BY_STATUS[status]),
    ...(details.why === undefined ? {} : { why: details.why }),
  };
  return Response.json(body, { status, headers: { "Cache-Control": "no-store", ...details.headers } });
}

/** A problem with the HTTP API's listener that prevents the agent from starting. */
export class StatusError extends Error {
  override name = "StatusError";
}
