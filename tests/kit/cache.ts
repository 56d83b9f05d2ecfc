/**
 * Keeps what the labs build from Debian's packages, under a hash of its recipe.
 *
 * @module
 */
import { join } from "node:path";
import { run } from "./commands.ts";

/** The timeout of a build, which allows for a slow Debian mirror. */
export const BUILD_MS = 900_000;
/** The results of older recipes are deleted after this. In milliseconds. */
const MAX_AGE_MS = 7 * 86_400_000;
/** The files that a lab does without: pages for people, and translations. */
const LEFT_OUT = ["/usr/share/man/*", "/usr/share/doc/*", "/usr/share/locale/*", "/usr/share/info/*"];

/**
 * Returns the path of a file or directory in the cache. If it is missing, `build` makes it in an empty directory and
 * returns its path there.
 */
export async function builtOnce(name: string, build: (directory: string) => Promise<string>): Promise<string> {
  const home = Deno.env.get("XDG_CACHE_HOME") ?? join(Deno.env.get("HOME") ?? "/root", ".cache");
  const cache = join(home, "baton-lab");
  await Deno.mkdir(cache, { recursive: true });
  const path = join(cache, name);
  // Two labs that begin at once build it once.
  using lock = await Deno.open(`${path}.lock`, { create: true, write: true, truncate: true });
  await lock.lock(true);
  if (await Deno.stat(path).then(() => true, () => false)) return path;
  console.log(`Building ${path}; this takes a minute or two, once for each recipe`);
  for await (const { name } of Deno.readDir(cache)) {
    const mtime = (await Deno.stat(join(cache, name)).catch(() => undefined))?.mtime;
    if (mtime && Date.now() - mtime.getTime() > MAX_AGE_MS) await remove(join(cache, name));
  }
  const directory = await Deno.makeTempDir({ dir: cache, prefix: "building-" });
  try {
    await Deno.rename(await build(directory), path);
  } finally {
    await remove(directory);
  }
  return path;
}

/** Installs a small Debian into `root`, with these packages and without those that they only recommend. Needs root. */
export async function bootstrap(suite: string, packages: readonly string[], root: string): Promise<void> {
  const options = [
    ...LEFT_OUT.map((pattern) => `--dpkgopt=path-exclude=${pattern}`),
    "--dpkgopt=force-unsafe-io",
    '--aptopt=Apt::Install-Recommends "false"',
    `--include=${packages.join(",")}`,
  ];
  await run(["mmdebstrap", "--quiet", "--variant=minbase", ...options, suite, root], undefined, BUILD_MS);
}

async function remove(path: string): Promise<void> {
  await run(["rm", "-rf", "--one-file-system", path], undefined, BUILD_MS);
}
