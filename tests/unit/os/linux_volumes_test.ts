import assert from "node:assert/strict";
import { join } from "node:path";
import { LinuxVolumes } from "../../../core/os/linux/volumes.ts";
import { escaped, parseMounts } from "../../../core/os/linux/mount_table.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("linux: the table of mounts, with names that have blanks, and disks that became read-only", () => {
  const table = `22 1 259:2 / / rw,relatime shared:1 - ext4 /dev/nvme0n1p1 rw
31 22 259:5 /sub /srv/with\\040space rw,noatime shared:2 master:1 - xfs /dev/nvme1n1 ro,errors=remount-ro
32 22 0:45 / /srv/share ro,relatime - nfs4 10.0.0.5:/export rw,hard
`;
  const seen = parseMounts(table);
  assert.deepEqual(seen.map(({ path, device, number, readOnly }) => [path, device, number, readOnly]), [
    ["/", "/dev/nvme0n1p1", "259:2", false],
    ["/srv/with space", "/dev/nvme1n1", "259:5", true],
    ["/srv/share", "10.0.0.5:/export", "0:45", true],
  ]);
  assert.equal(escaped("/srv/with space"), "/srv/with\\040space");
});

Deno.test("linux: finds disks by their names, and EBS volumes by their serial numbers", async () => {
  await inDirectory(async (root) => {
    const disk = join(root, "sys/class/block/nvme1n1");
    await Deno.mkdir(join(disk, "device"), { recursive: true });
    await Deno.mkdir(join(root, "dev/disk/by-uuid"), { recursive: true });
    await Deno.writeTextFile(join(disk, "dev"), "259:1\n");
    await Deno.writeTextFile(join(disk, "device/serial"), "vol0a1b2c3d4e5f60718 \n");
    await Deno.writeTextFile(join(root, "dev/nvme1n1"), "");
    await Deno.symlink("../../nvme1n1", join(root, "dev/disk/by-uuid/1234-ABCD"));
    const volumes = new LinuxVolumes(root);
    const signal = new AbortController().signal;
    for (const name of ["/dev/nvme1n1", "UUID=1234-ABCD", "vol-0a1b2c3d4e5f60718"]) {
      assert.deepEqual(await volumes.find(name, signal), { name: "/dev/nvme1n1", number: "259:1" }, name);
    }
    assert.equal(await volumes.find("10.0.0.5:/export", signal), null);
    for (const name of ["/dev/sdz", "LABEL=data", "vol-0000000000000000f"]) {
      await assert.rejects(volumes.find(name, signal), new RegExp(`no block device ${name}`));
    }
  });
});

Deno.test("linux: finds what is mounted of a disk, also of its partitions and of what is built on them", async () => {
  await inDirectory(async (root) => {
    const block = join(root, "sys/class/block");
    const device = async (name: string, number: string, node: string) => {
      await Deno.mkdir(join(block, name, "holders"), { recursive: true });
      await Deno.writeTextFile(join(block, name, "dev"), `${number}\n`);
      await Deno.mkdir(join(root, "dev/mapper"), { recursive: true });
      await Deno.writeTextFile(join(root, "dev", name), "");
      if (node !== name) await Deno.symlink(`../${name}`, join(root, "dev", node));
    };
    await device("nvme1n1", "259:1", "nvme1n1");
    await device("nvme1n1p2", "259:2", "nvme1n1p2");
    await device("nvme1n10", "259:9", "nvme1n10");
    await device("dm-0", "253:0", "mapper/vg-data");
    await Deno.mkdir(join(block, "nvme1n1/nvme1n1p2"));
    await Deno.writeTextFile(join(block, "nvme1n1/nvme1n1p2/partition"), "2\n");
    await Deno.mkdir(join(block, "nvme1n1p2/holders/dm-0"));
    await Deno.mkdir(join(root, "proc/self"), { recursive: true });
    await Deno.writeTextFile(
      join(root, "proc/self/mountinfo"),
      `22 1 259:9 / / rw - ext4 /dev/nvme1n10 rw
31 22 259:2 / /srv/part rw - xfs /dev/nvme1n1p2 rw
32 22 253:0 / /srv/lvm rw - ext4 /dev/mapper/vg-data rw
33 22 0:45 /sub /srv/btrfs rw - btrfs /dev/mapper/vg-data rw
34 22 0:46 / /srv/tmp rw - tmpfs tmpfs rw
`,
    );
    const volumes = new LinuxVolumes(root);
    const signal = new AbortController().signal;
    const at = async (name: string) =>
      (await volumes.mountsOf(await volumes.find(name, signal) ?? assert.fail(), signal)).map(({ path }) => path);
    assert.deepEqual(await at("/dev/nvme1n1"), ["/srv/part", "/srv/lvm", "/srv/btrfs"]);
    // The number of btrfs is not that of its device.
    assert.deepEqual(await at("/dev/mapper/vg-data"), ["/srv/lvm", "/srv/btrfs"]);
  });
});

Deno.test("linux: a file system whose disk was removed does not count as responsive", async () => {
  await inDirectory(async (root) => {
    const signal = new AbortController().signal;
    const mount = { path: root, device: "/dev/nvme1n1", number: "259:1", fsType: "ext4", readOnly: false };
    const volumes = new LinuxVolumes(root);
    const links = join(root, "sys/dev/block");
    for (const number of ["259:0", "259:1"]) await Deno.mkdir(join(links, number), { recursive: true });
    await volumes.ask(mount, signal);
    await Deno.remove(join(links, "259:1"));
    await assert.rejects(volumes.ask(mount, signal), /\/dev\/nvme1n1 .*still mounted/);
    // A container may see no devices at all.
    await Deno.remove(links, { recursive: true });
    await volumes.ask(mount, signal);
  });
});

Deno.test("linux: finds a disk by a label with blanks, as udev writes it", async () => {
  await inDirectory(async (root) => {
    await Deno.mkdir(join(root, "sys/class/block/sdb1"), { recursive: true });
    await Deno.writeTextFile(join(root, "sys/class/block/sdb1/dev"), "8:17\n");
    await Deno.mkdir(join(root, "dev/disk/by-label"), { recursive: true });
    await Deno.writeTextFile(join(root, "dev/sdb1"), "");
    await Deno.symlink("../../sdb1", join(root, "dev/disk/by-label", "my\\x20data\\x2f1-ä"));
    const found = await new LinuxVolumes(root).find('LABEL="my data/1-ä"', new AbortController().signal);
    assert.equal(found?.name, "/dev/sdb1");
  });
});

Deno.test("linux: a disk is in use while the kernel holds its file system, even after it has left the mount table", async () => {
  await inDirectory(async (root) => {
    const volumes = new LinuxVolumes(root);
    // No process of this machine has a disk of that number.
    const users = () => volumes.copies({ name: "/dev/baton1", number: "4095:1" }, new AbortController().signal);
    assert.deepEqual(await users(), []);
    for (const place of ["sys/fs/ext4/baton1", "sys/fs/xfs/baton1", "sys/fs/btrfs/1234-abcd/devices/baton1"]) {
      await Deno.mkdir(join(root, place), { recursive: true });
      assert.deepEqual((await users()).map((user) => /kernel/.test(user)), [true], place);
      await Deno.remove(join(root, place));
    }
    assert.deepEqual(await users(), []);
  });
});
