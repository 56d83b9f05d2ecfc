/**
 * Reads and writes a group's record as text: one line of JSON, its keys always in the same order.
 *
 * @module
 */
import * as z from "zod/mini";
import type { WitnessRecord } from "../../cluster/events.ts";
import { currentWitnessRecord } from "../../compat/preview_layouts.ts";
import { count, dataRecord, firstProblem, pins, promiseMs } from "../schemas.ts";

const name = z.string().check(z.minLength(1), z.maxLength(256));

/** The schema is strict, because an unknown part could change what the others mean. */
const schema: z.ZodMiniType<WitnessRecord> = z.strictObject({
  epoch: count,
  holder: z.nullable(name),
  won: z.boolean(),
  released: z.boolean(),
  detectionMs: promiseMs,
  writer: name,
  write: count,
  pins: z.exactOptional(pins),
  data: z.exactOptional(dataRecord),
});

/** Writes a record. */
export function recordText(record: WitnessRecord): string {
  const { epoch, holder, won, released, detectionMs, writer, write, pins, data } = record;
  return JSON.stringify({ epoch, holder, won, released, detectionMs, writer, write, pins, data });
}

/** Reads a record of any release. Returns the problem with the text, without a full stop, if it is none. */
export function readRecord(text: string): { record: WitnessRecord } | { problem: string } {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { problem: "it is no JSON" };
  }
  const read = schema.safeParse(currentWitnessRecord(value));
  return read.success ? { record: read.data } : { problem: firstProblem(read.error) };
}
