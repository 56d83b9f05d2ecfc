/**
 * The command lines that stop and kill the family of a unit (`unit_family.ts`) without the agent, for the dead man's
 * switch. Their text is fixed; names are arguments. They ask systemd a few times and otherwise use only what the shell
 * has built in, because an emergency has a fraction of a second for both.
 *
 * @module
 */
import type { CommandLine } from "../exec.ts";
import { ENGINE_CLIENTS } from "../engine_clients.ts";
import { holdOf, SHUTDOWN } from "./unit_order.ts";
import { CGROUP_MOUNTS } from "./unit_family.ts";

/**
 * - `look NAME...` adds the units to `units`, triggers first, their cgroups to `cgroups`, and their kin to `kin`. It sets
 *   `up` if one is not down, and `mode` if the machine shuts down: see `unit_order.ts`.
 * - `members CGROUP...` puts their processes into `pids`.
 * - `isSpared` is the script's own. It keeps a unit out of `cgroups` and `ours`.
 */
const FAMILY = `set -f
export LC_ALL=C
service=$1 hold=$2 units= ours= cgroups= kin= up= mode=replace
look() {
  shown=$(systemctl show -p Id,LoadState,ActiveState,Job,ControlGroup,ConsistsOf,TriggeredBy,Triggers \\
    -p RemainAfterExit,ControlPID -- "$@") || exit 1
  id= cgroup= near= triggers= remains=
  while IFS= read -r line; do
    value=\${line#*=}
    case $line in
      Id=*) id=$value ;;
      LoadState=*) load=$value ;;
      ActiveState=*) state=$value ;;
      Job=*) job=$value ;;
      ControlGroup=*) cgroup=$value ;;
      ConsistsOf=* | TriggeredBy=*) near="$near $value" ;;
      Triggers=*) triggers=$value ;;
      RemainAfterExit=*) remains=$value ;;
      ControlPID=*) control=$value ;;
      '') note; id= cgroup= near= triggers= remains= ;;
    esac
  done <<END
$shown

END
}
note() {
  case $id in
    '') return ;;
    ${SHUTDOWN} | "$hold") [ -z "$job" ] || mode=ignore-dependencies; return ;;
    *.socket) near="$near $triggers" ;;
  esac
  case $state in
    inactive | failed) [ "$load" != not-found ] || return ;;
    *) up=$id ;;
  esac
  case " $units " in *" $id "*) return ;; esac
  if [ -n "$triggers" ]; then units="$id $units"; else units="$units $id"; fi
  kin="$kin $near"
  case $cgroup:$id in
    :*@*.service)
      rest=\${id%%@*} slice=
      while [ "\${rest#*-}" != "$rest" ]; do slice=$slice\${rest%%-*}'\\x2d' rest=\${rest#*-}; done
      cgroup=/system.slice/system-$slice$rest.slice/$id ;;
    :*.service) cgroup=/system.slice/$id ;;
  esac
  isSpared || ours="$ours $id" cgroups="$cgroups $cgroup"
}
below() {
  [ -e "$1/cgroup.procs" ] || return 0
  while read -r pid; do [ "$pid" = 0 ] || pids="$pids $pid"; done <"$1/cgroup.procs"
  set +f
  set -- "$1"/*/
  set -f
  for folder; do below "\${folder%/}"; done
}
members() {
  pids=
  for one; do
    for mount in ${CGROUP_MOUNTS.join(" ")}; do below "$mount$one" 2>/dev/null; done
  done
}
look "$service" "$hold" ${SHUTDOWN}
while :; do
  names=
  for name in $kin; do
    case $name in \\"*) name=\${name#?}; name=$(printf %b "\${name%?}") ;; esac
    case " $units $names " in *" $name "*) ;; *) names="$names $name" ;; esac
  done
  [ -n "$names" ] || break
  kin=
  look $names
done
[ -n "$units" ] || exit 0
`;

const STOP = `isSpared() { false; }
${FAMILY}
if ! systemctl stop --job-mode=$mode -- $units; then
  up=
  look $units
  [ -z "$up" ] || exit 1
fi
[ "$3" != keep ] || exit 0
while members $cgroups; [ -n "$pids" ]; do sleep 0.02 2>/dev/null || sleep 1; done
`;

/**
 * The stop is queued first: without it, systemd takes the kill for a crash and may restart the unit. Its stop commands
 * are members too, and may begin only after a round. An account that may not signal the processes may ask systemd.
 *
 * A unit whose service runs under another manager is spared: its kill would end only the client, or the stop command,
 * and systemd would call the unit down beside a service that lives. Only its own stop ends it. Such a unit has the
 * client of an engine, or stays active with no process but those of its stop command, which lead a session.
 */
const KILL = `isSpared() {
  [ "$up" = "$id" ] && [ -n "$cgroup" ] || return 1
  members $cgroup
  for pid in $pids; do
    { IFS= read -r stat <"/proc/$pid/stat"; } 2>/dev/null || continue
    program=\${stat#*(}
    case \${program%)*} in ${ENGINE_CLIENTS.join(" | ")}) return 0 ;; esac
    set -- \${stat##*) }
    [ "$4" = "$control" ] || remains=
  done
  [ "$remains" = yes ]
}
${FAMILY}
[ -z "$up" ] || systemctl stop --no-block --job-mode=$mode -- $units
for round in 1 2 3 4 5 6 7 8; do
  members $cgroups
  [ -n "$ours" ] && [ -n "$up$pids" ] || exit 0
  { [ -n "$pids" ] && kill -s KILL $pids; } 2>/dev/null || systemctl kill --signal=SIGKILL -- $ours 2>/dev/null
  up=
  look $ours
done
exit 1
`;

/** Returns the command that stops a family, and waits until none of its processes is left, unless they may stay. */
export function stopCommand(service: string, keepsLeftovers: boolean): CommandLine {
  return ["sh", "-c", STOP, "stop-service", service, holdOf(service), keepsLeftovers ? "keep" : "end"];
}

/** Returns the command that kills all processes of a family, which also ends a stop in progress. */
export function killCommand(service: string): CommandLine {
  return ["sh", "-c", KILL, "kill-service", service, holdOf(service)];
}
