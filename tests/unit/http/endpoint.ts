/** A test fixture: the HTTP API without a socket, backed by a fake agent. */
import assert from "node:assert/strict";
import type { Why } from "../../../core/cluster/reasons/why.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { Access } from "../../../core/http/access.ts";
import { createApp } from "../../../core/http/app.ts";
import { EventFeed } from "../../../core/http/event_feed.ts";
import type { StatusSource } from "../../../core/http/source.ts";
import type { ForwardableRequest } from "../../../core/operations/operation.ts";

export const TOKEN = "f".repeat(64);

/** Returns a write-only journal that passes its lines to `record`. */
export function journalOf(record: StatusSource["journal"]["record"]): StatusSource["journal"] {
  return { record, recent: () => [], onLine: () => {} };
}

/** Returns operations that are handled by `take`, which returns the reason if it refuses a request. */
export function operationsOf(
  take: (request: ForwardableRequest, on?: string) => Why | undefined,
): StatusSource["operations"] {
  return {
    execute(request, on = "server1") {
      const refused = take(request, on);
      return Promise.resolve(refused === undefined ? { on } : { on, refused });
    },
    dryRun: () => Promise.resolve({ took: { startMs: 5, stopMs: null } }),
    statuses: { read: () => Promise.resolve({ server: "server1", statuses: {}, missing: [] }) },
  };
}

/** Returns a fake agent. Calling a method that `agent` does not provide fails the test. */
export function agentOf(agent: Partial<StatusSource>): StatusSource {
  const never = () => assert.fail("nobody may ask this");
  const journal = journalOf(() => {});
  return {
    journal,
    view: never,
    layout: () => ({ servers: [], checks: [], statusPort: 7711 }),
    operations: { execute: never, dryRun: never, statuses: { read: never } },
    drills: { begin: never, end: never },
    engineState: never,
    history: { read: never, why: never },
    whatIf: never,
    recoverMirror: never,
    apply: never,
    preflight: never,
    ...agent,
  };
}

/** Returns a handler that treats requests as coming from the local machine. */
export function endpointOf(agent: Partial<StatusSource>, token = TOKEN): (request: Request) => Promise<Response> {
  const source = agentOf(agent);
  const app = createApp(source, "1.2.3", new EventFeed(source.journal), FEATURES);
  const { local } = new Access({ token, open: true, record: (_: readonly Reason[]) => {} });
  return async (request) =>
    await (await app).fetch(request, local(request.headers.get("Authorization") ?? undefined, "127.0.0.1"));
}

/** Reads a path of such an endpoint. */
export function readFrom(agent: Partial<StatusSource>, path: string): Promise<Response> {
  return endpointOf(agent)(new Request(`http://localhost${path}`));
}
