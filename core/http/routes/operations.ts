/**
 * The operations on groups, monitors and servers: `POST /api/v1/operations/NAME` with a JSON object. A new one needs an
 * entry here, and its request in `core/cluster/events.ts`.
 *
 * @module
 */
import * as z from "zod/mini";
import type { PassedRequest } from "../../agent/operations.ts";
import { given } from "../../base/defined.ts";
import { plainText } from "../../base/plain_text.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import { clause } from "../../sentences/why.ts";
import { MAX_REASON } from "../audit.ts";
import { Refused } from "../refusal.ts";
import { type Fields, json, reply, type Route, route, type ValuesOf } from "../route.ts";
import { ms, text } from "../schemas/reason.ts";

/** The longest name, in characters. */
const MAX_NAME = 256;
/** The longest suspension with an end, and the latest reminder of a freeze, in milliseconds: a year. */
const MAX_FOR_MS = 365 * 86_400_000;

const ACCEPTED = z.object({
  accepted: z.boolean().check(z.describe("false for a dry run")),
  on: z.optional(text("the server that carries it out")),
  took: z.optional(
    z.object({
      startMs: z.nullable(ms("how long the latest start of the group took; null: there was none")),
      stopMs: z.nullable(ms("how long its latest stop took; null: there was none")),
    }).check(z.describe("for a dry run about a group: the times on the server that carries the group")),
  ),
}).check(z.meta({ id: "Accepted", description: "The agent carries it out; the status shows how far it is." }));

const name = (description: string, maxLength = MAX_NAME) =>
  z.string().check(z.minLength(1), z.maxLength(maxLength), z.describe(description));
const group = name("the name of the group");
const monitor = name("the name of the monitor");
const reason = z.optional(name("why; people see it until it is over", MAX_REASON));
const forMs = (description: string) =>
  z.optional(z.int().check(z.minimum(1), z.maximum(MAX_FOR_MS), z.describe(description)));
/** Only for operations that every server would answer in the same way. */
const dryRun = z.optional(z.boolean().check(z.describe("true: only say whether it would be refused; default false")));
const ON = { on: z.optional(name("the server that carries it out; default: where it belongs")) };

function operation<Some extends Fields>(
  { name, fields, ...declared }: { name: string; id: string; summary: string; description?: string; fields: Some },
  request: (asked: ValuesOf<Some>, by: string) => PassedRequest,
): Route {
  return route({
    ...declared,
    method: "POST",
    path: `/api/v1/operations/${name}`,
    right: "operate",
    body: { ...fields, ...ON },
    answers: { 200: json("Accepted.", ACCEPTED) },
    async handle({ agent, body, by }) {
      const asked = request(body as unknown as ValuesOf<Some>, by);
      const { on } = body as ValuesOf<typeof ON>;
      if ("dryRun" in body && body.dryRun === true) {
        const { refused, took } = await agent.operations.rehearse(asked);
        return refusable(refused, { accepted: false, ...given({ took }) });
      }
      const operated = await agent.operations.carryOut(asked, on).catch((thrown: Error) => {
        throw new Refused(409, thrown.message);
      });
      return refusable(operated.refused, { accepted: true, on: operated.on });
    },
  });
}

function refusable(refused: Why | undefined, answer: z.output<typeof ACCEPTED>) {
  if (refused !== undefined) throw new Refused(409, clause(refused), { why: refused });
  return reply(200, answer);
}

/** Returns the reason as one plain line, unless it is empty. */
function said(reason = ""): { reason?: string } {
  const text = plainText(reason).trim();
  return text ? { reason: text } : {};
}

