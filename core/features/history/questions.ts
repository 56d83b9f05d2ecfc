/**
 * Declares what agents ask each other about the history.
 *
 * @module
 */
import * as z from "zod/mini";
import { type AnyQuestion, done } from "../../agent/channel/question.ts";
import { clockMs, count } from "../../agent/schemas.ts";
import type { HistoryQuery } from "./store.ts";

/** The most records that one server gives at once. */
export const MOST_RECORDS = 2_000;

/** A query with the time that the wall clock of the asker shows, because that of the other server may differ. */
export type AskedQuery = z.output<typeof historyQuestion.asked>;

/** Asks a server for its own records. The answer is checked record by record (`record_schema.ts`). */
export const historyQuestion = {
  name: "history",
  asked: z.object({
    nowMs: clockMs,
    fromMs: z.exactOptional(clockMs),
    toMs: z.exactOptional(clockMs),
    limit: count,
  }),
  answered: z.array(z.unknown()),
} satisfies AnyQuestion;

/** Asks a server to keep the connection open without an answer, so that the asker notices the end of its agent. */
export const stayQuestion = { name: "stay", asked: z.null(), answered: done } satisfies AnyQuestion;

/** Returns the query in the time of a wall clock that shows `nowMs`. */
export function inTimeOf(nowMs: number, { nowMs: askedMs, fromMs, toMs, limit }: AskedQuery): HistoryQuery {
  const aheadMs = nowMs - askedMs;
  return {
    limit,
    ...(fromMs === undefined ? {} : { fromMs: fromMs + aheadMs }),
    ...(toMs === undefined ? {} : { toMs: toMs + aheadMs }),
  };
}
