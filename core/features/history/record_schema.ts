/**
 * Validates history records that come from another server or from the database. Another version of Baton may write
 * records that this one does not know; these are skipped.
 *
 * @module
 */
import * as z from "zod/mini";
import { MAX_COUNT } from "../../cluster/numbers.ts";
import type { Reason } from "../../cluster/reasons.ts";
import type { HistoryRecord } from "./outage/record.ts";
import { clockMs, count, name, reasonSchema } from "../../agent/schemas.ts";
import { schemaOf } from "../../agent/schema_of.ts";

const number = z.int().check(z.minimum(-MAX_COUNT), z.maximum(MAX_COUNT));
const signedMs = z.number().check(z.minimum(-MAX_COUNT), z.maximum(MAX_COUNT));
const text = z.string().check(z.maxLength(65_536));
const status = z.enum(["online", "offline", "online-pending", "offline-pending", "online-failure", "offline-failure"]);
const failure = z.exactOptional(
  z.object({
    code: number,
    symptom: z.exactOptional(text),
    message: text,
    timedOut: z.exactOptional(z.boolean()),
    isSpared: z.exactOptional(z.literal(true)),
  }),
);

const heartbeatFields = { peer: name, incarnation: name, sentMs: clockMs };

const eventSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("reason"), reason: reasonSchema<Reason>() }),
  z.object({
    type: z.literal("order"),
    order: z.object({
      do: z.enum(["activate", "deactivate", "emergency-stop"]),
      group: name,
      epoch: count,
      resource: z.exactOptional(name),
      cause: z.exactOptional(z.enum(["start", "failover", "move", "recover", "stop", "emergency-stop"])),
      attempt: z.exactOptional(count),
    }),
  }),
  z.object({
    type: z.literal("outcome"),
    of: count,
    tookMs: clockMs,
    changedMs: z.exactOptional(clockMs),
    failure,
  }),
  z.object({
    type: z.literal("peer-group"),
    ...heartbeatFields,
    group: name,
    epoch: count,
    status,
    hungMs: z.exactOptional(clockMs),
  }),
  z.object({ type: z.literal("last-heartbeat"), ...heartbeatFields, intervalMs: clockMs }),
  z.object({ type: z.literal("last-write"), peer: name, incarnation: name, agoMs: clockMs }),
  z.object({ type: z.literal("connection-closed"), peer: name }),
  z.object({ type: z.literal("clock"), peer: name, incarnation: name, aheadMs: signedMs, errorMs: clockMs }),
  z.object({
    type: z.literal("check-failed"),
    group: name,
    epoch: count,
    monitor: name,
    of: z.enum(["service", "path"]),
    passedAgoMs: z.nullable(clockMs),
    failedAgoMs: clockMs,
  }),
  z.object({ type: z.literal("check-passed"), group: name, monitor: name }),
  z.object({ type: z.literal("alive") }),
  z.object({ type: z.literal("lost"), count }),
]);

const recordSchema = schemaOf<HistoryRecord>()(z.object({
  server: name,
  incarnation: name,
  number: count,
  atMs: clockMs,
  wallMs: clockMs,
  cause: z.exactOptional(count),
  event: eventSchema,
}));

/** Returns the records in `values` that this version knows. */
export function recordsIn(values: readonly unknown[]): HistoryRecord[] {
  return values.flatMap((value) => {
    const parsed = recordSchema.safeParse(value);
    return parsed.success ? [parsed.data] : [];
  });
}
