import { SELFTEST_COMMAND } from "../../base/own_command.ts";
import type { Feature } from "../feature.ts";

/** Tests the operating system features that Baton needs, without a cluster. */
export default {
  commands: [
    {
      name: "selftest",
      task: "set up",
      before: "init",
      summary: "test that this machine meets Baton's requirements",
      load: async () => (await import("./command.ts")).selftest,
    },
  ],
  hidden: { [SELFTEST_COMMAND]: async (args) => await (await import("./helper.ts")).main(args) },
} satisfies Feature;
