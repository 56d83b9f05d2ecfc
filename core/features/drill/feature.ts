import type { Feature } from "../feature.ts";

/** The feature `baton drill`, which rehearses failovers and measures their outage. */
export default {
  commands: [
    {
      name: "drill",
      task: "operate",
      before: "confirm-stopped",
      summary: "rehearse a failover and measure the outage",
      load: async () => (await import("./command.ts")).drill,
    },
  ],
  agent: async (host) => (await import("./extension.ts")).extend(host),
  routes: async () => (await import("./routes.ts")).ROUTES,
} satisfies Feature;
