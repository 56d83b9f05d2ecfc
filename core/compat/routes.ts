/**
 * Maps each operation in the HTTP API of the preview (the release before 0.1.0) to the equivalent current request.
 *
 * @module
 */

/** The outcome of applying a configuration, as the current route returns it. */
interface Applied {
  generation: number;
  digest: string;
  reach: "nothing" | "live" | "groups" | "agent";
  order: string[];
  late: { server: string; why: string }[];
  warnings: string[];
}

/** A request of the preview. */
export interface PreviewRequest {
  /** The group, monitor or server in the path. */
  name: string | undefined;
  query: Readonly<Record<string, string | undefined>>;
  /** The server that received the request. */
  server: string;
  /** Reads the body. */
  text(): Promise<string>;
}

/** An operation of the preview. */
export interface PreviewOperation {
  /** The last part of `/api/v1/operations/NAME`. */
  operation: string;
  /** Returns the fields of its body, besides `by`. */
  fields(request: PreviewRequest): object | Promise<object>;
  /** Translates a successful response. Absent if the current response has only gained fields. */
  answer?(current: never): object;
}

/** The response of `POST /file`. */
export interface PreviewApplied {
  accepted: true;
  outcome: Omit<Applied, "reach"> & { reach: "nothing" | "monitors" | "groups" | "agent" };
}

const ofGroup = ({ name }: PreviewRequest) => ({ group: name });
/** The preview acted only on the server that received the request, even if the monitor ran on others. */
const ofMonitor = ({ name, server }: PreviewRequest) => ({ monitor: name, on: server });

/** The operations by their path. All are `POST`. */
export const OPERATIONS: Readonly<Record<string, PreviewOperation>> = {
  "/groups/:name/start": { operation: "start", fields: ofGroup },
  "/groups/:name/stop": { operation: "stop", fields: ofGroup },
  "/groups/:name/move": { operation: "move", fields: ({ name, query }) => ({ group: name, to: query["to"] }) },
  "/monitors/:name/fail": { operation: "fail", fields: ofMonitor },
  "/monitors/:name/clear": { operation: "clear", fields: ofMonitor },
  "/servers/:name/confirm-stopped": { operation: "confirm-stopped", fields: ({ name }) => ({ server: name }) },
  "/preflight": { operation: "preflight", fields: ({ query }) => ({ all: query["all"] === "true" }) },
  "/file": {
    operation: "apply",
    fields: async ({ text, query }) => ({
      file: await text(),
      without: (query["without"] ?? "").split(",").filter((name) => name !== ""),
      mayMove: query["restart"] === "allow",
    }),
    answer: ({ outcome }: { outcome: Applied }): PreviewApplied => ({
      accepted: true,
      outcome: { ...outcome, reach: outcome.reach === "live" ? "monitors" : outcome.reach },
    }),
  },
};
