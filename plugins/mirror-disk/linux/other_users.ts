/**
 * Finds other users of a mirror's devices on this server: the boot, the service of DRBD, and multipathd. They keep DRBD
 * from its partition, or the other server from the data.
 *
 * @module
 */
import { FAULT_CODES } from "../../../core/base/fault.ts";
import { doubtful, type Finding } from "../../../core/plugin/finding.ts";
import { said } from "../commands.ts";
import { eachVolume, type MirrorContext, type VolumeContext } from "../system.ts";

/** Returns a warning for each of them. */
export async function otherUsers(context: MirrorContext): Promise<Finding[]> {
  const findings: Finding[] = [];
  for (const volume of eachVolume(context)) findings.push(...await mountedAtBoot(volume));
  findings.push(...await startedAtBoot(context));
  for (const volume of eachVolume(context)) findings.push(...await multipathed(volume));
  return findings;
}

async function mountedAtBoot({ name, files, options }: VolumeContext): Promise<Finding[]> {
  const { device, dataPartition, mountPoint } = options;
  const table = (await files.read("/etc/fstab") ?? "").split("\n").map((line) => line.trim().split(/\s+/));
  if (!table.some(([what, at]) => what === device || what === dataPartition || at === mountPoint)) return [];
  const message = `/etc/fstab mounts ${mountPoint} at boot, also on a server that does not carry the group`;
  return [doubtful(name, FAULT_CODES.autostart, message, "remove the line: Baton mounts it")];
}

async function startedAtBoot(context: MirrorContext): Promise<Finding[]> {
  if ((await said(context, ["systemctl", "is-enabled", "drbd"]))?.stdout.trim() !== "enabled") return [];
  return [doubtful(
    context.name,
    FAULT_CODES.autostart,
    "the service drbd starts at boot by itself, and stops all mirrors when it ends",
    // To stop it would take down the mirrors that run now.
    "systemctl disable drbd (without --now): the agent brings the mirror up",
  )];
}

async function multipathed(context: VolumeContext): Promise<Finding[]> {
  const { name, options: { dataPartition, device } } = context;
  const columns = ["--noheadings", "--inverse", "--list", "--paths", "--output", "NAME,TYPE"];
  const rows = (await said(context, ["lsblk", ...columns, dataPartition]))?.stdout.split("\n") ?? [];
  const below = rows.map((row) => row.trim().split(/\s+/));
  // If DRBD was given the device of multipathd, somebody wants it so.
  const disks = below.some(([, type]) => type === "mpath") ? [] : below.filter(([, type]) => type === "disk");
  const findings: Finding[] = [];
  for (const path of [...disks.map(([disk]) => disk!), device]) {
    if ((await said(context, ["multipath", "-c", path]))?.status !== 0) continue;
    findings.push(doubtful(
      name,
      FAULT_CODES.mirror,
      `multipathd would take ${path} for itself, and DRBD could not use it or give it up`,
      "name it in the section blacklist of /etc/multipath.conf, then: systemctl reload multipathd",
    ));
  }
  return findings;
}
