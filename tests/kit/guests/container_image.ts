/**
 * The root file system of the containers. There is one for each release of Debian, with all services of the labs.
 *
 * @module
 */
import { chmodSync, lchownSync, lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { builtOnce } from "../cache.ts";
import { hashOf, installDebian, type Recipe, RELEASE, type Release, RELEASES } from "./image.ts";

/** The user and group ID on this machine of a container's root. Its other accounts follow. None has any rights here. */
export const FIRST_ID = 1_600_000_000;

function recipeOf(release: Release): Recipe {
  const postgresql = `postgresql-${RELEASES[release].postgresql}`;
  return {
    packages: [
      ...["libpam-systemd", "sudo", "perl", "curl", "busybox-static", "crun"],
      ...[postgresql, "nginx", "samba", "redis-server", "patroni", "python3-etcd", "mariadb-server", "haproxy"],
      ...["pacemaker", "pacemaker-cli-utils", "corosync", "resource-agents"],
    ],
    // Every address of a container is static.
    masked: ["man-db.timer", "systemd-networkd-wait-online.service"],
    archives: ["nginx", postgresql],
    disabled: [
      ...["postgresql", "nginx", "smbd", "nmbd", "patroni", "corosync", "pacemaker", "redis-server", "logd"],
      ...["mariadb", "haproxy"],
      ...release === 12 ? ["samba-ad-dc"] : [],
    ],
  };
}

/** Returns the directory with the image, and builds it if the cache doesn't have it. */
export async function containerImage(release: Release = RELEASE): Promise<string> {
  const recipe = recipeOf(release);
  return await builtOnce(`container-${await hashOf(release, recipe, FIRST_ID)}`, async (directory) => {
    const root = join(directory, "root");
    await installDebian(release, recipe, root);
    shiftOwners(root);
    return root;
  });
}

/** Gives the files at and below `path` to the containers' accounts with the same numbers. */
function shiftOwners(path: string): void {
  const stat = lstatSync(path);
  // A file with several links is reached several times.
  if (stat.uid >= FIRST_ID) return;
  lchownSync(path, FIRST_ID + stat.uid, FIRST_ID + stat.gid);
  // A change of owner clears the set-ID bits.
  if (stat.isFile()) chmodSync(path, stat.mode);
  if (stat.isDirectory()) { for (const name of readdirSync(path)) shiftOwners(join(path, name)); }
}
