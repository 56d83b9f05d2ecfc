import type { Feature } from "../feature.ts";

/** The feature that sends notifications about problems and events. */
export default {
  commands: [
    {
      name: "notify",
      task: "set up",
      summary: "send a test notification to the configured receivers",
      load: async () => (await import("./command.ts")).notify,
    },
  ],
  agent: async (host) => (await import("./extension.ts")).extend(host),
} satisfies Feature;
