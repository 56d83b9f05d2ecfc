# shellcheck shell=sh
# Finds the processes that keep a file system from being unmounted, by the links in /proc to their directories and open
# files. This touches no file system, so it works when one hangs. It is a shell script because the dead man's switch
# needs it without the agent.
#
# A process in another mount namespace may have another file system at the same path, such as a container with its own
# `/data`. So a process counts only if its own mount table has this file system on top at this path.
#
# `$1` is the path as the kernel writes it in the table, `$2` the same path as a pattern for `find`, `$3` the path
# itself, `$4` a process to spare, and `$5` the signal to send. Without `$5`, prints the process ids.
#
# Directories and open files come first, because self-fencing may have time for nothing else; then files that are only
# mapped into memory, such as programs and libraries. Shells read the files of `/proc` byte by byte, so `grep` reads
# them instead.
#
# With SIGKILL, network file systems also get `umount -f`. It aborts requests to a server that is gone, which would
# block even a killed process, and the next attempt to unmount.
found_by() {
  if [ "$source" = links ]; then
    find /proc/[0-9]*/cwd /proc/[0-9]*/root /proc/[0-9]*/exe /proc/[0-9]*/fd -maxdepth 1 \
      '(' -lname "$2" -o -lname "$2/*" ')' 2>/dev/null
  else
    grep -lsF -- " $3/" /proc/[0-9]*/maps
  fi
}
for source in links maps; do
  tables=$(found_by "$@" | sed 's|^\(/proc/[0-9]*/\).*|\1mountinfo|' | sort -u)
  # shellcheck disable=SC2086 # A list of paths without blanks.
  grep -sF -- " $1 " /proc/self/mountinfo $tables /dev/null | awk '
    BEGIN { place = ARGV[1]; ARGC = 1 }
    $5 == place { split($1, name, "/"); top[name[3]] = $3 }
    END { for (pid in top) if (pid != "self" && top[pid] == top["self"]) print pid }
  ' "$1" | while read -r pid; do
    if [ "$pid" = "$4" ] || [ "$pid" = 1 ]; then continue; fi
    if [ -n "$5" ]; then kill -s "$5" "$pid" 2>/dev/null; else echo "$pid"; fi
  done
done
if [ "$5" = KILL ]; then
  type=$(grep -F -- " $1 " /proc/self/mountinfo | tail -n 1)
  type=${type#* - }
  case ${type%% *} in nfs | nfs4 | cifs | smb3 | ceph | 9p | fuse*) umount -f "$3" ;; esac
fi
exit 0
