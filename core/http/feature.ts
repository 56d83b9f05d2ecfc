import type { Call, Route } from "./route.ts";

/** The additions of a feature to the HTTP API. */
export interface HttpFeature {
  routes?(): Promise<readonly Route[]>;
  /** The handlers of `GET /console/NAME`, for the feature's console panels. */
  queries?: Readonly<Record<string, ConsoleQuery>>;
}

/** Responds to a console panel whose user may read. Throws a `Refused`. */
export type ConsoleQuery = (
  call: Pick<Call<never, never, never>, "agent" | "caller" | "looks">,
  query: Readonly<Record<string, string | undefined>>,
) => Promise<unknown>;
