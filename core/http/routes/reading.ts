import * as z from "zod/mini";
import type { AgentView } from "../../agent/agent.ts";
import { plainValue } from "../../base/plain_text.ts";
import { problemsOf, type Verdict, verdictOf } from "../../problems/problems.ts";
import { tellProblem } from "../../sentences/problems/tell.ts";
import type { StatusReport } from "../../status/report.ts";
import { metrics, METRICS_TYPE } from "../metrics.ts";
import { eventStream, json, reply, route } from "../route.ts";
import { PROBLEM, text, VERDICT } from "../schemas/reason.ts";
import type { StatusSource } from "../source.ts";

const statusSchema = async () => (await import("../schemas/status.ts")).STATUS;

const plainText = (description: string) => ({ description, type: "text/plain; charset=utf-8", schema: z.string() });

function withVerdict<Status extends AgentView>(status: Status): Status & { verdict: Verdict } {
  return { verdict: verdictOf(problemsOf(status)), ...status };
}

/** Returns the report of `baton status`. Its modules load with the first request. */
async function currentReport(agent: StatusSource, version: string): Promise<StatusReport> {
  const { reportOf } = await import("../../status/report.ts");
  return reportOf({ version, ...agent.view() }, Date.now());
}

const statusText = route({
  id: "getStatusText",
  method: "GET",
  path: "/",
  right: "view",
  summary: "the text of baton status",
  description: "A browser is sent to the console instead. `/api` lists all routes.",
  answers: { 200: plainText("The status, whatever its verdict.") },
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
  summary: "the verdict, the groups and the problems, in short",
  description: "`/api/v1/problems` has the causes of the problems, and what to do.",
  answers: { 200: json("The summary.", async () => (await import("../schemas/status.ts")).SUMMARY) },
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
  summary: "the cluster as this server sees it",
  description: "Everything that `baton status` shows. Ignore fields that you do not know: later versions add some.",
  answers: { 200: json("The cluster.", statusSchema) },
  handle: ({ agent, version }) => reply(200, withVerdict({ version, ...agent.view() })),
});

const statuses = route({
  id: "getStatuses",
  method: "GET",
  path: "/api/v1/statuses",
  // It makes other servers work.
  right: "operate",
  summary: "the cluster as each server sees it",
  description: "In a partition the views differ. `baton report` has them all.",
  answers: {
    200: json(
      "The views.",
      async () =>
        z.object({
          server: text("the server that answers"),
          statuses: z.record(z.string(), await statusSchema()).check(z.describe("by the server that sees it")),
          missing: z.array(z.object({ server: text("a server that did not answer"), why: text("the reason") })),
        }),
    ),
  },
  async handle({ agent }) {
    const read = await agent.operations.statuses.read();
    // The status of an earlier release may lack facts that a verdict needs.
    const judged = Object.entries(read.statuses).map((
      [server, one],
    ) => [server, one.version === read.statuses[read.server]?.version ? withVerdict(one) : one]);
    return reply(200, { ...read, statuses: Object.fromEntries(judged) });
  },
});

const problems = route({
  id: "getProblems",
  method: "GET",
  path: "/api/v1/problems",
  right: "view",
  summary: "everything that is wrong, and what to do",
  description: "The most urgent problem comes first. Commands, health checks and metrics read the same list.",
  answers: {
    200: json(
      "The list.",
      z.object({
        server: text("the server that answers"),
        verdict: VERDICT,
        problems: z.array(PROBLEM),
      }),
    ),
  },
  handle({ agent }) {
    const view = agent.view();
    const problems = problemsOf(view);
    return reply(200, { server: view.server, verdict: verdictOf(problems), problems: problems.map(tellProblem) });
  },
});

const prometheus = route({
  id: "getMetrics",
  method: "GET",
  path: "/metrics",
  right: "view",
  summary: "the numbers of the status for Prometheus",
  answers: { 200: { description: "The page.", type: METRICS_TYPE, schema: z.string() } },
  handle: ({ agent, version }) => reply(200, metrics(agent.view(), version)),
});

const state = route({
  id: "getState",
  method: "GET",
  path: "/api/v1/state",
  // The state shows how this server could be deceived: the latest messages, with their senders.
  right: "operate",
  summary: "everything that the engine of this server remembers",
  description: "For bug reports. Its parts change between versions of Baton.",
  answers: { 200: json("The state.", z.record(z.string(), z.unknown())) },
  handle: ({ agent }) => reply(200, agent.engineState() as Record<string, unknown>),
});

const events = route({
  id: "watchEvents",
  method: "GET",
  path: "/api/v1/events",
  right: "view",
  summary: "new lines of the journal, as server-sent events",
  description:
    "Each event is a line of the journal in JSON. A client that comes back with the id of its latest event " +
    "gets what it has missed. The event `gap` says that some lines are missing.",
  resumable: true,
  answers: { 200: eventStream("The events, until the tokens of this server change; then the client comes back.") },
  handle: ({ events, latestEvent }) => reply(200, events.open(latestEvent)),
});

export const READING = [statusText, summary, status, statuses, problems, events, prometheus, state];

const overview = route({
  id: "listRoutes",
  method: "GET",
  path: "/api",
  right: "view",
  summary: "this list",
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
  answers: { 200: json("The document.", z.record(z.string(), z.unknown())) },
  // Few ask for it, and no agent has to have its parts in memory before that.
  handle: async ({ routes }) => reply(200, await (await import("../openapi.ts")).openApi(routes)),
});

export const OVERVIEW = [overview, document];
