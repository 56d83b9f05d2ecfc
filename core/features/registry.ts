import type { ExtensionFactory } from "../agent/extension.ts";
import type { Feature } from "./feature.ts";
import * as registered from "./mod.ts";

/** All features, for the front ends that list their commands and routes. */
export const FEATURES: readonly Feature[] = Object.values(registered);

/** The agent extensions of all features. */
export const EXTENSIONS: readonly ExtensionFactory[] = FEATURES.flatMap(({ agent }) => agent ?? []);
