/**
 * Collects the status of every server. In a partition each side sees another cluster, and somebody who helps needs both
 * views.
 *
 * @module
 */
import * as z from "zod/mini";
import { type Ask, type Handler, handler, type Question } from "./channel/question.ts";
import type { AgentView } from "./view.ts";

/** The status of an agent, as `GET /api/v1/status` has it. */
export type AgentStatus = AgentView & { version: string };

/** The views of all servers. */
export interface AllStatuses {
  /** The server that was asked. */
  server: string;
  /** By the name of the server that sees it. Another version of Baton may have other fields. */
  statuses: Record<string, AgentStatus>;
  /** Servers that did not answer, with the reason. */
  missing: { server: string; why: string }[];
}

/** Another server has this long to answer, in milliseconds. */
const ANSWER_MS = 4_000;

/** "What do you see?" */
const statusQuestion: Question<null, Record<string, unknown>> = {
  name: "status",
  asked: z.null(),
  answered: z.record(z.string(), z.unknown()),
};

/** Asks for the status of other servers, and gives them that of this one. */
export class Statuses {
  readonly handler: Handler = handler(statusQuestion, () => ({ ...this.own() }));

  /** `servers` returns the names of all servers, `own` the status of this one. */
  constructor(
    private readonly server: string,
    private readonly servers: () => readonly string[],
    private readonly own: () => AgentStatus,
    private readonly ask: Ask,
  ) {}

  /** Returns the status of every server that answers in time. */
  async read(): Promise<AllStatuses> {
    const { server: me } = this;
    const statuses = { [me]: this.own() };
    const missing: AllStatuses["missing"] = [];
    await Promise.all(
      this.servers().filter((server) => server !== me).map(async (server) => {
        try {
          const status = await this.ask(server, statusQuestion, null, AbortSignal.timeout(ANSWER_MS));
          statuses[server] = status as unknown as AgentStatus;
        } catch (thrown) {
          missing.push({ server, why: thrown instanceof Error ? thrown.message : String(thrown) });
        }
      }),
    );
    return { server: me, statuses, missing };
  }
}
