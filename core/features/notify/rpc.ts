/**
 * The RPC with which a server coordinates with the others before it sends to a notification receiver, so that an alert
 * is not sent by all of them. They exchange their *ledgers* of delivered alerts (`ledger.ts`).
 *
 * @module
 */
import * as z from "zod/mini";
import type { AnyRpc } from "../../agent/channel/rpc.ts";
import { schemaOf } from "../../agent/schema_of.ts";
import type { Alert } from "./alert.ts";

/**
 * A server's ledger, and its `turn` in the mutual exclusion of `receiver.ts`: it `asks` the others before it `sends`.
 */
export type ReceiverState = z.output<typeof stateSchema>;

/** The fields of an alert, apart from its status. */
export const ALERT_FIELDS = {
  key: z.string(),
  kind: z.string(),
  severity: z.enum(["critical", "warning", "notice"]),
  subject: z.object({
    kind: z.enum(["group", "server", "resource", "monitor", "vote", "drop-in", "cluster"]),
    name: z.string(),
    group: z.exactOptional(z.string()),
  }),
  what: z.string(),
  why: z.string(),
  todo: z.array(z.string()),
  since: z.string(),
};

/** The schema of an alert about a problem. A ledger never holds an event. */
export const alertSchema = schemaOf<Alert, ".status">()(
  z.object({ ...ALERT_FIELDS, status: z.enum(["firing", "resolved"]) }),
);

const ledger = z.object({
  entries: z.array(z.object({ alert: alertSchema, version: z.int() })),
  seen: z.array(z.string()),
});

const stateSchema = z.extend(ledger, { turn: z.enum(["none", "asks", "sends"]) });
const requestSchema = z.object({ name: z.string(), ledger: z.nullable(ledger) });

/** The request: the name of a receiver, with the caller's ledger if it has just sent something. */
export type ReceiverRequest = z.output<typeof requestSchema>;

/** Queries a server's state for a receiver. The response is null if it has no receiver of this name. */
export const receiverRpc = {
  name: "receiver",
  asked: requestSchema,
  answered: z.nullable(stateSchema),
} satisfies AnyRpc;
