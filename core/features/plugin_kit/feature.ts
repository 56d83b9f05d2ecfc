import type { Feature } from "../feature.ts";

/** Helps users to write and test their own plugins (drop-ins). */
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
