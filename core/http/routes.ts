import type { Route } from "./route.ts";
import { apply } from "../features/apply/routes.ts";
import { drill, drillEnded } from "../features/drill/routes.ts";
import { HEALTH } from "./routes/health.ts";
import { history } from "../features/history/history_route.ts";
import { recoverMirror } from "../features/mirror/routes.ts";
import { OPERATIONS } from "./routes/operations.ts";
import { OVERVIEW } from "./routes/overview.ts";
import { preflight } from "../features/preflight/routes.ts";
import { READING } from "./routes/reading.ts";
import { why } from "../features/history/why_route.ts";

/** All routes, in the order of the OpenAPI document. */
export const ROUTES: readonly Route[] = [
  ...HEALTH,
  ...READING,
  why,
  history,
  ...OPERATIONS,
  drill,
  drillEnded,
  recoverMirror,
  apply,
  preflight,
  ...OVERVIEW,
];
