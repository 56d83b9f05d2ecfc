/** `deno task suite tests/lab/typos`: a typo in each value of a recipe, applied to a cluster that serves. */
import { fileURLToPath } from "node:url";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { containerImage } from "../../kit/guests/container_image.ts";
import { RELEASE } from "../../kit/guests/image.ts";
import { KERNEL_TOOLS } from "../../kit/guests/kernel.ts";
import { kernelImage, WITH_SERVICES } from "../../kit/guests/kernel_image.ts";
import { CLOSING_HELP, LAB_OPTIONS, OPTIONS_HELP, runLab } from "../../kit/guests/test_lab.ts";
import { ensureTools } from "../../kit/tools.ts";

const USAGE = `deno task suite tests/lab/typos [--only TEXT] [--except TEXT] [--jobs N]

Mistypes each value of the nginx and PostgreSQL recipes in turn, and reloads.
After each typo, a client must be served and a standby must be ready. Needs
Linux, root and cgroup v2; the values of the mirror disk need user-mode Linux.

${OPTIONS_HELP}

${CLOSING_HELP}`;

const options = taskOptions(USAGE, LAB_OPTIONS);

Deno.exit(
  await runLab({
    main: fileURLToPath(import.meta.url),
    longest: ["mirror", "postgresql"],
    needs: (file) => file === "mirror_test.ts" ? "executable" : undefined,
    kinds: { [`Debian ${RELEASE}`]: {} },
    async prepare() {
      await ensureTools({ ...KERNEL_TOOLS, etcd: "etcd-server" });
      await containerImage(RELEASE);
      await kernelImage(WITH_SERVICES);
    },
    start: startContainers,
  }, options),
);
