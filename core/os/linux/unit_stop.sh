# shellcheck shell=sh
# Stops or kills a systemd unit with its family (unit_family.ts), without the agent.
#
# Arguments: ACTION SERVICE HOLD BARS MOUNTS CLIENTS LOCKS SKIPS
#   ACTION   stop: stop it and wait for its processes; keep: stop it and let them stay; kill
#   HOLD     its hold (unit_order.ts)
#   BARS     the folder of the flags that bar a start (unit_bar.ts)
#   MOUNTS   the possible mount points of cgroups
#   CLIENTS  the programs that only ask another manager to run a service
#   LOCKS    the lock files of package managers (package_manager.ts)
#   SKIPS    the folder of the package bars (unit_bar.ts)
#
# A kill succeeds only if it has fenced the service: all of its processes were sent SIGKILL, and its stop is queued.
#
# Time is short, so this uses built-ins where it can. Lists are split at spaces on purpose, with globbing off.
# shellcheck disable=SC2086
set -f
export LC_ALL=C
action=$1 service=$2 hold=$3 bars=$4 mounts=$5 clients=$6 locks=$7 skips=$8
units='' cgroups=''               # the family, triggers first
killable='' killable_cgroups=''   # those that a kill ends
fenced='' fenced_cgroups=''       # those that were paused or killed before (unit_fence.ts)
unreached='' parents=''          # those whose work a kill does not end; those that may only group their parts
kin='' up='' queued='' mode=replace

# Asks systemd about units and records them. Sets `up` if one is not down.
show() {
  shown=$(systemctl show -p Id,LoadState,ActiveState,Job,ControlGroup,ConsistsOf,TriggeredBy,Triggers \
    -p RemainAfterExit,ControlPID,MainPID,FreezerState -- "$@") || exit 1
  id='' cgroup='' near='' triggers='' remains='' freezer='' parts='' main=0
  while IFS= read -r line; do
    value=${line#*=}
    case $line in
      Id=*) id=$value ;;
      LoadState=*) load=$value ;;
      ActiveState=*) state=$value ;;
      Job=*) job=$value ;;
      ControlGroup=*) cgroup=$value ;;
      MainPID=*) main=$value ;;
      ConsistsOf=*) near="$near $value" parts=$value ;;
      TriggeredBy=*) near="$near $value" ;;
      Triggers=*) triggers=$value ;;
      RemainAfterExit=*) remains=$value ;;
      ControlPID=*) control=$value ;;
      FreezerState=*) freezer=$value ;;
      '') record; id='' cgroup='' near='' triggers='' remains='' freezer='' parts='' main=0 ;;
    esac
  done <<END
$shown

END
}

# Adds the unit that `show` has just read to the lists.
record() {
  case $id in
    '') return ;;
    # During a shutdown, an ordinary stop would wait for the agent.
    shutdown.target | "$hold") [ -z "$job" ] || mode=ignore-dependencies; return ;;
    *.socket | *.timer | *.path) near="$near $triggers" ;;
  esac
  case $state in
    inactive | failed) [ "$load" != not-found ] || return ;;
    *) up=$id ;;
  esac
  [ -z "$job" ] || queued=$id
  case " $units " in *" $id "*) return ;; esac
  if [ -n "$triggers" ]; then units="$id $units"; else units="$units $id"; fi
  kin="$kin $near"
  # Older versions of systemd forget the cgroup of a stopped service, whatever is left in it.
  case $cgroup:$id in
    :*@*.service)
      rest=${id%%@*} slice=''
      while [ "${rest#*-}" != "$rest" ]; do slice=$slice${rest%%-*}'\x2d' rest=${rest#*-}; done
      cgroup=/system.slice/system-$slice$rest.slice/$id ;;
    :*.service) cgroup=/system.slice/$id ;;
  esac
  cgroups="$cgroups $cgroup"
  if is_fenced; then
    fenced="$fenced $id" fenced_cgroups="$fenced_cgroups $cgroup"
  elif [ "$action" != kill ]; then
    return
  elif runs_elsewhere; then
    if [ -n "$parts" ] && [ -z "$pids" ]; then parents="$parents $id"; else unreached="$unreached $id"; fi
    return
  elif has_escaped; then
    unreached="$unreached $id"
  fi
  killable="$killable $id" killable_cgroups="$killable_cgroups $cgroup"
}

# Succeeds if the current unit is barred, or frozen by something other than `systemctl freeze`.
is_fenced() {
  [ ! -e "$bars/$id" ] || return 0
  members $cgroup
  for folder in $folders; do
    case $freezer:$folder in
      */baton-paused) ;;
      frozen:* | freezing:*) continue ;;
      *"$cgroup") ;;
      *) continue ;;
    esac
    { read -r value <"$folder/cgroup.freeze"; } 2>/dev/null && [ "$value" = 1 ] && return 0
  done
  return 1
}

# Succeeds if another manager runs the service of the current unit. A kill would end only its client or its stop command,
# and systemd would call the unit down while the service lives. Such a unit has a client, or stays active with no
# process outside the session of its stop command. Also sets `logins` and `ppids` for `has_escaped`.
runs_elsewhere() {
  logins='' ppids='' empty=$remains
  [ "$up" = "$id" ] && [ -n "$cgroup" ] || return 1
  members $cgroup
  for pid in $pids; do
    { IFS= read -r stat <"/proc/$pid/stat"; } 2>/dev/null || continue
    program=${stat#*\(}
    case " $clients " in *" ${program%\)*} "*) return 0 ;; esac
    case ${program%\)*} in su | runuser | sudo) logins="$logins $pid" ;; esac
    set -- ${stat##*\) }
    ppids="$ppids $2"
    [ "$4" = "$control" ] || empty=''
  done
  [ "$empty" = yes ]
}

