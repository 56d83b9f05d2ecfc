# shellcheck shell=sh
# Unmounts and demotes a DRBD mirror. If DRBD has suspended writes, it uses force: it kills the processes that use the
# data, detaches the disk and fails the writes. demote.ts explains why, and the modes. Times are in tenths of a second:
# `patience` is the wait before force is used, `closing` the wait for a detached disk to close, and `limit` the total.
# `leaving` is a marker file, by which DRBD's handler knows that the disk was detached on purpose.
name=$1 devices=$2 leaving=$3 patience=$4 closing=$5 limit=$6 mode=$7 raw=${8-}
folder=${leaving%/*}
# unleased: the server has lost its lease. hurried: it also uses force on a slow unmount.
case $mode in
  deadline) unleased=1 hurried=1 ;;
  fenced) unleased=1 hurried= ;;
  *) unleased='' hurried= ;;
esac
minors=
for device in $devices; do minors="$minors ${device#/dev/drbd}"; done
# Sets `at` to the mirror's latest mount point, which may be inside an earlier one. Fails if nothing is mounted.
where() {
  at=
  while read -r what place _; do
    case " $devices " in *" $what "*) at=$place ;; esac
  done </proc/self/mounts
  [ -n "$at" ]
}
# Reads DRBD's state into variables. primary: this server is primary. held: writes are suspended.
# attached: the volumes that can still write to their disks. open: DRBD has not closed all disks yet.
# seen: this is DRBD 8.
look() {
  primary='' held='' attached='' open='' seen=
  # DRBD 8 has the whole state in a file. That saves starting a program, which matters on an overloaded machine.
  while read -r number words; do
    case "$minors " in *" ${number%:} "*) seen=1 ;; *) continue ;; esac
    case $words in *ro:Primary/*) primary=1 ;; esac
    case $words in
      *ds:Diskless/* | *Unconfigured) ;;
      *ds:Failed/*) open=1 ;;
      *) open=1 attached="$attached ${number%:}" ;;
    esac
    case ${words##* } in s*) held=1 ;; esac
  done </proc/drbd
  if [ -n "$seen" ]; then return; fi
  now=$(drbdsetup events2 --now "$name")
  case $now in *"resource name:$name role:Primary"*) primary=1 ;; esac
  for minor in $minors; do
    # DRBD 9 has more fields between `minor:` and `disk:`.
    disk=${now#*" minor:$minor"[!0-9]}
    disk=" $disk"
    case ${disk#*" disk:"} in
      Diskless*) ;;
      Failed* | Detaching*) open=1 ;;
      *) open=1 attached="$attached $minor" ;;
    esac
  done
  case $now in
    *"role:Primary suspended:no-"*) held=1 ;;
    *"role:Primary suspended:no"*) ;;
    *"role:Primary suspended:"*) held=1 ;;
  esac
} 2>/dev/null
# Returns whether the process with this ID is alive.
runs() {
  IFS= read -r line <"/proc/$1/stat" || return 1
  case ${line##*) } in Z* | X*) return 1 ;; esac
} 2>/dev/null
# Returns whether force is needed, because a process waits for a write that will never complete. Such a process can't
# be killed, so it keeps the device busy.
waits() {
  if runs "$unmounting" || where; then
    if [ -n "$held" ]; then
      # Without a lease, the voters will never let the writes resume.
      [ -n "$unleased" ] || [ "$spent" -ge "$patience" ]
    else
      # DRBD may not have noticed yet that the peer is lost. Without a deadline, wait for a slow disk.
      [ -n "$hurried" ] && [ -z "$gave_up" ] && runs "$unmounting" && [ "$spent" -ge "$patience" ]
    fi
  else
    # A mount leaves the table before its data is flushed, so the unmount of an earlier attempt may still be waiting.
    { [ -n "$held" ] || { [ -n "$hurried" ] && [ -z "$gave_up" ]; }; } && [ "$spent" -ge $((patience + 10)) ]
  fi
}
# drbdadm exits with 10 if any of its configuration files is invalid. The fallback, drbdsetup, takes the minor number in
# DRBD 8 and the name in DRBD 9.
demote() {
  drbdadm secondary "$name" || {
    [ $? = 10 ] && for minor in $minors; do drbdsetup secondary "$minor" || drbdsetup secondary "$name" || return; done
  }
}
# Signals the processes that use the data. Selects them by device, because a directory with nothing mounted on it would
# select all users of the root file system. Call it in a subshell, because it ends with exec.
signal_users() {
  # shellcheck disable=SC2086 # A list of paths without blanks.
  if [ -n "$raw" ]; then fuser -s -k "$@" $devices; fi
  # shellcheck disable=SC2086 # A list of paths without blanks.
  exec fuser -s -k "$@" -m $devices
}
# Kills the users of the data, and then fails the writes that they wait for.
give_up() {
  (signal_users)
  # That took time, in which the link may have come back.
  look
  if [ -z "$primary" ] || [ -z "$held$hurried" ]; then return 0; fi
  gave_up=1
  # An earlier attempt may have detached the disks already.
  if [ -n "$attached" ]; then
    # DRBD reports the writes in flight as disk errors, so set the marker first.
    : >"$leaving"
    for minor in $attached; do drbdsetup detach "$minor" --force; done
  fi
  # Until DRBD has closed the disk, resuming writes would record a new data generation on it.
  while look && [ -z "$attached" ] && [ -n "$open" ] && [ "$closing" -gt 0 ]; do
    closing=$((closing - 1))
    sleep 0.1
  done
  if [ -n "$attached" ]; then
    # Don't resume: the pending writes would reach the disk, and be acknowledged.
    rm -f "$leaving"
    return 1
  fi
  # If writes are suspended, the connection is already lost.
  if [ -z "$held" ]; then drbdadm disconnect --force "$name"; fi
  # DRBD 9 would report success for a write that has reached only the local disk. The first option fails it instead,
  # and a change of the second makes DRBD apply that at once. The agent restores both when it attaches the disk.
  if [ -z "$seen" ]; then drbdsetup resource-options "$name" --on-no-data-accessible=io-error --on-no-quorum=io-error; fi
  for minor in $minors; do drbdsetup resume-io "$minor"; done
}
if [ "$mode" = kill ]; then
  give_up
  exit
fi
# Refuse the pending requests of DRBD's handler to resume writes (see handler.ts).
for asked in "$folder"/asked.*; do
  if [ -e "$asked" ]; then : >"$folder/no.${asked##*.}"; fi
done
if [ "$mode" = abandon ]; then
  look
  if [ -n "$held" ]; then give_up; fi
  rm -f "$leaving"
  exit
fi
spent=0 tried='' tries=0 unmounting=0 signalling=0 gave_up=
# A fuser that outlived this script could kill the service after its next start.
end_search() { if runs "$signalling"; then kill -s KILL "$signalling"; fi; }
trap end_search EXIT
while look && [ -n "$primary" ] || where; do
  if waits; then
    give_up || exit 1
  elif runs "$unmounting"; then
    :
  elif where; then
    # The group has stopped its own programs. A user's shell in a directory on the mirror must not block the move.
    if [ "$at" != "$tried" ]; then tried=$at tries=0; fi
    tries=$((tries + 1))
    case $tries in
      10)
        end_search
        signal_users -TERM &
        signalling=$!
        ;;
      [4-9]0 | ??0)
        if ! runs "$signalling"; then
          signal_users &
          signalling=$!
        fi
        ;;
    esac
    # In the background, because no signal interrupts it while it waits for a write.
    umount "$at" </dev/null &
    unmounting=$!
  elif demote && look && [ -z "$primary" ]; then
    # A marker for shutdown.ts. Unlike `:`, `true` does not abort the script if the disk is full.
    if [ "$mode" = patient ]; then true >"$folder/handed-over"; fi
    break
  elif [ -n "$raw" ]; then
    # A process that has the device open keeps it from being demoted.
    tries=$((tries + 1))
    case $tries in
      10) (signal_users -TERM) ;;
      [4-9]0 | ??0) (signal_users) ;;
    esac
  fi
  runs "$signalling" || signalling=0
  # Keep retrying: a program that probes new devices may hold this one open for a moment.
  [ "$spent" -lt "$limit" ] || exit 1
  spent=$((spent + 1))
  sleep 0.1
done
rm -f "$leaving"
