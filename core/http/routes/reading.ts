/**
 * The read-only routes of the HTTP API: status, problems, events, metrics, and the API's own description.
 *
 * @module
 */
import * as z from "zod/mini";
import type { AgentView } from "../../agent/agent.ts";
import { plainValue } from "../../base/plain_text.ts";
import { problemsOf, type Verdict, verdictOf } from "../../problems/problems.ts";
import { type DescribedProblem, describeProblem } from "../../messages/problems/describe.ts";
import type { Brief } from "../../status/brief.ts";
import type { StatusReport } from "../../status/report.ts";
import { metrics, METRICS_TYPE } from "../metrics.ts";
import { eventStream, json, reply, route } from "../route.ts";
import { text } from "../fields.ts";
import { shape, type StatusBody } from "../shapes.ts";
import type { StatusSource } from "../source.ts";

const STATUS = shape<StatusBody>("Status");

const plainText = (description: string) => ({ description, type: "text/plain; charset=utf-8", schema: z.string() });

function withVerdict<Status extends AgentView>(status: Status): Status & { verdict: Verdict } {
  return { verdict: verdictOf(problemsOf(status)), ...status };
}

/** Returns the report of `baton status`. Its modules are loaded on the first request. */
async function currentReport(agent: StatusSource, version: string): Promise<StatusReport> {
  const { reportOf } = await import("../../status/report.ts");
  return reportOf({ version, ...agent.view() }, Date.now());
}

const statusText = route({
  id: "getStatusText",
  method: "GET",
  path: "/",
  right: "view",
  summary: "the output of baton status, as plain text",
  description: "Browsers are redirected to the web console. `/api` lists all routes.",
  answers: { 200: plainText("The status text. The response is 200 even if the cluster is unhealthy.") },
  async handle({ agent, version }) {
    const [{ renderReport }, { PLAIN }] = [await import("../../status/text.ts"), await import("../../base/style.ts")];
    return reply(200, `${renderReport(plainValue(await currentReport(agent, version)), PLAIN).join("\n")}\n`);
  },
});

const summary = route({
  id: "getSummary",
  method: "GET",
  path: "/api/v1/summary",
  right: "view",
  summary: "a summary of the cluster's health, groups and problems",
  description: "Returns a short overview of the cluster's health, groups and problems. For the cause of each " +
    "problem and the steps to fix it, use `/api/v1/problems`.",
  answers: { 200: json("The summary.", shape<Brief>("Summary")) },
  async handle({ agent, version }) {
    const { briefOf } = await import("../../status/brief.ts");
    return reply(200, briefOf(await currentReport(agent, version)));
  },
});

const status = route({
  id: "getStatus",
  method: "GET",
  path: "/api/v1/status",
  right: "view",
  summary: "the full cluster status, as this server sees it",
  description: "Everything that `baton status` shows. Ignore unknown fields: later versions may add fields.",
  answers: { 200: json("The cluster status.", STATUS) },
  handle: ({ agent, version }) => reply(200, withVerdict({ version, ...agent.view() })),
});

const statuses = route({
  id: "getStatuses",
  method: "GET",
  path: "/api/v1/statuses",
  // This route puts load on the other servers.
  right: "operate",
  summary: "the cluster status as each server sees it",
  description: "During a network partition, the servers' views differ. `baton report` includes all of them.",
  answers: {
    200: json(
      "The status from each server.",
      z.object({
        server: text("the responding server"),
        statuses: z.record(z.string(), STATUS).check(
          z.describe("the cluster status as each server sees it, keyed by that server's name"),
        ),
        missing: z.array(
          z.object({ server: text("a server that did not respond"), why: text("why its status is missing") }),
        ),
      }),
    ),
  },
  async handle({ agent }) {
    const read = await agent.operations.statuses.read();
    // The status of an earlier release may lack fields that the verdict depends on.
    const withVerdicts = Object.entries(read.statuses).map((
      [server, one],
    ) => [server, one.version === read.statuses[read.server]?.version ? withVerdict(one) : one]);
    return reply(200, { ...read, statuses: Object.fromEntries(withVerdicts) });
  },
});

/**
 * All current problems.
 *
 * @api Problems
 */
interface ProblemsBody extends Pick<StatusReport, "server" | "verdict"> {
  /** The problems, the most urgent first. */
  problems: DescribedProblem[];
}

const problems = route({
  id: "getProblems",
  method: "GET",
  path: "/api/v1/problems",
  right: "view",
  summary: "all current problems, with their causes and next steps",
  description: "Returns the cluster's current problems, the most urgent first.",
  answers: {
    200: json(
      "The list of problems.",
      shape<ProblemsBody>("Problems"),
    ),
  },
  handle({ agent }) {
    const view = agent.view();
    const problems = problemsOf(view);
    return reply(200, { server: view.server, verdict: verdictOf(problems), problems: problems.map(describeProblem) });
  },
});

const prometheus = route({
  id: "getMetrics",
  method: "GET",
  path: "/metrics",
  right: "view",
  summary: "metrics in the Prometheus text format",
  answers: { 200: { description: "The metrics.", type: METRICS_TYPE, schema: z.string() } },
  handle: ({ agent, version }) => reply(200, metrics(agent.view(), version)),
});

const state = route({
  id: "getState",
  method: "GET",
  path: "/api/v1/state",
  // The state includes the latest messages and their senders, which would help an attacker to deceive this server.
  right: "operate",
  summary: "the internal state of this server's agent",
  description: "Intended for bug reports. The format changes between versions of Baton.",
  answers: { 200: json("The agent's internal state.", z.record(z.string(), z.unknown())) },
  handle: ({ agent }) => reply(200, agent.engineState() as Record<string, unknown>),
});

const events = route({
  id: "watchEvents",
  method: "GET",
  path: "/api/v1/events",
  right: "view",
  summary: "a stream of new journal entries, as server-sent events",
  description: "Each event is a journal entry in JSON. A client that reconnects with the ID of its last event " +
    "receives the entries that it missed. A `gap` event means that some entries are no longer available.",
  resumable: true,
  answers: {
    200: eventStream(
      "The event stream. It closes when this server's API tokens change; the client must then reconnect.",
    ),
  },
  handle: ({ events, latestEvent }) => reply(200, events.open(latestEvent)),
});

export const READ_ROUTES = [statusText, summary, status, statuses, problems, events, prometheus, state];

const overview = route({
  id: "listRoutes",
  method: "GET",
  path: "/api",
  right: "view",
  summary: "a list of all API routes",
  answers: { 200: plainText("A line for each route.") },
  handle: ({ routes }) =>
    reply(200, routes.map(({ method, path, summary }) => `${method.padEnd(4)} ${path}: ${summary}\n`).join("")),
});

const document = route({
  id: "getOpenApi",
  method: "GET",
  path: "/api/v1/openapi.json",
  right: "view",
  summary: "this API as an OpenAPI 3.1 document",
  answers: { 200: json("The OpenAPI document.", z.record(z.string(), z.unknown())) },
  // Rarely requested, so the generator is loaded on demand to save memory.
  handle: async ({ routes }) => reply(200, (await import("../openapi.ts")).openApi(routes)),
});

export const OVERVIEW = [overview, document];
