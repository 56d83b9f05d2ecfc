import type { Extend } from "../agent/extension.ts";
import type { Feature } from "./feature.ts";
import * as registered from "./mod.ts";

/** All features, for the frames that list what they bring. */
export const FEATURES: readonly Feature[] = Object.values(registered);

/** Their parts of an agent. */
export const EXTENSIONS: readonly Extend[] = FEATURES.flatMap(({ agent }) => agent ?? []);
