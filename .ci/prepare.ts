/**
 * `prepare.ts NAME`: builds and caches an image for the labs, so that a new machine can do that while the first lanes
 * run.
 */
import { containerImage } from "../tests/kit/guests/container_image.ts";
import { KERNEL_TOOLS } from "../tests/kit/guests/kernel.ts";
import { kernelImage, WITH_SERVICES } from "../tests/kit/guests/kernel_image.ts";
import { ensureTools } from "../tests/kit/tools.ts";
import { wineRoot } from "../tests/lab/windows/lab/root.ts";

const IMAGES: Readonly<Record<string, () => Promise<unknown>>> = {
  windows: wineRoot,
  kernel: kernelImage,
  "kernel-services": () => kernelImage(WITH_SERVICES),
  containers: () => containerImage(12).then(() => containerImage(13)),
};

const build = IMAGES[Deno.args[0] ?? ""];
if (build === undefined) throw new Error(`name one of these images: ${Object.keys(IMAGES).join(", ")}`);
await ensureTools(KERNEL_TOOLS);
await build();
