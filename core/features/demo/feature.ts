import type { Feature } from "../feature.ts";

/** Runs the demo of the sandbox with this very program. */
export default {
  commands: [
    {
      name: "demo",
      task: "extend",
      before: "version",
      summary: "run demo clusters locally and watch them fail over",
      load: async () => (await import("./command.ts")).demo,
    },
  ],
} satisfies Feature;
