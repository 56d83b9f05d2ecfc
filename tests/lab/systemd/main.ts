/** `deno task suite tests/lab/systemd`: tests that need a real systemd, in containers. */
import { fileURLToPath } from "node:url";
import { taskOptions } from "../../../sandbox/demo/task_options.ts";
import { startContainers } from "../../kit/guests/container.ts";
import { containerImage } from "../../kit/guests/container_image.ts";
import { GUEST_TOOLS } from "../../kit/guests/guests.ts";
import { DEBIAN, type Release, RELEASES } from "../../kit/guests/image.ts";
import { CLOSING_HELP, LAB_OPTIONS, OPTIONS_HELP, refuse, runLab } from "../../kit/guests/test_lab.ts";
import type { Distribution } from "../../kit/guests/tested.ts";
import { ensureTools } from "../../kit/tools.ts";

const USAGE = `deno task suite tests/lab/systemd [OPTION...]
deno task suite tests/lab/systemd --guests N [--debian N]

Tests with real systemd, in containers: Baton's unit, services, logins,
packages, reboots, a first setup. Needs Linux, root and cgroup v2; installs
Debian packages, and builds an image once for each release (~/.cache/baton-lab).

${OPTIONS_HELP}
  --debian N     the release, 12 or 13; by default the tests run on both, and
                 --guests starts Debian 12

${CLOSING_HELP}`;

const NEEDS: Readonly<Record<string, Distribution>> = {
  "npm_test.ts": "package",
  // These install or replace the single file.
  "start_test.ts": "executable",
  "switch_test.ts": "executable",
};

const options = taskOptions(USAGE, { ...LAB_OPTIONS, debian: { type: "string" } });
const known = Object.keys(RELEASES);
const releases = known.filter((release) => release === (options.debian ?? release))
  .slice(0, options.guests === undefined ? undefined : 1);
if (releases.length === 0) Deno.exit(refuse(`--debian is ${known.join(" or ")}`));

Deno.exit(
  await runLab({
    main: fileURLToPath(import.meta.url),
    longest: ["start", "service", "power"],
    needs: (file) => NEEDS[file],
    kinds: Object.fromEntries(releases.map((release) => [`Debian ${release}`, { [DEBIAN]: release }])),
    async prepare() {
      await ensureTools(GUEST_TOOLS);
      for (const release of releases) await containerImage(Number(release) as Release);
    },
    start: startContainers,
  }, options),
);
