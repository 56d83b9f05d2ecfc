/** Pausing units that use a frozen file system or a lock on NFS. */
import { startKernels } from "../../kit/guests/kernel.ts";
import { awaits, does, serviceCalls } from "../../kit/guests/service_calls.ts";
import { installFenced, isSecured, PAUSE_DB } from "../../kit/guests/shared/fence.ts";

/** Exports a disk to this guest itself. It fills the kernel's caches in place of mountd, which the image lacks. */
const NFS = String.raw`set -e
  modprobe -a nfsd nfsv4; mount -t nfsd nfsd /proc/fs/nfsd; mkdir -p /nfs
  echo 'nfsd 127.0.0.1 2147483647 lab' >/proc/net/rpc/auth.unix.ip/channel
  echo 'lab /mnt 2147483647 9216 0 0 0' >/proc/net/rpc/nfsd.export/channel
  printf '%s\n' 'lab 1 \x00000000 2147483647 /mnt' >/proc/net/rpc/nfsd.fh/channel
  echo -3 >/proc/fs/nfsd/versions; echo 10 >/proc/fs/nfsd/nfsv4gracetime; echo 2 >/proc/fs/nfsd/threads
  mount -t nfs4 -o vers=4.1,addr=127.0.0.1,clientaddr=127.0.0.1 127.0.0.1:/ /nfs`;

const UNITS = {
  "writer.service": "[Service]\nExecStart=/bin/sh -c 'echo >/mnt/row; echo >/run/written; exec sleep infinity'",
  "locker.service":
    "[Service]\nExecStart=/bin/sh -c 'exec 9>/nfs/lock; flock 9; echo >/run/locked; exec sleep infinity'",
};

Deno.test("storage: a fenced service can't act", async (test) => {
  await using guests = await startKernels({ init: "systemd", disksMb: [16] });
  const guest = guests.guest(1);
  await installFenced(guests, UNITS);
  await guest.run("mkfs.ext4 -q /dev/ubdb && mount /dev/ubdb /mnt");
  const calls = serviceCalls(test, guest);

  await calls(
    "a process that is blocked on suspended storage is paused, and stays so when the storage returns",
    ...does("sh fsfreeze -f /mnt", "activate writer", awaits("pgrep -r D -f mnt/ro[w] >/dev/null")),
    ...does("pause writer", isSecured("writer"), "resume writer", "pause writer", isSecured("writer")),
    ["sh cat /sys/fs/cgroup/system.slice/writer.service/baton-paused/cgroup.events", /frozen 0/],
    ...does("sh fsfreeze -u /mnt; sleep 1; ! test -e /run/written"),
    ...does("resume writer", awaits("[ -e /run/written ]"), "stop writer"),
  );

  await guest.write("/opt/nfs", NFS);
  await calls(
    "a lock on NFS ends the pause of its holder only",
    ...does("sh bash /opt/nfs", "activate locker", awaits("[ -e /run/locked ]")),
    ...PAUSE_DB,
    ...does("pause locker"),
    ["held locker", /holds a network file lock on \/nfs/],
    ...does("kill locker", "sh flock /nfs/lock true", "stop locker", "resume db", "stop db"),
    ...does("sh umount /nfs; echo 0 >/proc/fs/nfsd/threads"),
  );
});
