/**
 * The files and the scripts that the packages for Debian and for RPM have in common.
 *
 * @module
 */
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

/** The things to pack. */
export interface PackageParts {
  /** The directory of an archive: the executable, `man`, and documents. */
  directory: string;
  version: string;
  /** The name of the target, such as `linux-x64`. */
  target: string;
  /** An empty working directory, and the output directory. */
  scratch: string;
  out: string;
}

export const SUMMARY = "High availability for services on EC2";
export const DESCRIPTION =
  "Keeps a service running on exactly one of several servers, and redirects clients after a failover.";

/** The unit that `baton install` writes. */
const UNIT = new URL("../../examples/baton.service", import.meta.url);

/** True on the running system, and not in another root or a container. */
const LIVE = '[ -z "${DPKG_ROOT:-}" ] && [ -d /run/systemd/system ]';

/**
 * The shell snippets of the package scripts. A failed restart does not fail the upgrade: either the old agent keeps
 * running from its hard link or copy of the executable, or the groups keep running frozen, and the command has printed
 * which.
 */
export const SCRIPTS = {
  installed: `if ${LIVE}; then systemctl daemon-reload; fi`,
  upgraded: `if ${LIVE} && systemctl --quiet is-active baton; then
  baton restart || echo "baton: the new version is installed, but the agent may not be running it yet; see above" >&2
fi`,
  removing: `if ${LIVE}; then
  systemctl disable --now baton
  baton uninstall >/dev/null || true
fi`,
} as const;

/** Writes the files of a server below `root`. */
export async function writeContents({ directory }: PackageParts, root: string): Promise<void> {
  const write = async (path: string, content: string | Uint8Array, mode = 0o644) => {
    await Deno.mkdir(join(root, path, ".."), { recursive: true });
    await Deno.writeFile(join(root, path), typeof content === "string" ? new TextEncoder().encode(content) : content);
    await Deno.chmod(join(root, path), mode);
  };
  await cp(join(directory, "baton"), join(root, "usr/bin/baton"));
  await Deno.chmod(join(root, "usr/bin/baton"), 0o755);
  const unit = (await Deno.readTextFile(UNIT)).replace("/usr/local/bin/baton", "/usr/bin/baton")
    .replace(/^#.*/, "# To override settings, run: systemctl edit baton");
  await write("usr/lib/systemd/system/baton.service", unit);
  for (const { name } of Deno.readDirSync(join(directory, "man"))) {
    await write(`usr/share/man/man1/${name}.gz`, gzipSync(await Deno.readFile(join(directory, "man", name))));
  }
  for (const { name, isFile } of Deno.readDirSync(directory)) {
    if (isFile && name !== "baton") {
      await write(`usr/share/doc/baton/${name}`, await Deno.readFile(join(directory, name)));
    }
  }
  await Deno.mkdir(join(root, "etc/baton"), { recursive: true });
  // The agent refuses directories that others can write to, so don't depend on the builder's umask.
  for (const path of directoriesIn(root)) await Deno.chmod(path, 0o755);
}

function directoriesIn(directory: string): string[] {
  const inner = [...Deno.readDirSync(directory)].filter(({ isDirectory }) => isDirectory);
  return [directory, ...inner.flatMap(({ name }) => directoriesIn(join(directory, name)))];
}
