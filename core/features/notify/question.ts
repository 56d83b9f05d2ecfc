/**
 * The question that a server asks the others before it sends to a receiver.
 *
 * @module
 */
import * as z from "zod/mini";
import type { AnyQuestion } from "../../agent/channel/question.ts";
import { schemaOf } from "../../agent/schema_of.ts";
import type { Alert } from "./alert.ts";

/** The ledger of a server, and how far it is with sending: it `asks` the others first. */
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
const askedSchema = z.object({ name: z.string(), ledger: z.nullable(ledger) });

/** The name of a receiver, with the ledger of the asking server if it has just sent something. */
export type ReceiverAsked = z.output<typeof askedSchema>;

/** Asks about a receiver. Null: the other server has none with this name. */
export const receiverQuestion = {
  name: "receiver",
  asked: askedSchema,
  answered: z.nullable(stateSchema),
} satisfies AnyQuestion;
