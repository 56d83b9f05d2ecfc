/**
 * Answers for refused requests: a sentence with the reason, and the code for `baton explain` at its end.
 *
 * @module
 */
import * as z from "zod/mini";
import type { FileRefusal } from "../cluster/reasons/file.ts";
import type { Why } from "../cluster/reasons/why.ts";
import { explained, FAULT_CODES } from "../base/fault.ts";
import { text } from "./fields.ts";
import { type ReasonBody, shape } from "./shapes.ts";

/** The statuses of refusals, with the fault code of each. */
const NUMBERS = {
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

/** The status of a refusal. */
export type RefusalStatus = keyof typeof NUMBERS;

/**
 * Thrown where a request is refused. The message is a sentence; `why` is the same as data, if the engine refused it.
 */
export class Refused extends Error {
  override name = "Refused";
  constructor(
    readonly status: RefusalStatus,
    message: string,
    readonly details: { why?: Why | FileRefusal; headers?: Readonly<Record<string, string>> } = {},
  ) {
    super(message);
  }
}

/** Returns the answer for something that was thrown. */
export function refusal(thrown: unknown): Response {
  const { status, details } = thrown instanceof Refused ? thrown : { status: 500 as const, details: {} };
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  const body = {
    error: explained(message, NUMBERS[status]),
    ...(details.why === undefined ? {} : { why: details.why }),
  };
  return Response.json(body, { status, headers: { "Cache-Control": "no-store", ...details.headers } });
}

/** A problem with the status endpoint that prevents the agent from starting. */
export class StatusError extends Error {
  override name = "StatusError";
}
