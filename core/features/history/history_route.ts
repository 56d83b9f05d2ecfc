import * as z from "zod/mini";
import { defined } from "../../base/defined.ts";
import { json, reply, route } from "../../http/route.ts";
import { facts, ms, text } from "../../http/schemas/reason.ts";

/** The number of records of each server if the request does not say it. */
const LIMIT = 1_000;

const number = (description: string) =>
  z.optional(z.string().check(z.regex(/^\d{1,15}$/), z.describe(`a whole number: ${description}`)));

const RECORD = z.object({
  server: text("the server that wrote it"),
  incarnation: text("the life of the agent that wrote it"),
  number: z.number().check(z.describe("its number in this incarnation")),
  atMs: ms("the time on the clock of this incarnation"),
  wallMs: ms("the time on the wall clock of the server, since 1970"),
  cause: z.optional(z.number().check(z.describe("the number of the record that led to it"))),
  event: facts("what happened; `type` determines the other facts"),
}).check(z.meta({ id: "HistoryRecord", description: "What one server saw, decided or did." }));

export const history = route({
  id: "getHistory",
  method: "GET",
  path: "/api/v1/history",
  // It makes other servers work.
  right: "operate",
  summary: "what happened, as all servers recorded it",
  description: "`baton why` and `baton journal` make their text from it.",
  query: {
    from: number("the earliest time, in milliseconds since 1970"),
    to: number("the latest time, in milliseconds since 1970"),
    limit: number(`the most records of each server; default ${LIMIT}`),
    servers: z.optional(text("names of servers with commas between them; default: all")),
  },
  answers: {
    200: json(
      "The records.",
      z.object({
        server: text("the server that answers"),
        nowMs: ms("its wall clock, since 1970"),
        records: z.array(RECORD),
        missing: z.array(z.object({ server: text("a server whose records are missing"), why: text("the reason") })),
      }),
    ),
  },
  async handle({ agent, query: { from, to, limit = LIMIT, servers } }) {
    const time = (text: string | undefined) => text === undefined ? undefined : Number(text);
    const asked = defined({ fromMs: time(from), toMs: time(to), servers: servers?.split(",") });
    return reply(200, await agent.history.read({ limit: Number(limit), ...asked }));
  },
});
