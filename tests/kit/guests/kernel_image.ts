/**
 * The root disk of a guest with its own kernel. It is built once for each recipe.
 *
 * @module
 */
import { join } from "node:path";
import { BUILD_MS, builtOnce } from "../cache.ts";
import { run } from "../commands.ts";
import { hashOf, installDebian, type Recipe } from "./image.ts";

/** Where Debian's user-mode-linux has the modules of its kernel. */
const MODULES = "/usr/lib/uml/modules";
const SIZE_MB = 2_048;

/** The variable that names a directory whose files are added to the image, such as another DRBD module. */
const ADDED_FILES = "BATON_LAB_FILES";

/** The image of most tests: DRBD, the programs of PostgreSQL, and no logins. */
const SMALL: Recipe = {
  packages: ["drbd-utils", "nbd-client", "dmsetup", "e2fsprogs", "postgresql-15"],
  masked: [
    ...["systemd-logind.service", "systemd-user-sessions.service"],
    ...["drbd.service", "postgresql.service", "postgresql@.service"],
  ],
  disabled: [],
};

/** The image for recipes that need a kernel: PostgreSQL on a mirror disk, and nginx under memory pressure. */
export const WITH_SERVICES: Recipe = {
  packages: ["libpam-systemd", "postgresql-15", "nginx", "busybox-static", "drbd-utils", "e2fsprogs"],
  masked: [],
  archives: ["postgresql-15"],
  disabled: ["postgresql", "nginx"],
};

/** Returns the path of the image, and builds it if the cache doesn't have it. */
export async function kernelImage(recipe: Recipe = SMALL): Promise<string> {
  const added = Deno.env.get(ADDED_FILES) || undefined;
  if (added !== undefined && !(await Deno.stat(added).catch(() => null))?.isDirectory) {
    throw new Error(`${ADDED_FILES} is ${added}, but must be a directory that is laid out like a guest's root`);
  }
  const hash = await hashOf(12, recipe, [SIZE_MB, await kernelsIn(MODULES)], added);
  return await builtOnce(`root-${hash}.img`, async (directory) => {
    const [root, image] = [join(directory, "root"), join(directory, "image")];
    const modules = join(root, "lib/modules");
    await installDebian(12, recipe, root);
    await run(["cp", "-a", MODULES, modules], undefined, BUILD_MS);
    if (added !== undefined) {
      // `/lib` is a link in the image.
      const copy = 'tar -cC "$0" . | tar -xC "$1" --keep-directory-symlink --no-overwrite-dir --no-same-owner';
      await run(["bash", "-o", "pipefail", "-c", copy, added, root], undefined, BUILD_MS);
    }
    for (const kernel of await kernelsIn(modules)) await run(["chroot", root, "depmod", kernel]);
    await run(["truncate", "-s", `${SIZE_MB}M`, image]);
    await run(["mkfs.ext4", "-q", "-F", "-d", root, image], undefined, BUILD_MS);
    return image;
  });
}

async function kernelsIn(modules: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(modules))).map(({ name }) => name);
}
