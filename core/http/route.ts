/**
 * The declaration of a route of the HTTP API: one for each method of a path. The handler's type, the validation of
 * requests, the required right and the OpenAPI document (`openapi.ts`) are all derived from it.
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

/** The schemas of a request's named values. Each schema has a description. */
export type Fields = Readonly<Record<string, z.ZodMiniType>>;

/** The validated values of fields. */
export type ValuesOf<Some extends Fields> = { [Name in keyof Some]: z.output<Some[Name]> };

/** A possible response. */
export interface ResponseSpec<Body = unknown> {
  description: string;
  /** The content type. A JSON body is serialized for the handler; other bodies are sent as they are. */
  type: string;
  /** Only the OpenAPI document uses it. */
  schema: z.ZodMiniType<Body>;
}

/** The possible responses, by HTTP status. Refusals need no declaration. */
// deno-lint-ignore no-explicit-any -- each answer has a body of its own type.
export type ResponseSpecs = Readonly<Record<number, ResponseSpec<any>>>;

/** One of the declared responses. */
export type Reply<Some extends ResponseSpecs> = {
  [Status in keyof Some & number]: {
    status: Status;
    body: Some[Status] extends ResponseSpec<infer Body> ? Body : never;
  };
}[keyof Some & number];

/** A validated request, with the dependencies of its handler. */
export interface Call<Path extends Fields, Query extends Fields, Body extends Fields> {
  agent: StatusSource;
  events: EventFeed;
  /** Limits how often read-only callers can make all servers read their histories. */
  historyQueryLimit: TokenBucket;
  /** The version of Baton. */
  version: string;
  caller: Caller;
  /** The name of the author of an operation, for the journal. */
  by: string;
  /** All routes of the API. */
  routes: readonly Route[];
  path: ValuesOf<Path>;
  query: ValuesOf<Query>;
  /** The `Last-Event-ID` header. */
  latestEvent: string | undefined;
  body: ValuesOf<Body>;
}

/** The declaration of a route. */
export interface Declaration<
  Path extends Fields = Fields,
  Query extends Fields = Fields,
  Body extends Fields = Fields,
  Some extends ResponseSpecs = ResponseSpecs,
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
  /** The query parameters. */
  query?: Query;
  /** The fields of the JSON object in the body of an operation. `reason` and `by` are added to them. */
  body?: Body;
  /** True when the client may send the id of its latest event. */
  resumable?: boolean;
  answers: Some;
  /** Handles a request. Throws a `Refused` to refuse it. */
  handle(call: Call<Path, Query, Body>): Reply<Some> | Promise<Reply<Some>>;
}

/** A route with its type parameters erased. */
export type Route = Omit<Declaration, "handle"> & {
  handle(call: unknown): Reply<ResponseSpecs> | Promise<Reply<ResponseSpecs>>;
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
  Some extends ResponseSpecs,
  Path extends Fields = Record<never, never>,
  Query extends Fields = Record<never, never>,
  Body extends Fields = Record<never, never>,
>(declaration: Declaration<Path, Query, Body, Some>): Route {
  return declaration as unknown as Route;
}

/** Declares a JSON response. */
export function json<Body>(description: string, schema: ResponseSpec<Body>["schema"]): ResponseSpec<Body> {
  return { description, type: "application/json", schema };
}

/** Declares a response that is a stream of server-sent events. */
export function eventStream(description: string): ResponseSpec<ReadableStream<Uint8Array>> {
  // The OpenAPI document describes it as text.
  const schema = z.string() as unknown as z.ZodMiniType<ReadableStream<Uint8Array>>;
  return { description, type: EVENTS_TYPE, schema };
}

/** Builds a handler's response. */
export function reply<Status extends number, Body>(status: Status, body: Body): { status: Status; body: Body } {
  return { status, body };
}
