/**
 * Builds an HTTP route for each entry in `core/operations/table.ts`: `POST /api/v1/operations/NAME` with a JSON object.
 *
 * @module
 */
import * as z from "zod/mini";
import { defined } from "../../base/defined.ts";
import { plainText } from "../../base/plain_text.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import { type Field, MAX_FOR_MS, type Values } from "../../operations/operation.ts";
import { OPERATIONS } from "../../operations/table.ts";
import { clause } from "../../messages/why.ts";
import { MAX_REASON } from "../audit.ts";
import { Refused } from "../refusal.ts";
import { type Fields, json, reply, type Route, route } from "../route.ts";
import { ms, text } from "../fields.ts";

/** The longest name, in characters. */
const MAX_NAME = 256;

const ACCEPTED = z.object({
  accepted: z.boolean().check(z.describe("false for a dry run")),
  on: z.optional(text("the server that performs the operation")),
  dependents: z.optional(
    z.array(z.string()).check(z.describe("for a dry run: the dependent systemd units that would be stopped, if any")),
  ),
  took: z.optional(
    z.object({
      startMs: z.nullable(
        ms("null if no start of the group has been timed yet; otherwise the duration of the last start"),
      ),
      stopMs: z.nullable(
        ms("null if no stop of the group has been timed yet; otherwise the duration of the last stop"),
      ),
    }).check(
      z.describe(
        "the group's most recent start and stop durations, measured earlier on its active server; " +
          "returned only for a dry run of a group operation",
      ),
    ),
  ),
}).check(z.meta({ id: "Accepted", description: "The agent accepted the operation; the status shows its progress." }));

const name = (description: string, maxLength = MAX_NAME) =>
  z.string().check(z.minLength(1), z.maxLength(maxLength), z.describe(description));
const DRY_RUN = z.optional(
  z.boolean().check(z.describe("true to only check whether the operation would be refused; default false")),
);
const ON = z.optional(name("the server that performs the operation; default: chosen by the agent"));

const SCHEMAS: Readonly<Record<Field["kind"], (about: string) => z.ZodMiniType>> = {
  name,
  flag: (about) => z.optional(z.boolean().check(z.describe(about))),
  time: (about) => z.optional(z.int().check(z.minimum(1), z.maximum(MAX_FOR_MS), z.describe(about))),
  reason: (about) => z.optional(name(about, MAX_REASON)),
};

/** The routes. */
export const OPERATION_ROUTES: readonly Route[] = Object.entries(OPERATIONS).map(([name, operation]) => {
  const { id, summary, description, dryRun, request } = operation;
  const fields = Object.entries(operation.fields).map(([name, { kind, about }]) => [name, SCHEMAS[kind](about)]);
  return route({
    id,
    summary,
    ...defined({ description }),
    method: "POST",
    path: `/api/v1/operations/${name}`,
    right: "operate",
    body: { ...Object.fromEntries(fields) as Fields, ...dryRun && { dryRun: DRY_RUN }, on: ON },
    answers: { 200: json("The operation was accepted.", ACCEPTED) },
    async handle({ agent, body, by }) {
      const { on, reason = "" } = body as { on?: string; reason?: string };
      const operatorRequest = request({ ...body as Values, reason: plainText(reason).trim() || undefined }, by);
      if (body.dryRun === true) {
        const { refused, took, dependents } = await agent.operations.dryRun(operatorRequest);
        return replyUnlessRefused(refused, { accepted: false, ...defined({ took, dependents }) });
      }
      const operated = await agent.operations.execute(operatorRequest, on).catch((thrown: Error) => {
        throw new Refused(409, thrown.message);
      });
      return replyUnlessRefused(operated.refused, { accepted: true, on: operated.on });
    },
  });
});

function replyUnlessRefused(refused: Why | undefined, answer: z.output<typeof ACCEPTED>) {
  if (refused !== undefined) throw new Refused(409, clause(refused), { why: refused });
  return reply(200, answer);
}
