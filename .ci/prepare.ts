/**
 * `prepare.ts [kernel|services|windows]`: builds what these labs find in their caches, so that a new machine does it beside the
 * first lanes. Without an argument it builds all.
 */
import { GUEST_TOOLS } from "../tests/kernel/lab/guests.ts";
import { rootImage } from "../tests/kernel/lab/image.ts";
import { RECIPE } from "../tests/kernel/services/services.ts";
import { ensureTools } from "../tests/lab/tools.ts";
import { wineRoot } from "../tests/windows/lab/root.ts";

const [only] = Deno.args;
await ensureTools(GUEST_TOOLS);
if (only === undefined || only === "windows") await wineRoot();
if (only === undefined || only === "kernel") await rootImage();
if (only === undefined || only === "services") await rootImage(RECIPE);
