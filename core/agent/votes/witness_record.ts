/**
 * Serializes and parses a group's record in the witness: one line of JSON, with its keys always in the same order.
 *
 * @module
 */
import * as z from "zod/mini";
import type { WitnessRecord } from "../../cluster/events.ts";
import { currentWitnessRecord } from "../../compat/preview_layouts.ts";
import { count, dataRecord, firstProblem, pins, promiseMs, stamp } from "../schemas.ts";
import { schemaOf } from "../schema_of.ts";

/**
 * The format number of a record with a `stamp` (the configuration revision). A record without one has the layout of
 * release 0.1.0, and no number.
 */
const STAMPED_FORMAT = 2;

const name = z.string().check(z.minLength(1), z.maxLength(256));

/**
 * The schema is strict, because an unknown field could change the meaning of the known ones. `under` is never written.
 */
const schema = schemaOf<WitnessRecord & { format?: typeof STAMPED_FORMAT }, ".under">()(z.strictObject({
  format: z.exactOptional(z.literal(STAMPED_FORMAT)),
  epoch: count,
  holder: z.nullable(name),
  won: z.boolean(),
  released: z.boolean(),
  detectionMs: promiseMs,
  writer: name,
  write: count,
  pins: z.exactOptional(pins),
  data: z.exactOptional(dataRecord),
  stamp: z.exactOptional(stamp),
}));

/**
 * The hash that identifies the cluster (`cluster_mark.ts`) is appended to the writer's name, where release 0.1.0
 * tolerates it.
 */
const MARKED = /^(.+) of ([0-9a-f]{16})$/;

/** Serializes a record. */
export function recordText(record: WitnessRecord, mark?: string): string {
  const { epoch, holder, won, released, detectionMs, write, pins, data, stamp } = record;
  const writer = mark === undefined ? record.writer : `${record.writer} of ${mark}`;
  const format = stamp && STAMPED_FORMAT;
  return JSON.stringify({ format, epoch, holder, won, released, detectionMs, writer, write, pins, data, stamp });
}

/** Parses a record of any release. If the text is invalid, returns the problem, without a final period. */
export function readRecord(text: string): { record: WitnessRecord; mark?: string } | { problem: string } {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { problem: "invalid JSON" };
  }
  const read = schema.safeParse(currentWitnessRecord(value));
  if (!read.success) return { problem: firstProblem(read.error) };
  const { format: _, ...record } = read.data;
  const [, writer, mark] = MARKED.exec(record.writer) ?? [];
  return writer && mark ? { record: { ...record, writer }, mark } : { record };
}
