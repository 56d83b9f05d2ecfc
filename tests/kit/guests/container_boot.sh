#!/bin/sh
# Boots a container, and exits with it. container.ts starts this in a new mount namespace, and sets these variables:
# shellcheck disable=SC2154
#   image    the root file system, which stays as it is     home    the directory for the container's changes
#   shared   the directory that becomes /host               cgroup  the container's cgroup
#   holder   a process in its user and network namespaces   owner   the ID of its root on this machine
#   console  the file for its output                        name, number
set -eu
exec >"$console" 2>&1
root=$home/root

mkdir -p "$root" "$home/disk"
chown "$owner:$owner" "$home/disk" "$shared"
rm -rf "$home/work" "$home/disk/graceful"
mkdir "$home/work"
# Without `volatile`, a sync or a shutdown in one container would wait for all writes of this machine.
mount -t overlay -o "volatile,lowerdir=$image,upperdir=$home/disk,workdir=$home/work" overlay "$root"
mkdir -p "$root/host"
mount --bind "$shared" "$root/host"
mount -t tmpfs -o "mode=755,uid=$owner,gid=$owner" tmpfs "$root/dev"
for device in null zero full random urandom tty; do cp -a "/dev/$device" "$root/dev"; done
# The container's root may not enter this machine's temporary directories.
mount --rbind "$root" /mnt

# The second half runs as the container's first process.
# shellcheck disable=SC2016
inside='set -eu
mount --rbind /mnt /mnt
cd /mnt
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mkdir -p dev/pts dev/shm old
mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
ln -s pts/ptmx dev/ptmx
cat proc/sys/kernel/random/uuid >dev/boot_id
mount --bind -o ro dev/boot_id proc/sys/kernel/random/boot_id
pivot_root . old
umount -l /old
exec env -i container=lab /lib/systemd/systemd "lab.name=$name" "lab.number=$number"'

echo $$ >"$cgroup/cgroup.procs"
# The clocks since the boot begin at zero, as on a real server.
uptime=$(cut -d . -f 1 /proc/uptime)
exec nsenter --target "$holder" --user --net unshare --fork --pid --mount --uts --ipc --cgroup \
  --time --monotonic "-$uptime" --boottime "-$uptime" sh -c "$inside"
