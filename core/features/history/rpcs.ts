/**
 * The RPCs between agents for the history.
 *
 * @module
 */
import * as z from "zod/mini";
import { type AnyRpc, done } from "../../agent/channel/rpc.ts";
import { clockMs, count } from "../../agent/schemas.ts";
import type { HistoryQuery } from "./store.ts";

/** The maximum number of records in one server's response. */
export const MAX_RECORDS_PER_RESPONSE = 2_000;

/** A query with the sender's wall-clock time, so that the receiver can correct for its clock offset. */
export type RemoteQuery = z.output<typeof historyRpc.asked>;

/** Fetches a server's own records. The response is validated record by record (`record_schema.ts`). */
export const historyRpc = {
  name: "history",
  asked: z.object({
    nowMs: clockMs,
    fromMs: z.exactOptional(clockMs),
    toMs: z.exactOptional(clockMs),
    limit: count,
  }),
  answered: z.array(z.unknown()),
} satisfies AnyRpc;

/**
 * A long poll: the receiver delays its response, so that the sender sees the connection close if the receiver's agent
 * exits.
 */
export const longPollRpc = { name: "stay", asked: z.null(), answered: done } satisfies AnyRpc;

/** Converts the times of a query to the local wall clock, which shows `nowMs`. */
export function toLocalClock(nowMs: number, { nowMs: askedMs, fromMs, toMs, limit }: RemoteQuery): HistoryQuery {
  const aheadMs = nowMs - askedMs;
  return {
    limit,
    ...(fromMs === undefined ? {} : { fromMs: fromMs + aheadMs }),
    ...(toMs === undefined ? {} : { toMs: toMs + aheadMs }),
  };
}
