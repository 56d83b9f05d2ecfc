/**
 * The health check routes for load balancers and service managers. They need no token on any listener, and return only
 * a status code and one word.
 *
 * @module
 */
import * as z from "zod/mini";
import { hasRight } from "../access.ts";
import { Refused } from "../refusal.ts";
import type { View } from "../../cluster/view.ts";
import type { Problem, ProblemKind } from "../../problems/problem.ts";
import { problemsOf } from "../../problems/problems.ts";
import { takesClients } from "../../problems/troubles.ts";
import { json, reply, type Route, route } from "../route.ts";
import { text } from "../fields.ts";

/** The problems that make the responding server useless to its cluster, whatever the other servers do. */
const UNHEALTHY: readonly ProblemKind[] = ["no-majority", "state-folder", "leaving"];
/** A server whose write has waited this long counts as unable to write its state. */
const MAX_WRITE_WAIT_MS = 5_000;

function isHungDisk({ kind }: Problem, { disk }: View): boolean {
  return kind === "disk-slow" && (disk.waitingMs ?? 0) >= MAX_WRITE_WAIT_MS;
}

/**
 * Declares a health check. It responds 503 with the kind of the first problem for which `counts` is true, or else 200
 * with the word in `okWord`.
 */
function healthRoute(
  { okWord, counts, ...declared }: {
    id: string;
    path: string;
    summary: string;
    description: string;
    okWord: string;
    counts: (problem: Problem, view: View) => boolean;
  },
): Route {
  const answer = (description: string) => ({ description, type: "text/plain; charset=utf-8", schema: z.string() });
  return route({
    ...declared,
    method: "GET",
    right: "none",
    answers: {
      200: answer(`\`${okWord}\``),
      503: answer("The check failed. The body is a keyword that identifies the problem."),
    },
    handle({ agent }) {
      const status = agent.view();
      const found = problemsOf(status).find((problem) => counts(problem, status.view));
      return found ? reply(503, `${found.kind}\n`) : reply(200, `${okWord}\n`);
    },
  });
}

const HEALTHY = {
  description: "Returns 503 if the agent is shutting down, has no quorum, or cannot write its state.",
  okWord: "healthy",
  counts: (problem: Problem, view: View) => UNHEALTHY.includes(problem.kind) || isHungDisk(problem, view),
};

const healthz = healthRoute({
  id: "getHealth",
  path: "/healthz",
  summary: "check whether this server is a healthy member of the cluster",
  ...HEALTHY,
});
const health = healthRoute({ id: "getHealthAlias", path: "/health", summary: "an alias of /healthz", ...HEALTHY });

const readyz = healthRoute({
  id: "getReadiness",
  path: "/readyz",
  summary: "check whether the cluster is serving its clients",
  description: "Returns 503 if there is a critical problem on any server, or this server cannot write its state.",
  okWord: "ready",
  counts: (problem, view) => problem.severity === "critical" || isHungDisk(problem, view),
});

const ACTIVE_BODY = z.object({
  active: z.boolean(),
  group: z.optional(text("the name of the group")),
  server: z.optional(text("the responding server")),
  carrier: z.optional(z.nullable(text(
    "the group's active server (the server on which the group is running, starting or stopping)",
  ))),
}).check(z.meta({ id: "Active", description: "Callers without read access receive only the `active` field." }));

const active = route({
  id: "isGroupActive",
  method: "GET",
  path: "/groups/{group}/active",
  right: "none",
  summary: "check whether the group is online on this server",
  description: "Use this as a load balancer health check on each server. Only the active server returns 200, and " +
    "only while no check shows that the service is failing.",
  in: { group: text("the name of the group") },
  answers: {
    200: json("The group is online on this server.", ACTIVE_BODY),
    503: json("The group is not online on this server, or its service is failing.", ACTIVE_BODY),
  },
  handle({ agent, caller, path }) {
    const status = agent.view();
    const { view, server } = status;
    const group = view.groups.find(({ name }) => name === path.group);
    if (!group) throw new Refused(404, `there is no group ${path.group}`);
    const active = takesClients(status, group, server);
    const more = { group: group.name, server, carrier: group.carrier };
    return reply(active ? 200 : 503, { active, ...hasRight(caller, "view") ? more : {} });
  },
});

export const HEALTH = [healthz, health, readyz, active];
