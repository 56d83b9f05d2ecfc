import type { Feature } from "../feature.ts";

/** Writes one file for somebody who helps. */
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
