import type { Feature } from "../feature.ts";

/** Helps to write and test drop-ins. */
export default {
  commands: [
    {
      name: "plugin",
      task: "extend",
      before: "schema",
      summary: "create, test and list plugins, such as custom monitors",
      load: async () => (await import("./command.ts")).plugin,
    },
  ],
} satisfies Feature;
