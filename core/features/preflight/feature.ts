import type { Options } from "../../cli/options.ts";
import type { Feature } from "../feature.ts";

const check = async (options: Options): Promise<number> => (await import("./command.ts")).checkServers(options);

/** Checks in advance whether each server could run its groups. */
export default {
  flags: { "check --here": check, "check --all": check },
  agent: async (host) => (await import("./extension.ts")).extend(host),
  routes: async () => (await import("./routes.ts")).ROUTES,
} satisfies Feature;