export const OPERATIONS: readonly Route[] = [
  operation({
    name: "start",
    id: "startGroup",
    summary: "start a group on the server that its policy chooses",
    description: "Also after failures have stopped it. The recorded failures of its servers are cleared.",
    fields: { group, dryRun },
  }, ({ group }, by) => ({ op: "start", group, by })),
  operation({
    name: "stop",
    id: "stopGroup",
    summary: "stop a group until somebody starts it",
    fields: { group, dryRun },
  }, ({ group }, by) => ({ op: "stop", group, by })),
  operation({
    name: "move",
    id: "moveGroup",
    summary: "move a group to another server, once",
    fields: {
      group,
      to: name("the server that gets the group"),
      dryRun,
    },
  }, ({ group, to }, by) => ({ op: "move", group, to, by })),
  operation({
    name: "freeze",
    id: "freezeGroup",
    summary: "leave a group alone, so that its agent can be stopped",
    description:
      "The group stays on its server, without recovery and failover, until `thaw`. Stop the agent only when " +
      "the status says that the freeze is confirmed.",
    fields: {
      group,
      forMs: forMs("how long it should last, in milliseconds; then it is a problem, and does not end by itself"),
      reason,
      dryRun,
    },
  }, ({ group, forMs, reason }, by) => ({ op: "freeze", group, note: { ...given({ forMs }), ...said(reason) }, by })),
  operation({
    name: "thaw",
    id: "thawGroup",
    summary: "end a freeze",
    description: "The agent of its server must run for this.",
    fields: { group, dryRun },
  }, ({ group }, by) => ({ op: "thaw", group, by })),
  operation({
    name: "reset",
    id: "resetGroup",
    summary: "forget the errors and recovery steps of a group",
    description: "After a repair. The group stays as it is.",
    fields: { group, dryRun },
  }, ({ group }, by) => ({ op: "reset", group, by })),
  operation({
    name: "discard",
    id: "discardData",
    summary: "give up the writes that only the copy of one server has",
    description:
      "For mirrored data, when no server may carry the group because another one may have later data. The server that " +
      "carries out the operation can then carry the group, once.",
    fields: { group, server: name("the server whose writes are given up") },
  }, ({ group, server }, by) => ({ op: "discard", group, server, by })),
  operation({
    name: "drain",
    id: "drainServer",
    summary: "move all groups away from a server, and let it take none",
    description: "Until `undrain`, also after a restart. A group that no other server could take stays.",
    fields: {
      server: name("the server"),
      force: z.optional(
        z.boolean().check(z.describe("true: also groups that no other server could take; default false")),
      ),
      reason,
      dryRun,
    },
  }, ({ server, force = false, reason }, by) => ({ op: "drain", server, force, by, ...said(reason) })),
  operation({
    name: "undrain",
    id: "undrainServer",
    summary: "let a server take groups again",
    fields: { server: name("the server"), dryRun },
  }, ({ server }, by) => ({ op: "undrain", server, by })),
  operation({
    name: "suspend",
    id: "suspendMonitor",
    summary: "let a monitor recover nothing for a while",
    fields: {
      monitor,
      forMs: forMs("for how long, in milliseconds; default: until `resume`"),
      reason,
      dryRun,
    },
  }, ({ monitor, forMs, reason }, by) => ({ op: "suspend", monitor, by, ...given({ forMs }), ...said(reason) })),
  operation({
    name: "resume",
    id: "resumeMonitor",
    summary: "let a suspended monitor recover again",
    fields: { monitor, dryRun },
  }, ({ monitor }, by) => ({ op: "resume", monitor, by })),
  operation({
    name: "fail",
    id: "failMonitor",
    summary: "make a monitor fail, to test its recovery",
    description: "Every check counts as failed until `clear`. The recovery that follows is real.",
    fields: { monitor },
  }, ({ monitor }, by) => ({ op: "fail-monitor", monitor, clear: false, by })),
  operation({
    name: "clear",
    id: "clearMonitor",
    summary: "count the real results of a monitor again",
    fields: { monitor },
  }, ({ monitor }, by) => ({ op: "fail-monitor", monitor, clear: true, by })),
  operation({
    name: "confirm-stopped",
    id: "confirmStopped",
    summary: "confirm that a server is off, in place of the fence",
    description: "Make sure first: if the server still runs, its groups are then active on two servers at once.",
    fields: { server: name("the server that is off for certain") },
  }, ({ server }, by) => ({ op: "confirm-stopped", server, by })),
  operation({
    name: "raise-version",
    id: "raiseVersion",
    summary: "end an upgrade: use the newest cluster version",
    description: "Every server must speak it. Afterwards no server can go back to an earlier release.",
    fields: { dryRun },
  }, (_, by) => ({ op: "raise-version", by })),
];
