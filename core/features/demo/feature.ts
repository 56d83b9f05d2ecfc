import type { Feature } from "../feature.ts";

/** The feature `baton demo`, which runs the demo in `sandbox/` with this executable as the agents. */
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
