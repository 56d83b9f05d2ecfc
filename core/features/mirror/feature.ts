import { WINDRBD_COMMAND } from "../../base/own_command.ts";
import type { Feature } from "../feature.ts";

/**
 * The feature that runs, creates and repairs the replicas of mirror disks. The resource type is `plugins/mirror-disk`.
 */
export default {
  commands: [
    {
      name: "mirror",
      task: "operate",
      before: "fail",
      summary: "create, check and recover a mirror disk",
      load: async () => (await import("./command.ts")).mirror,
    },
  ],
  agent: async (host) => (await import("./extension.ts")).extend(host),
  routes: async () => (await import("./routes.ts")).ROUTES,
  hidden: { [WINDRBD_COMMAND]: async (args) => (await import("./windrbd.ts")).main(args) },
} satisfies Feature;
