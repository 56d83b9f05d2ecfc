/**
 * The HTTP route that returns the raw history records of all servers.
 *
 * @module
 */
import * as z from "zod/mini";
import { defined } from "../../base/defined.ts";
import { json, reply, route } from "../../http/route.ts";
import { ms, text } from "../../http/fields.ts";
import { shape } from "../../http/shapes.ts";
import type { HistoryRecord } from "./outage/record.ts";

/** The default number of records per server. */
const LIMIT = 1_000;

const number = (description: string) =>
  z.optional(z.string().check(z.regex(/^\d{1,15}$/), z.describe(`a whole number: ${description}`)));

export const history = route({
  id: "getHistory",
  method: "GET",
  path: "/api/v1/history",
  // More than `view`, because it causes work on the other servers.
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
        nowMs: ms("the responding server's current time, as a Unix timestamp"),
        records: z.array(shape<HistoryRecord>("HistoryRecord")),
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
