/**
 * The question that a server asks the others before it sends to a receiver.
 *
 * @module
 */
import * as z from "zod/mini";
import type { Question } from "../../agent/channel/question.ts";
import type { SharedLedger } from "./ledger.ts";

/** The ledger of a server, and how far it is with sending: it `asks` the others first. */
export interface ReceiverState extends SharedLedger {
  turn: "none" | "asks" | "sends";
}

/** The shape of an alert about a problem. */
export const alertSchema = z.object({
  key: z.string(),
  status: z.enum(["firing", "resolved"]),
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
});

const ledger = { entries: z.array(z.object({ alert: alertSchema, version: z.int() })), seen: z.array(z.string()) };

/** The name of a receiver, with the ledger of the asking server if it has just sent something. */
export interface ReceiverAsked {
  name: string;
  ledger: SharedLedger | null;
}

/** Asks about a receiver. Null: the other server has none with this name. */
export const receiverQuestion: Question<ReceiverAsked, ReceiverState | null> = {
  name: "receiver",
  asked: z.object({ name: z.string(), ledger: z.nullable(z.object(ledger)) }),
  answered: z.nullable(z.object({ turn: z.enum(["none", "asks", "sends"]), ...ledger })),
};
