/**
 * The declaration of a route: one for each method of a path. The type of the handler, the check of what comes in, the
 * needed right and the OpenAPI document (`openapi.ts`) all follow from it.
 *
 * @module
 */
import * as z from "zod/mini";
import type { TokenBucket } from "../base/token_bucket.ts";
import { EVENTS_TYPE } from "../base/http_connection.ts";
import { MAX_REASON } from "./audit.ts";
import type { Caller, Right } from "./access.ts";
import type { EventFeed } from "./event_feed.ts";
import type { StatusSource } from "./source.ts";

/** Named values that come with a request. Each schema has a description. */
export type Fields = Readonly<Record<string, z.ZodMiniType>>;

/** The values of fields, after their check. */
export type ValuesOf<Some extends Fields> = { [Name in keyof Some]: z.output<Some[Name]> };

/** A possible answer. */
export interface Answer<Body = unknown> {
  description: string;
  /** The content type. JSON is written by the endpoint; other types are text. */
  type: string;
  /** Only the OpenAPI document uses it. */
  schema: z.ZodMiniType<Body>;
}

/** The possible answers by their status. Refusals need no declaration. */
// deno-lint-ignore no-explicit-any -- each answer has a body of its own type.
export type Answers = Readonly<Record<number, Answer<any>>>;

/** One of the declared answers. */
export type Reply<Some extends Answers> = {
  [Status in keyof Some & number]: { status: Status; body: Some[Status] extends Answer<infer Body> ? Body : never };
}[keyof Some & number];

/** A request after its checks. */
export interface Call<Path extends Fields, Query extends Fields, Body extends Fields> {
  agent: StatusSource;
  events: EventFeed;
  /** How often callers that only may read can let all servers read their histories. */
  looks: TokenBucket;
  /** The version of Baton. */
  version: string;
  caller: Caller;
  /** The name of the author of an operation, for the journal. */
  by: string;
  /** All routes of the endpoint. */
  routes: readonly Route[];
  path: ValuesOf<Path>;
  query: ValuesOf<Query>;
  /** The id of the latest event that the client has. */
  latestEvent: string | undefined;
  body: ValuesOf<Body>;
}

/** The declaration of a route. */
export interface Declaration<
  Path extends Fields = Fields,
  Query extends Fields = Fields,
  Body extends Fields = Fields,
  Some extends Answers = Answers,
> {
  /** The name of the operation in the OpenAPI document. */
  id: string;
  method: "GET" | "POST";
  /** As in OpenAPI: `/groups/{group}/active`. */
  path: string;
  right: Right;
  /** One line without a full stop. */
  summary: string;
  /** Whole sentences. */
  description?: string;
  /** The parameters in the path. */
  in?: Path;
  /** The parameters after the question mark. */
  query?: Query;
  /** The fields of the JSON object in the body of an operation. `reason` and `by` are added to them. */
  body?: Body;
  /** True when the client may send the id of its latest event. */
  resumable?: boolean;
  answers: Some;
  /** Answers a request. Throws a `Refused` for a refusal. */
  handle(call: Call<Path, Query, Body>): Reply<Some> | Promise<Reply<Some>>;
}

/** A route, whatever its types are. */
export type Route = Omit<Declaration, "handle"> & {
  handle(call: unknown): Reply<Answers> | Promise<Reply<Answers>>;
};

/** The field with the author, which every operation has. */
const BY = {
  by: z.optional(z.string().check(z.describe("the requester's name, recorded in the journal; default: operator"))),
};

/** The field with the reason, unless an operation has its own. */
const REASON = {
  reason: z.optional(
    z.string().check(z.maxLength(MAX_REASON), z.describe("the reason for the request, recorded in the journal")),
  ),
};

/** Returns all fields in the body of a request. */
export function bodyOf({ method, body }: Pick<Route, "method" | "body">): Fields | undefined {
  return method === "POST" ? { ...body, reason: body?.["reason"] ?? REASON.reason, ...BY } : undefined;
}

/** Declares a route. */
export function route<
  Some extends Answers,
  Path extends Fields = Record<never, never>,
  Query extends Fields = Record<never, never>,
  Body extends Fields = Record<never, never>,
>(declaration: Declaration<Path, Query, Body, Some>): Route {
  return declaration as unknown as Route;
}

/** Declares an answer in JSON. */
export function json<Body>(description: string, schema: Answer<Body>["schema"]): Answer<Body> {
  return { description, type: "application/json", schema };
}

/** Declares an answer that goes on, as server-sent events. */
export function eventStream(description: string): Answer<ReadableStream<Uint8Array>> {
  // For the document, it is text.
  const schema = z.string() as unknown as z.ZodMiniType<ReadableStream<Uint8Array>>;
  return { description, type: EVENTS_TYPE, schema };
}

/** Returns an answer of a handler. */
export function reply<Status extends number, Body>(status: Status, body: Body): { status: Status; body: Body } {
  return { status, body };
}
