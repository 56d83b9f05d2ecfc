/**
 * Finds the processes that keep a file system from being unmounted, by the links that the kernel has for their folders
 * and open files. No file system is touched for that, so it works when one hangs. It is a program for a shell, because
 * the dead man's switch needs it without the agent.
 *
 * A process in another mount namespace may have another file system at the same path: a container with a `/data` of its
 * own. So a process only counts when its own table of mounts has this file system on top at this path.
 *
 * @module
 */
import type { CommandLine } from "../exec.ts";
import { escaped } from "./mount_table.ts";

/**
 * `$1` is the path as the kernel writes it in the table, `$2` the same path as a pattern of `find`, `$3` the path
 * itself, `$4` a process to spare, and `$5` the signal to send. Without `$5`, prints the numbers of the processes.
 *
 * Folders and open files come first, because an emergency stop may have time for nothing else; then files that are only
 * mapped into memory, such as programs and libraries. Shells read the files of `/proc` byte by byte, so `grep` does it.
 *
 * SIGKILL comes with `umount -f` for network file systems. It ends requests that wait for a server that is gone, which
 * would keep even a killed process, and the next attempt to unmount.
 */
const SCRIPT = `links() {
  find /proc/[0-9]*/cwd /proc/[0-9]*/root /proc/[0-9]*/exe /proc/[0-9]*/fd -maxdepth 1 \\
    '(' -lname "$2" -o -lname "$2/*" ')' 2>/dev/null
}
maps() {
  grep -lsF -- " $3/" /proc/[0-9]*/maps
}
for source in links maps; do
  tables=$("$source" "$@" | sed 's|^\\(/proc/[0-9]*/\\).*|\\1mountinfo|' | sort -u)
  for pid in $(grep -sF -- " $1 " /proc/self/mountinfo $tables /dev/null | awk '
    BEGIN { place = ARGV[1]; ARGC = 1 }
    $5 == place { split($1, name, "/"); top[name[3]] = $3 }
    END { for (pid in top) if (pid != "self" && top[pid] == top["self"]) print pid }
  ' "$1"); do
    if [ "$pid" = "$4" ] || [ "$pid" = 1 ]; then continue; fi
    if [ -n "$5" ]; then kill -s "$5" "$pid" 2>/dev/null; else echo "$pid"; fi
  done
done
if [ "$5" = KILL ]; then
  type=$(grep -F -- " $1 " /proc/self/mountinfo | tail -n 1)
  type=\${type#* - }
  case \${type%% *} in nfs | nfs4 | cifs | smb3 | ceph | 9p | fuse*) umount -f "$3" ;; esac
fi
exit 0
`;

/**
 * Finds processes that still have a disk mounted after this process has unmounted it: a container has its own copy of
 * the mounts that it was given. A process with such a copy keeps the whole file system in use.
 *
 * `$1` is the number of the disk, `$2` a process to spare, and `$3` the signal to send. If the first process of the
 * machine has the disk too, it is no container that was left behind, but the machine itself: then nobody is killed.
 */
const COPIES = `row="^[0-9]* [0-9]* $1 "
if grep -q -- "$row" /proc/self/mountinfo; then exit 0; fi
grep -q -- "$row" /proc/1/mountinfo
if [ "$?" -ne 1 ]; then
  if [ -z "$3" ]; then echo 1; fi
  exit 0
fi
for table in $(grep -ls -- "$row" /proc/[0-9]*/mountinfo); do
  pid=\${table#/proc/}
  pid=\${pid%/mountinfo}
  if [ "$pid" = "$2" ]; then continue; fi
  if [ -n "$3" ]; then kill -s "$3" "$pid" 2>/dev/null; else echo "$pid"; fi
done
exit 0
`;

/**
 * Unmounts without the agent, and ends at once who still has a copy of the disk. The number of the disk is read from
 * the table, because the disk may have come after the dead man's switch was armed. Servers of exports need none of
 * this.
 *
 * `$1` is the path as the kernel writes it, `$2` the path itself, and `$3` a process to spare.
 */
const UNMOUNT = `number=$(grep -F -- " $1 " /proc/self/mountinfo | awk '
  BEGIN { place = ARGV[1]; ARGC = 1 }
  $5 == place { for (i = 7; $i != "-"; i++); number = $(i + 2) ~ "^/dev/" ? $3 : "" }
  END { print number }
' "$1")
umount -- "$2" || exit
if [ -z "$number" ]; then exit 0; fi
set -- "$number" "$3" KILL
${COPIES}`;

/** Returns the command line with which the dead man's switch unmounts. */
export function unmountForGood(path: string): CommandLine {
  return ["sh", "-c", UNMOUNT, "mount-end", escaped(path), path, String(Deno.pid)];
}

/** Returns the command line that prints the numbers of the processes with a copy, one on each line. */
export function listCopies(number: string): CommandLine {
  return ["sh", "-c", COPIES, "mount-copies", number, String(Deno.pid), ""];
}

/** Returns the command line that sends them a signal. */
export function endCopies(number: string, signal: "TERM" | "KILL"): CommandLine {
  return ["sh", "-c", COPIES, "mount-copies", number, String(Deno.pid), signal];
}

/** Returns the command line that prints the numbers of the processes, one on each line. */
export function listUsers(path: string): CommandLine {
  return command(path, "");
}

/** Returns the command line that sends them a signal. This process is spared. */
export function endUsers(path: string, signal: "TERM" | "KILL"): CommandLine {
  return command(path, signal);
}

function command(path: string, signal: string): CommandLine {
  const pattern = path.replace(/[\\*?[\]]/g, "\\$&");
  return ["sh", "-c", SCRIPT, "mount-users", escaped(path), pattern, path, String(Deno.pid), signal];
}
