import type { Feature } from "../feature.ts";

/** Tells people and their tools of problems and events. */
export default {
  commands: [
    {
      name: "notify",
      task: "set up",
      summary: "send a test to the receivers of notifications",
      load: async () => (await import("./command.ts")).notify,
    },
  ],
  agent: async (host) => (await import("./extension.ts")).extend(host),
} satisfies Feature;
