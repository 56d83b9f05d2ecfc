/**
 * The HTTP routes behind the web page of `baton setup`, and the types of their responses.
 *
 * @module
 */
import { Hono } from "hono";
import { hashOf } from "../../http/tokens.ts";
import { fileResponse } from "../../http/console/files.ts";

/** The initial data for the page. */
export interface SetupStart {
  /** The JSON Schema of `cluster.yaml`. */
  schema: unknown;
  path: string;
  /** True if the file does not exist yet. */
  isNew: boolean;
  values: unknown;
}

/** A message about a configuration key. `keyPath` is the key's dotted path; empty for the file as a whole. */
export interface Note {
  keyPath: string;
  status: "ok" | "warning" | "error" | "unknown";
  message: string;
}

/** The configuration that results from the form's values, and the result of validating it. */
export interface Review {
  text: string;
  valid: boolean;
  notes: Note[];
  /** The lines of `baton diff`; none for a new file. */
  changes: string[];
}

/** The values that the command supplies to the routes. */
export interface SetupParts {
  draft: {
    review(values: unknown): Promise<Review>;
    preflight(values: unknown): Promise<Note[]>;
    finish(values: unknown, mayRestart: boolean): Promise<string>;
  };
  start: SetupStart;
  /** Every request must present this secret, except those for static files. */
  secret: string;
  finished(message: string): void;
  errorMessageOf(thrown: unknown): string;
}

/** The body of a request from the page, before validation. */
interface Form {
  values?: unknown;
  mayRestart?: unknown;
}

/** Returns the routes. */
export function setupRoutes({ draft, start, secret, finished, errorMessageOf }: SetupParts): Hono {
  const app = new Hono();
  app.get("/setup", ({ req }) => fileResponse("index.html", req.raw.headers)!);
  app.get(
    "/console/:name",
    (context) => fileResponse(context.req.param("name"), context.req.raw.headers) ?? context.notFound(),
  );
  app.post("/setup/*", async (context, next) => {
    if (hashOf(context.req.header("Baton-Proof") ?? "") === hashOf(secret)) return await next();
    return context.json({ error: "Open the complete URL that baton setup printed, including the part after #." }, 401);
  });
  app.post("/setup/start", (context) => context.json(start as object));
  app.post("/setup/review", async (context) => {
    const { values } = await context.req.json<Form>();
    return context.json(await draft.review(values));
  });
  app.post("/setup/preflight", async (context) => {
    const { values } = await context.req.json<Form>();
    return context.json(await draft.preflight(values));
  });
  app.post("/setup/finish", async (context) => {
    const { values, mayRestart } = await context.req.json<Form>();
    const message = await draft.finish(values, mayRestart === true);
    finished(message);
    return context.json(message);
  });
  app.onError((thrown, context) => context.json({ error: errorMessageOf(thrown) }, 409));
  return app;
}
