# shellcheck shell=sh
# Finds processes that still have a disk mounted after this process has unmounted it: a container has its own copy of
# the mounts that it was given. A process with such a copy keeps the whole file system in use.
#
# `$1` is the device number (major:minor), `$2` a process to spare, and `$3` the signal to send. Without `$3`, prints
# the process ids. If PID 1 has the disk mounted too, this is the host itself, not a leftover container, and nothing is
# killed.
row="^[0-9]* [0-9]* $1 "
if grep -q -- "$row" /proc/self/mountinfo; then exit 0; fi
grep -q -- "$row" /proc/1/mountinfo
if [ "$?" -ne 1 ]; then
  if [ -z "$3" ]; then echo 1; fi
  exit 0
fi
grep -ls -- "$row" /proc/[0-9]*/mountinfo | while read -r table; do
  pid=${table#/proc/}
  pid=${pid%/mountinfo}
  if [ "$pid" = "$2" ]; then continue; fi
  if [ -n "$3" ]; then kill -s "$3" "$pid" 2>/dev/null; else echo "$pid"; fi
done
exit 0
