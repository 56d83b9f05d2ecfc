import type { Feature } from "../feature.ts";

/** Makes the agent a service of its machine. */
export default {
  commands: [
    {
      name: "install",
      task: "set up",
      before: "check",
      summary: "make the agent a service of this machine",
      load: async () => (await import("./command.ts")).install,
    },
    {
      name: "restart",
      task: "set up",
      before: "check",
      summary: "restart that service while its groups run on",
      load: async () => (await import("./restart.ts")).restart,
    },
    {
      name: "uninstall",
      task: "set up",
      before: "check",
      summary: "stop and remove that service",
      load: async () => (await import("./command.ts")).uninstall,
    },
  ],
} satisfies Feature;
