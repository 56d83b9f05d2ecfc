import * as z from "zod/mini";
import { defined } from "../../base/defined.ts";
import { json, reply, route } from "../../http/route.ts";
import { facts, ms, text } from "../../http/schemas/reason.ts";

/** The number of records of each server if the request does not say it. */
const LIMIT = 1_000;

const number = (description: string) =>
  z.optional(z.string().check(z.regex(/^\d{1,15}$/), z.describe(`a whole number: ${description}`)));

const RECORD = z.object({
  server: text("the server that wrote the record"),
  incarnation: text("identifies the run of the agent that wrote the record"),
  number: z.number().check(z.describe("the record's sequence number within that run of the agent")),
  atMs: ms("the time on that agent's monotonic clock"),
  wallMs: ms("the server's wall-clock time, since 1970"),
  cause: z.optional(z.number().check(z.describe("the number of the record that caused this one"))),
  event: facts("what happened; `type` determines the other fields"),
}).check(z.meta({ id: "HistoryRecord", description: "An observation, decision or action of one server." }));

export const history = route({
  id: "getHistory",
  method: "GET",
  path: "/api/v1/history",
  // It makes other servers work.
  right: "operate",
  summary: "the history records of all servers",
  description: "The raw records on which `baton why` and `baton journal` are based.",
  query: {
    from: number("the earliest time, in milliseconds since 1970"),
    to: number("the latest time, in milliseconds since 1970"),
    limit: number(`the maximum number of records per server; default ${LIMIT}`),
    servers: z.optional(text("comma-separated server names; default: all")),
  },
  answers: {
    200: json(
      "The history records.",
      z.object({
        server: text("the responding server"),
        nowMs: ms("the responding server's wall-clock time, since 1970"),
        records: z.array(RECORD),
        missing: z.array(
          z.object({ server: text("a server whose records are missing"), why: text("why the records are missing") }),
        ),
      }),
    ),
  },
  async handle({ agent, query: { from, to, limit = LIMIT, servers } }) {
    const time = (text: string | undefined) => text === undefined ? undefined : Number(text);
    const asked = defined({ fromMs: time(from), toMs: time(to), servers: servers?.split(",") });
    return reply(200, await agent.history.read({ limit: Number(limit), ...asked }));
  },
});
