import type { HttpFeature } from "./feature.ts";
import type { Route } from "./route.ts";
import { HEALTH } from "./routes/health.ts";
import { OPERATION_ROUTES } from "./routes/operations.ts";
import { OVERVIEW, READ_ROUTES } from "./routes/reading.ts";

/** Returns all routes, in the order of the OpenAPI document. */
export async function allRoutes(features: readonly HttpFeature[]): Promise<Route[]> {
  const featureRoutes = await Promise.all(features.map((feature) => feature.routes?.() ?? []));
  return [...HEALTH, ...READ_ROUTES, ...OPERATION_ROUTES, ...featureRoutes.flat(), ...OVERVIEW];
}
