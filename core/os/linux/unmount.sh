# shellcheck shell=sh
# Unmounts without the agent, and kills the processes that still have the disk mounted in another namespace. The device
# number is read from the mount table, because the disk may have been attached after the dead man's switch was armed.
# Network file systems need only the unmount.
#
# `$1` is the path as the kernel writes it, `$2` the path itself, and `$3` a process to spare.
# mount_copies.sh is appended to this script, and takes the arguments that the last line sets.
number=$(grep -F -- " $1 " /proc/self/mountinfo | awk '
  BEGIN { place = ARGV[1]; ARGC = 1 }
  $5 == place { for (i = 7; $i != "-"; i++); number = $(i + 2) ~ "^/dev/" ? $3 : "" }
  END { print number }
' "$1")
umount -- "$2" || exit
if [ -z "$number" ]; then exit 0; fi
set -- "$number" "$3" KILL
