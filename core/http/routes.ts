import type { HttpFeature } from "./feature.ts";
import type { Route } from "./route.ts";
import { HEALTH } from "./routes/health.ts";
import { OPERATION_ROUTES } from "./routes/operations.ts";
import { OVERVIEW, READING } from "./routes/reading.ts";

/** Returns all routes, in the order of the OpenAPI document. */
export async function allRoutes(features: readonly HttpFeature[]): Promise<Route[]> {
  const brought = await Promise.all(features.map((feature) => feature.routes?.() ?? []));
  return [...HEALTH, ...READING, ...OPERATION_ROUTES, ...brought.flat(), ...OVERVIEW];
}
