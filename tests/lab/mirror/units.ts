/**
 * The systemd units of a server in the mirror lab: its database, and the port through which the lab observes it.
 * That port starts no program for each request, which is slow in a guest.
 *
 * @module
 */

/** Each line to this port is answered with the mounts, the database's state, DRBD's new events, and a NUL. */
export const SAMPLE_PORT = 2223;

const DATABASE = `exec setpriv --reuid postgres --regid postgres --clear-groups \\
  /usr/lib/postgresql/15/bin/postgres -D /data/db -c config_file=/etc/db/postgresql.conf
`;

/** `fsync` and `synchronous_commit` keep their defaults: a row is acknowledged when the disk has it. */
const SETTINGS = `listen_addresses = '*'
hba_file = '/etc/db/pg_hba.conf'
ident_file = '/dev/null'
shared_buffers = 8MB
max_wal_size = 32MB
min_wal_size = 32MB
autovacuum = off
recovery_init_sync_method = syncfs
`;

/** Returns the files of a server, by their paths. */
export function serverFiles(): Record<string, string> {
  const units = "/etc/systemd/system";
  return {
    // As disks without a write cache. With one, DRBD 8.4 can lose track of a flush (`plugins/mirror-disk/monitor.ts`).
    "/etc/tmpfiles.d/disks.conf": "w /sys/block/ubd?/queue/write_cache - - - - write through\n",
    "/etc/db/start": DATABASE,
    "/etc/db/postgresql.conf": SETTINGS,
    "/etc/db/pg_hba.conf": "host all all all trust\n",
    // As in "Starting the Database Server" of PostgreSQL's manual.
    [`${units}/db.service`]:
      "[Service]\nType=notify\nExecStart=/bin/sh /etc/db/start\nKillMode=mixed\nKillSignal=SIGINT\n",
    "/opt/lab/look": `while read -r _; do
      # In real time, so that each event is in the pipe before this shell runs again. Baton must load the module itself.
      if [ -z "$events" ] && read -r module </sys/module/drbd/initstate && [ $module = live ]; then
        exec {events}< <(exec chrt --fifo 1 drbdsetup events2 all)
      fi
      drbd=
      while [ -n "$events" ] && read -t 0 -u $events && read -ru $events line; do drbd+=$'\\n'$line; done
      read -rd '' mounts </proc/mounts
      db=/sys/fs/cgroup/system.slice/db.service frozen= runnable=
      read -r frozen <$db/cgroup.freeze
      # A process can run unless it is exiting (flag 4) or has a pending SIGKILL (bit 256).
      while [ -z "$runnable" ] && read -r pid; do
        read -ra stat </proc/$pid/stat && ((!(stat[8] & 4) && !(stat[30] & 256))) && runnable=1
      done <$db/cgroup.procs
      printf 'frozen:%s runnable:%s %s\\0' "$frozen" "$runnable" "\${mounts//$'\\n'/ }$drbd"
    done`,
    [`${units}/look.socket`]:
      `[Socket]\nListenStream=${SAMPLE_PORT}\nAccept=yes\nNoDelay=yes\n[Install]\nWantedBy=sockets.target\n`,
    [`${units}/look@.service`]:
      "[Service]\nExecStart=-/bin/bash /opt/lab/look\nStandardInput=socket\nStandardError=null\n",
  };
}
