/**
 * `prepare.ts [kernel|windows]`: builds what these labs find in their caches, so that a new machine does it beside the
 * first lanes. Without an argument it builds both.
 */
import { GUEST_TOOLS } from "../tests/kernel/lab/guests.ts";
import { rootImage } from "../tests/kernel/lab/image.ts";
import { ensureTools } from "../tests/lab/tools.ts";
import { wineRoot } from "../tests/windows/lab/root.ts";

const [only] = Deno.args;
await ensureTools(GUEST_TOOLS);
if (only !== "kernel") await wineRoot();
if (only !== "windows") await rootImage();
