/**
 * The root file system of a guest: a small Debian with systemd and the files of `tests/kit/guests/root`. Kernels and
 * containers add their own parts to it.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { bootstrap, BUILD_MS } from "../cache.ts";
import { run } from "../commands.ts";
import { addressOf } from "./network.ts";

const FILES = fileURLToPath(new URL("root", import.meta.url));

/** The supported releases of Debian, with their suites and their versions of PostgreSQL. */
export const RELEASES = {
  12: { suite: "bookworm", postgresql: 15 },
  13: { suite: "trixie", postgresql: 17 },
} as const;
export type Release = keyof typeof RELEASES;

/** The variable that names the release of a lab's containers. Kernels always run Debian 12. */
export const DEBIAN = "BATON_LAB_DEBIAN";
/** The release that the guests of this process run. */
export const RELEASE: Release = Deno.env.get(DEBIAN) === "13" ? 13 : 12;

/** The differences between images. */
export interface Recipe {
  /** The packages to install, without those that they only recommend. */
  packages: readonly string[];
  masked: readonly string[];
  /** Units that their packages enable, and that a test starts by itself. */
  disabled: readonly string[];
  /** Packages whose `.deb` files are kept in `/opt/lab`, so that a guest can reinstall them. */
  archives?: readonly string[];
}

/** The packages of every image. */
const PACKAGES = [
  ...["systemd", "systemd-sysv", "udev", "dbus", "kmod", "procps", "psmisc", "util-linux"],
  ...["iproute2", "iputils-ping", "netbase", "ca-certificates"],
] as const;

/** Units that only cost time at the start, or wait for hardware that guests don't have. */
const MASKED = [
  ...["systemd-binfmt.service", "systemd-random-seed.service", "systemd-update-utmp.service"],
  ...["systemd-update-utmp-runlevel.service", "systemd-sysctl.service", "systemd-sysusers.service"],
  ...[
    "systemd-network-generator.service",
    "systemd-journal-flush.service",
    "systemd-remount-fs.service",
    "kmod-static-nodes.service",
  ],
  ...["efi_pstore", "fuse", "loop", "drm", "dm_mod", "configfs"].map((name) => `modprobe@${name}.service`),
  ...["sys-kernel-config.mount", "sys-kernel-debug.mount", "sys-kernel-tracing.mount", "dev-hugepages.mount"],
  ...["apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer", "e2scrub_all.timer", "fstrim.timer"],
  ...["e2scrub_reap.service", "getty.target", "console-getty.service"],
] as const;

/** The enabled units: systemd-networkd as on an instance, and the lab's own units. */
const ENABLED = [
  "systemd-networkd.service",
  "lab-prepare.service",
  "lab-shell.socket",
  "lab-graceful.service",
] as const;

/** Returns a hash of everything that an image is made of, as its name in the cache. `added` has further files. */
export async function hashOf(release: Release, recipe: Recipe, more: unknown, added?: string): Promise<string> {
  const hash = createHash("sha256");
  hash.update(JSON.stringify([release, PACKAGES, MASKED, ENABLED, recipe, more]));
  for (const directory of added === undefined ? [FILES] : [FILES, added]) {
    for (const path of await filesBelow(directory)) {
      const { mode, isSymlink } = await Deno.lstat(path);
      hash.update(`${path.slice(directory.length)}\0${mode}\0`);
      hash.update(isSymlink ? await Deno.readLink(path) : await Deno.readFile(path));
    }
  }
  return hash.digest("hex").slice(0, 16);
}

/** Installs the system into the directory `root`. Needs root and Debian's mirrors. */
export async function installDebian(release: Release, recipe: Recipe, root: string): Promise<void> {
  const { packages, masked, disabled, archives } = recipe;
  const inside = (...command: string[]) => run(["chroot", root, "env", "-u", "TMPDIR", ...command], "", BUILD_MS);
  await bootstrap(RELEASES[release].suite, [...PACKAGES, ...packages], root);
  await run(["cp", "-rT", "--preserve=mode", FILES, root]);
  if (archives !== undefined) {
    await inside("sh", "-c", `cd /opt/lab && apt-get update && apt-get download ${archives.join(" ")}`);
  }
  await inside("systemctl", "--quiet", "--root=/", "mask", ...MASKED, ...masked);
  for (const unit of disabled) await inside("systemctl", "--quiet", "--root=/", "disable", unit);
  await inside("systemctl", "--quiet", "--root=/", "enable", ...ENABLED);
  // These would be copies of this machine's files.
  for (const name of ["hostname", "resolv.conf", "fstab"]) await Deno.writeTextFile(join(root, "etc", name), "");
  const hosts = [1, 2, 3].map((number) => `${addressOf(number)} n${number}\n`);
  await Deno.writeTextFile(join(root, "etc/hosts"), `127.0.0.1 localhost\n${hosts.join("")}`);
  // Without a machine ID, systemd would treat every boot as the first.
  await Deno.writeTextFile(join(root, "etc/machine-id"), `${"0123456789abcdef".repeat(2)}\n`);
}

async function filesBelow(directory: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { name, isDirectory } of Deno.readDir(directory)) {
    const path = join(directory, name);
    found.push(...isDirectory ? await filesBelow(path) : [path]);
  }
  return found.sort();
}
