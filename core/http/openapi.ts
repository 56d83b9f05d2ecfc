/**
 * Generates the OpenAPI document from the route declarations. Zod produces the JSON Schema of each part, which OpenAPI
 * 3.1 uses unchanged.
 *
 * @module
 */
import * as z from "zod/mini";
import type { Right } from "./access.ts";
import { REFUSAL } from "./refusal.ts";
import { text } from "./fields.ts";
import { bodyOf, type Fields, type ResponseSpec, type Route } from "./route.ts";
import SHAPES from "./shapes.json" with { type: "json" };

/** The version of the API, which is also in its paths. */
const API_VERSION = "1.0.0";

const DESCRIPTION = "Every agent in a cluster serves this API at the address that `status` sets in cluster.yaml. If " +
  "`https` is set, the agent also serves the API to other machines over TLS. Unless stated otherwise, any agent " +
  "accepts operations for the whole cluster.";

/** The error responses, which are the same for all routes. */
const REFUSALS = {
  Wrong: "The request is invalid.",
  NoToken: "The token is missing or invalid.",
  NoRight: "The token is read-only.",
  Unknown: "The name in the path does not exist in the cluster.",
  Refused: "The agent refused the operation.",
  OtherHost: "The Host header contains a name that the agent does not accept.",
  Other: "The request failed for another reason.",
} as const;

const LATEST_EVENT = { "Last-Event-ID": z.optional(text("the ID of the last event that the client received")) };

const refusal = (name: keyof typeof REFUSALS) => ({ $ref: `#/components/responses/${name}` });

const SECURITY: Readonly<Record<Right, readonly Record<string, string[]>[]>> = {
  none: [],
  // On loopback, reading needs no token.
  view: [{ token: [] }, {}],
  operate: [{ token: [] }],
};

type Json = Record<string, unknown>;

/** Returns the document. */
export function openApi(routes: readonly Route[]): Json {
  const schemas: Json = { ...SHAPES };
  const paths: Record<string, Json> = {};
  for (const route of routes) {
    const { id, method, path, right, summary, description, answers } = route;
    const parameters = [
      ...parametersOf("path", route.in, schemas),
      ...parametersOf("query", route.query, schemas),
      ...route.resumable ? parametersOf("header", LATEST_EVENT, schemas) : [],
    ];
    const body = bodyOf(route);
    const whole = body && z.strictObject(body);
    const fields = whole && schemaOf(whole, schemas);
    const refusals = {
      ...(parameters.length > 0 || fields ? { 400: refusal("Wrong") } : {}),
      ...(right === "none" ? {} : { 401: refusal("NoToken") }),
      ...(right === "operate" ? { 403: refusal("NoRight") } : {}),
      ...(route.in ? { 404: refusal("Unknown") } : {}),
      ...(method === "POST" ? { 409: refusal("Refused") } : {}),
      421: refusal("OtherHost"),
      default: refusal("Other"),
    };
    paths[path] = {
      ...paths[path],
      [method.toLowerCase()]: {
        operationId: id,
        summary,
        ...(description === undefined ? {} : { description }),
        security: SECURITY[right],
        ...(parameters.length > 0 ? { parameters } : {}),
        ...(whole
          ? {
            requestBody: {
              required: !z.safeParse(whole, {}).success,
              content: { "application/json": { schema: fields } },
            },
          }
          : {}),
        responses: { ...answersOf(answers, schemas), ...refusals },
      },
    };
  }
  const responses = Object.entries(REFUSALS).map(([name, description]) => [
    name,
    { description, content: content("application/json", REFUSAL, schemas) },
  ]);
  return {
    openapi: "3.1.0",
    info: {
      title: "Baton",
      version: API_VERSION,
      description: DESCRIPTION,
      license: { name: "Apache-2.0", identifier: "Apache-2.0" },
    },
    servers: [{ url: "http://127.0.0.1:7711", description: "the agent on this machine" }],
    paths,
    components: {
      securitySchemes: { token: { type: "http", scheme: "bearer", description: "Create a token with `baton token`." } },
      responses: Object.fromEntries(responses),
      schemas: Object.fromEntries(Object.entries(schemas).sort(([a], [b]) => a < b ? -1 : 1)),
    },
  };
}

function answersOf(answers: Readonly<Record<number, ResponseSpec>>, schemas: Json): Json {
  const described: Json = {};
  for (const [status, { description, type, schema }] of Object.entries(answers)) {
    described[status] = { description, content: content(type, schema, schemas) };
  }
  return described;
}

function content(type: string, schema: z.ZodMiniType, schemas: Json): Json {
  return { [type]: { schema: schemaOf(schema, schemas) } };
}

function parametersOf(place: "path" | "query" | "header", fields: Fields = {}, schemas: Json): Json[] {
  return Object.entries(fields).map(([name, schema]) => {
    const { description, ...type } = schemaOf(schema, schemas);
    return { name, in: place, required: !z.safeParse(schema, undefined).success, description, schema: type };
  });
}

/** Returns the JSON Schema. Schemas with an id become components of the document, and the others refer to them. */
function schemaOf(schema: z.ZodMiniType, schemas: Json): Json {
  const text = JSON.stringify(z.toJSONSchema(schema, { io: "input" }));
  const { $schema: _, $defs, ...own } = JSON.parse(text.replaceAll('"#/$defs/', '"#/components/schemas/'));
  Object.assign(schemas, $defs);
  return own;
}
