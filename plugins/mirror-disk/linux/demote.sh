# shellcheck shell=sh
# Unmounts and demotes a mirror; demote.ts explains the steps and the modes. The times are tenths of a second:
# `patience` before it uses force, `closing` for a detached disk to close, and `limit` for everything.
name=$1 devices=$2 leaving=$3 patience=$4 closing=$5 limit=$6 mode=$7 raw=${8-}
folder=${leaving%/*}
case $mode in
  deadline) unleased=1 hurried=1 ;;
  fenced) unleased=1 hurried= ;;
  *) unleased='' hurried= ;;
esac
minors=
for device in $devices; do minors="$minors ${device#/dev/drbd}"; done
# Finds the latest mount, because it may lie on an earlier one.
where() {
  at=
  while read -r what place _; do
    case " $devices " in *" $what "*) at=$place ;; esac
  done </proc/self/mounts
  [ -n "$at" ]
}
# attached: the volumes that can still write to their disks. open: DRBD has not closed all disks yet.
look() {
  primary='' held='' attached='' open='' seen=
  # Version 8 says it all in a file. Each program that need not start counts when the machine is overloaded.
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
    # Version 9 has more words between the two.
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
runs() {
  IFS= read -r line <"/proc/$1/stat" || return 1
  case ${line##*) } in Z* | X*) return 1 ;; esac
} 2>/dev/null
# Returns whether a process waits for a write that will never end. Nothing can kill it, so it keeps the device busy.
waits() {
  if runs "$unmounting" || where; then
    if [ -n "$held" ]; then
      # Without a lease, no vote will release the writes.
      [ -n "$unleased" ] || [ "$spent" -ge "$patience" ]
    else
      # DRBD may not have noticed yet that the other server is lost. Without a deadline, a slow disk is waited for.
      [ -n "$hurried" ] && [ -z "$gave_up" ] && runs "$unmounting" && [ "$spent" -ge "$patience" ]
    fi
  else
    # A mount disappears from the table before all is written: an unmount that an earlier try has begun may still wait.
    { [ -n "$held" ] || { [ -n "$hurried" ] && [ -z "$gave_up" ]; }; } && [ "$spent" -ge $((patience + 10)) ]
  fi
}
# drbdadm does nothing if any of its files is wrong. Version 8 wants the number, version 9 the name.
demote() {
  drbdadm secondary "$name" || {
    [ $? = 10 ] && for minor in $minors; do drbdsetup secondary "$minor" || drbdsetup secondary "$name" || return; done
  }
}
# By device, because a folder on which nothing is mounted stands for the whole system. Replaces its subshell.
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
  # An earlier try may have come this far.
  if [ -n "$attached" ]; then
    # DRBD reports the writes that are in flight as errors of the disk.
    : >"$leaving"
    for minor in $attached; do drbdsetup detach "$minor" --force; done
  fi
  # Until DRBD has closed the disk, it would write there that the data has a new history.
  while look && [ -z "$attached" ] && [ -n "$open" ] && [ "$closing" -gt 0 ]; do
    closing=$((closing - 1))
    sleep 0.1
  done
  if [ -n "$attached" ]; then
    # The waiting writes would get onto the disk, and be confirmed.
    rm -f "$leaving"
    return 1
  fi
  # A mirror that holds back writes has lost its connection already.
  if [ -z "$held" ]; then drbdadm disconnect --force "$name"; fi
  for minor in $minors; do drbdsetup resume-io "$minor"; done
}
if [ "$mode" = kill ]; then
  give_up
  exit
fi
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
# A search for users that outlived this script could kill the next start of the service.
end_search() { if runs "$signalling"; then kill -s KILL "$signalling"; fi; }
trap end_search EXIT
while look && [ -n "$primary" ] || where; do
  if waits; then
    give_up || exit 1
  elif runs "$unmounting"; then
    :
  elif where; then
    # The group has stopped its own programs. Somebody's shell in a folder of the data must not keep it from moving.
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
    # Beside this script: no signal ends it while it waits for a write.
    umount "$at" </dev/null &
    unmounting=$!
  elif demote && look && [ -z "$primary" ]; then
    # For shutdown.ts. Unlike `:`, `true` does not end the script if the disk is full.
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
  # Something that looks at new devices may hold it open for a moment.
  [ "$spent" -lt "$limit" ] || exit 1
  spent=$((spent + 1))
  sleep 0.1
done
rm -f "$leaving"
