/** `deno task suite tests/lab/kernel`: tests that need kernels of their own. */
import { fileURLToPath } from "node:url";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { KERNEL_TOOLS, startKernels } from "../../kit/guests/kernel.ts";
import { kernelImage } from "../../kit/guests/kernel_image.ts";
import { CLOSING_HELP, LAB_OPTIONS, OPTIONS_HELP, runLab } from "../../kit/guests/test_lab.ts";
import { ensureTools } from "../../kit/tools.ts";

const USAGE = `deno task suite tests/lab/kernel [--only TEXT] [--except TEXT] [--jobs N]
deno task suite tests/lab/kernel --guests N [--systemd]

Tests with real kernels (user-mode Linux): DRBD, watchdogs, SysRq, the OOM
killer, udev, disks that lose power. Needs Linux and root; installs Debian
packages, and builds a root image once for each recipe (~/.cache/baton-lab).

${OPTIONS_HELP}
  --systemd      with systemd instead of a script as init

${CLOSING_HELP}`;

const options = taskOptions(USAGE, { ...LAB_OPTIONS, systemd: { type: "boolean", default: false } });

Deno.exit(
  await runLab({
    main: fileURLToPath(import.meta.url),
    longest: ["mirror", "power", "watchdog"],
    needs: () => "executable",
    kinds: { "user-mode Linux": {} },
    programs: [fileURLToPath(new URL("programs/state_writer.ts", import.meta.url))],
    async prepare() {
      await ensureTools(KERNEL_TOOLS);
      await kernelImage();
    },
    start: (guests) => startKernels({ guests, init: options.systemd ? "systemd" : "script", disksMb: [128, 128] }),
  }, options),
);
