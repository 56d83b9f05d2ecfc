import type { Feature } from "../feature.ts";

/** Writes a support bundle. */
export default {
  commands: [
    {
      name: "report",
      task: "see",
      before: "debug",
      summary: "create a support bundle",
      load: async () => (await import("./command.ts")).report,
    },
  ],
} satisfies Feature;
