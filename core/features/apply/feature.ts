import type { Feature } from "../feature.ts";

/** The feature that applies a new `cluster.yaml` to all servers while their groups run. */
export default {
  commands: [
    {
      name: "apply",
      task: "set up",
      before: "key",
      summary: "apply a new configuration file to all servers",
      load: async () => (await import("./command.ts")).apply,
    },
    {
      name: "reload",
      task: "set up",
      before: "key",
      summary: "apply the edited cluster.yaml to all servers",
      load: async () => (await import("./reload.ts")).reload,
    },
    {
      name: "rollback",
      task: "set up",
      before: "key",
      summary: "list earlier configurations, or go back to one",
      load: async () => (await import("./rollback.ts")).rollback,
    },
    {
      name: "diff",
      task: "set up",
      before: "key",
      summary: "compare two configurations and show what would restart",
      load: async () => (await import("./command.ts")).diff,
    },
  ],
  agent: async (host) => (await import("./extension.ts")).extend(host),
  launcher: async () => (await import("./launch.ts")).launcher(),
  routes: async () => (await import("./routes.ts")).ROUTES,
} satisfies Feature;
