/**
 * The root file system of the guests: a small Debian with systemd, the kernel's modules, and the files of
 * `tests/kernel/image/root`. It is built once for each recipe: its name in the cache is a hash of everything below.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { bootstrap, BUILD_MS, builtOnce } from "../../lab/cache.ts";
import { run } from "../../lab/commands.ts";

const FILES = fileURLToPath(new URL("../image/root", import.meta.url));
/** Where Debian's user-mode-linux has the modules of its kernel. */
const MODULES = "/usr/lib/uml/modules";
const SUITE = "bookworm";

/** The differences between images. */
export interface Recipe {
  /** Without those that these only recommend. */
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

/** The image of most tests: DRBD, the programs of PostgreSQL, and no logins. */
const SMALL: Recipe = {
  packages: ["drbd-utils", "nbd-client", "dmsetup", "e2fsprogs", "postgresql-15"],
  masked: [
    ...["systemd-logind.service", "systemd-user-sessions.service"],
    ...["drbd.service", "postgresql.service", "postgresql@.service"],
  ],
  disabled: [],
};

/** The enabled units: systemd-networkd as on an instance, and the lab's own units. */
const ENABLED = ["systemd-networkd.service", "lab-prepare.service", "lab-shell.socket"] as const;

const SIZE_MB = 2_048;

/**
 * Returns the path of the image, and builds it when the cache doesn't have it. Needs root and Debian's mirrors then.
 */
export async function rootImage(recipe: Recipe = SMALL): Promise<string> {
  return await builtOnce(`root-${await hashOf(recipe)}.img`, (folder) => build(recipe, folder));
}

/** A hash of everything that the image is made of. */
async function hashOf(recipe: Recipe): Promise<string> {
  const hash = createHash("sha256");
  hash.update(JSON.stringify([SUITE, PACKAGES, MASKED, ENABLED, SIZE_MB, recipe]));
  for (const path of await filesBelow(FILES)) {
    hash.update(`${path.slice(FILES.length)}\0${(await Deno.stat(path)).mode}\0`);
    hash.update(await Deno.readFile(path));
  }
  for await (const { name } of Deno.readDir(MODULES)) hash.update(name);
  return hash.digest("hex").slice(0, 16);
}

async function build({ packages, masked, disabled, archives }: Recipe, folder: string): Promise<string> {
  const [root, image] = [join(folder, "root"), join(folder, "image")];
  await bootstrap(SUITE, [...PACKAGES, ...packages], root);
  await run(["cp", "-a", MODULES, join(root, "lib/modules")], undefined, BUILD_MS);
  await run(["cp", "-rT", "--preserve=mode", FILES, root]);
  if (archives !== undefined) {
    const download = `cd /opt/lab && apt-get update && apt-get download ${archives.join(" ")}`;
    await run(["chroot", root, "env", "-u", "TMPDIR", "sh", "-c", download], undefined, BUILD_MS);
  }
  for await (const { name } of Deno.readDir(join(root, "lib/modules"))) await run(["chroot", root, "depmod", name]);
  await run(["systemctl", "--quiet", `--root=${root}`, "mask", ...MASKED, ...masked]);
  for (const unit of disabled) await run(["systemctl", "--quiet", `--root=${root}`, "disable", unit]);
  await run(["systemctl", "--quiet", `--root=${root}`, "enable", ...ENABLED]);
  await Deno.writeTextFile(join(root, "etc/fstab"), "");
  // A guest sets its own; without any, systemd would take each start for the first.
  await Deno.writeTextFile(join(root, "etc/machine-id"), `${"0123456789abcdef".repeat(2)}\n`);
  await run(["truncate", "-s", `${SIZE_MB}M`, image]);
  await run(["mkfs.ext4", "-q", "-F", "-d", root, image], undefined, BUILD_MS);
  return image;
}

async function filesBelow(folder: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { name, isDirectory } of Deno.readDir(folder)) {
    const path = join(folder, name);
    found.push(...isDirectory ? await filesBelow(path) : [path]);
  }
  return found.sort();
}
