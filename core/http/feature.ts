import type { Call, Route } from "./route.ts";

/** The routes that a feature (a directory in `core/features`) adds to the HTTP API. */
export interface HttpFeature {
  routes?(): Promise<readonly Route[]>;
  /** The handlers of `GET /console/NAME`, for the feature's console panels. */
  queries?: Readonly<Record<string, ConsoleQuery>>;
}

/** Handles a query from a console panel. The caller's right to read is already checked. Throws a `Refused`. */
export type ConsoleQuery = (
  call: Pick<Call<never, never, never>, "agent" | "caller" | "historyQueryLimit">,
  query: Readonly<Record<string, string | undefined>>,
) => Promise<unknown>;