# Succeeds if the current unit is no service (a mount, for example), or if its main process or the child of a `su` is
# outside its cgroup.
has_escaped() {
  [ "$up" = "$id" ] || return 1
  case $id in
    *.service) ;;
    *.target) [ -z "$parts" ]; return ;;
    *.socket | *.timer | *.path) return 1 ;;
    *) return 0 ;;
  esac
  case " 0 $pids " in *" $main "*) ;; *) [ ! -e "/proc/$main" ] || return 0 ;; esac
  # Its start may be handing the work on.
  [ "$state:$remains" != activating:yes ] || return 0
  for pid in $logins; do
    case " $ppids " in *" $pid "*) ;; *) return 0 ;; esac
  done
  return 1
}

# Sets `folders` and `pids` to those of the given cgroups and their descendants.
members() {
  folders='' pids=''
  for one; do
    for mount in $mounts; do descend "$mount$one" 2>/dev/null; done
  done
}

descend() {
  [ -e "$1/cgroup.procs" ] || return 0
  folders="$folders $1"
  while read -r pid; do [ "$pid" = 0 ] || pids="$pids $pid"; done <"$1/cgroup.procs"
  set +f
  set -- "$1"/*/
  set -f
  for child; do descend "${child%/}"; done
}

# Kills the fenced units, and only then thaws their cgroups. Exits if a process can't be signalled.
kill_fenced() {
  members $fenced_cgroups
  for pid in $pids; do kill -s KILL "$pid" 2>/dev/null || [ ! -e "/proc/$pid" ] || exit 1; done
  for folder in $folders; do
    [ ! -e "$folder/cgroup.kill" ] || echo 1 >"$folder/cgroup.kill"
    [ ! -e "$folder/cgroup.freeze" ] || echo 0 >"$folder/cgroup.freeze"
    case $folder in */baton-paused) rmdir "$folder" ;; esac
  done 2>/dev/null
}

# Queues the stop first, or systemd would take the kill of a unit without a bar for a crash, and might restart it.
# Stop commands are killed too, and may begin only after a round. An account that may not signal may still ask systemd.
kill_units() {
  [ -z "$up$queued" ] || systemctl stop --no-block --job-mode=$mode -- $units || unreached=$units
  signalled=''
  for _ in 1 2 3 4 5 6 7 8; do
    members $killable_cgroups
    [ -n "$killable" ] && [ -n "$up$pids" ] || return 0
    # A large service takes seconds to exit, and can't act meanwhile.
    [ "$action" = kill ] && all_signalled && return 0
    if { [ -n "$pids" ] && kill -s KILL $pids; } 2>/dev/null || systemctl kill --signal=SIGKILL -- $killable 2>/dev/null
    then signalled=$pids; fi
    up=''
    show $killable
  done
  return 1
}

all_signalled() {
  for pid in $pids; do
    case " $signalled " in *" $pid "*) ;; *) return 1 ;; esac
  done
  [ -n "$pids" ]
}

stop_units() {
  # A start by somebody else cancels the stop.
  for _ in 1 2 3; do
    systemctl stop --job-mode=$mode -- $units && return
    up='' queued=''
    show $units
    [ -n "$up$queued" ] || return 0
  done
  exit 1
}

# Sets `manager` to the process of a running package manager. Fails if there is none.
find_package_manager() {
  holders=''
  while read -r _ kind _ access pid _; do
    [ "$kind $access" = "POSIX WRITE" ] || continue
    case "$holders " in *" $pid "*) ;; *) holders="$holders $pid" ;; esac
  done </proc/locks
  for lock in $locks; do
    [ -e "$lock" ] || continue
    for manager in $holders; do
      set +f
      set -- "/proc/$manager/fd/"*
      set -f
      # shellcheck disable=SC3013
      for fd; do [ "$fd" -ef "$lock" ] && return 0; done
    done
  done
  return 1
}

show "$service" "$hold" shutdown.target
while :; do
  names=''
  for name in $kin; do
    # A name with a backslash is quoted.
    case $name in \"*) name=${name#?}; name=$(printf %b "${name%?}") ;; esac
    case " $units $names " in *" $name "*) ;; *) names="$names $name" ;; esac
  done
  [ -n "$names" ] || break
  kin=''
  show $names
done
[ -n "$units" ] || exit 0

# Before any stop, because systemd would thaw them.
kill_fenced
if [ "$action" = kill ]; then
  kill_units || exit 1
  # Debian's postgresql only groups its parts. nfs-server has parts too, but its stop commands end kernel threads.
  if [ -n "$parents" ]; then
    shown=$(systemctl show -p ExecStop,ExecStopPost -- $parents) || exit 1
    case $shown in *path=*) unreached="$unreached$parents" ;; esac
  fi
  [ -n "$unreached" ] || exit 0
  echo "killing processes is not enough to stop these units:$unreached" >&2
  exit 1
fi
[ -z "$fenced" ] || kill_units
stop_units
# The search must not delay the stop, so a start that came in between needs a second one.
if [ -d "$bars" ] && find_package_manager 2>/dev/null && mkdir -p "$skips"; then
  for id in $units; do ln -sfn "/proc/$manager" "$skips/$id"; done
  stop_units
fi
if [ "$action" != keep ]; then
  while members $cgroups; [ -n "$pids" ]; do sleep 0.02 2>/dev/null || sleep 1; done
fi
if [ -n "$fenced" ]; then
  kill_fenced
  # Refused starts count against the start limit.
  systemctl reset-failed -- $units 2>/dev/null
fi
for id in $units; do [ ! -e "$bars/$id" ] || rm -f "$bars/$id"; done
