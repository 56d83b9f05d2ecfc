# shellcheck shell=sh
# The dead man's switch on Linux. It is a shell because it waits beside every active group and must cost little memory.
# guard_script.ts starts it, and switch_lines.ts lists what the agent sends. Once it has fired, it follows the rules
# of switch_run.ts and the phases of core/cluster/stopping/executor.ts. tests/integration/os/switch_plan_test.ts runs
# against both.
#
# Times are ticks (10 ms) since the boot. A set is a string of words with a space on both sides of each.
# Descriptors: 0 from the agent; 3 to the agent, which takes its end for the end of the switch; 4 and 5 the events;
# 6 to the waiting `ip`; 7 a pipe that stays empty, to sleep on.

# A service manager terminates what is left of a dead agent just when the commands have to run. They inherit this.
trap '' HUP INT TERM
unset BATON_SWITCH
exec 3>&1 >/dev/null 2>&1
newline='
'

## The plan

# The settings, which guard_script.ts explains. They arrive as quoted assignments, after the number of their bytes.
switch_name='' line_bytes='' mark='' cgroup='' resource_ending='' entries='' ip_batch='' pid_file=''
tags='' user_changes='' fence_files=''
shares=0 pool=0 stop_time=0 overtime=0 reap_time=0 kills_first=''
addresses_share=0 stops_share=0 kill_share=0 confirm_share=0 grace_share=0
power_action='' power_ways='' other_action='' other_ways='' way_time=0 later_file='' reason_file=''
release_command='' release_input='' release_time=0
# The fields of the current entry.
resource=0 name='' shown='' fenced_by='' by_others='' address='' storage='' programs='' awaits_members=''
stop_command='' stop_input='' stop_variables='' stop_folder='' kill_commands='' fence_file='' in_batch='' normal_time=0

# `read` takes one byte at a time from a pipe, which is too slow for a plan with scripts in it.
IFS= read -r count && text=$(head -c "$count") || exit 1
case $text in *' # end of the plan') ;; *) exit 1 ;; esac
eval "$text"
text=''
printf %s "$switch_name" >/proc/$$/comm

## Arming

# has SET WORD
has() {
  case $1 in *" $2 "*) return 0 ;; esac
  return 1
}

# without SET WORD: sets $rest.
without() {
  rest=$1
  if has "$1" "$2"; then rest="${1%%" $2 "*} ${1#*" $2 "}"; fi
}

# Opens both ends of a new pipe as descriptor 7. A here-document is a pipe, except in bash before 5.1.
open_pipe() {
  exec 7<<END
.
END
  if [ -p /proc/self/fd/7 ]; then exec 7<>/proc/self/fd/7 && read -r line <&7; else eval 'exec 7<> <(:)'; fi
}
open_pipe && exec 4<&7 5>/proc/self/fd/7 && open_pipe && exec 6>&7 && open_pipe || exit 1

# Some versions of `timeout` take whole seconds only.
timeout_takes=''
if command -v timeout; then
  if timeout -s KILL 0.9 true 3>&-; then timeout_takes=fractions; else timeout_takes=seconds; fi
fi

# POSIX has no `read -t`; bash and BusyBox do. Without it and without `timeout`, only the agent's death is noticed.
# shellcheck disable=SC3045
if (read -r -t 1 line) </dev/null || [ $? -eq 1 ]; then
  read_within() { IFS= read -r -t "$1" line; }
  doze() { read -r -t "$1" line <&7; }
else
  doze() { sleep "$1" || sleep 1; }
  if [ -n "$timeout_takes" ]; then
    read_within() { line=$(timeout -s KILL "$1" dd bs="$line_bytes" count=1 3>&-) && [ -n "$line" ]; }
  else
    read_within() { IFS= read -r line; }
  fi
fi

echo "armed $$" >&3

## Following the agent

agent_programs=' ' excused=' ' silence='' deadline='' hurried='' agent_fenced='' settled='' parts='' ip_waits=''
fires_at=''
follow_line() {
  word=${line%% *} value=${line#* }
  value=${value%% *}
  case $word in
    disarm) exit 0 ;;
    alive) silence=$value ;;
    by) deadline=$value ;;
    at) fires_at=$value settled='' ;;
    down) has "$excused" "$value" || excused="$excused$value " ;;
    up) without "$excused" "$value" && excused=$rest ;;
    hurry) hurried=1 ;;
    fenced) agent_fenced=1 ;;
    calm) hurried='' agent_fenced='' ;;
    other) power_action=$other_action power_ways=$other_ways ;;
    settled) settled=1 ;;
    unsettled) settled='' ;;
    unseal) parts='' ;;
    seal) parts=$parts$value ;;
    sealed) release_input=$parts ;;
    begun) agent_programs="$agent_programs$value " ;;
    ended) without "$agent_programs" "$value" && agent_programs=$rest ;;
  esac
}
while [ -z "$fires_at" ]; do
  if [ -n "$silence" ]; then read_within "$silence"; else IFS= read -r line; fi
  read_status=$?
  [ "$read_status" -eq 0 ] || break
  follow_line
  # A slow machine can't start `ip` within the stop time, so one waits. By the first line, the agent has moved this
  # process out of its own cgroup.
  if [ -n "$ip_batch" ] && [ -z "$ip_waits" ]; then
    ip -oneline -force -batch - </proc/self/fd/6 >&5 3>&- 4<&- 5>&- 6>&- 7<&- &
    ip_waits=1
  fi
done

clock() { read -r now line </proc/uptime && now=$((${now%.*} * 100 + 1${now#*.} - 100)); }

# The agent restarts. Its successor sends its lines to the pipe of events, and kills this switch once it has armed its
# own. The clock is read before the lines, so a line that was written before the time was up always counts.
if [ -n "$fires_at" ]; then
  exec 3>/dev/null
  agent_programs=''
  while clock; do
    echo . >&5
    while IFS= read -r line <&4 && [ "$line" != . ]; do follow_line; done
    [ "$now" -lt "$fires_at" ] || break
    doze 0.1
  done
fi

# An agent that still runs gives the group up.
trap '' PIPE
echo fired >&3
trap - PIPE
# A start script would bring up what is being taken down. One that has just begun does not lead its process group yet.
for pid in $agent_programs; do kill -s KILL -- "$pid" "-$pid"; done
printf %s "$ip_batch" >&6
exec 6>&-

## Helpers. The shell parses the rest only now, which saves memory while the switch waits.

# load ENTRY: sets the fields of an entry.
load() { eval "eval \"\$entry_$1\""; }

# Begins every background job.
detach() { exec 3>&- 4<&-; }

# execute COMMAND...: becomes the command, which is killed after $limit ticks if that is set.
execute() {
  # The OOM killer spares the switch, but not its commands.
  echo 0 >/proc/self/oom_score_adj
  case ${limit:+$timeout_takes} in
    fractions) set -- timeout -s KILL "$((limit / 100)).$((limit / 10 % 10))$((limit % 10))" "$@" ;;
    seconds) set -- timeout -s KILL $((limit / 100 + 1)) "$@" ;;
  esac
  exec "$@" 3>&- 4<&- 5>&- 7<&-
}

## Cgroups, with built-ins only

populated() { read -r line <"$1/cgroup.events" && [ "$line" = 'populated 1' ]; }
is_empty() { ! populated "$1"; }

# Kills without thawing. Before Linux 5.14 it signals each process, until it finds no new one.
kill_cgroup() {
  if [ -e "$1/cgroup.kill" ] && echo 1 >"$1/cgroup.kill"; then return 0; fi
  signalled=' '
  for _ in 1 2 3 4 5 6 7 8; do
    is_new=''
    signal_cgroup "$1"
    [ -n "$is_new" ] || return 0
  done
  return 1
}

signal_cgroup() {
  [ -d "$1" ] || return 0
  while read -r pid; do
    has "$signalled" "$pid" && continue
    is_new=1
    if [ "$pid" -gt 0 ] && kill -s KILL "$pid"; then signalled="$signalled$pid "; fi
  done <"$1/cgroup.procs" || is_new=1
  for child in "$1"/*/; do signal_cgroup "${child%/}"; done
}

# all_cgroups FUNCTION [RESOURCE]: calls it for the cgroup of the group or of the current entry's resource, for the
# members that the agent has listed (ServiceFence.file in fencing.ts), and for their login sessions (linux/logins.ts).
# Fails if a call has.
all_cgroups() {
  [ -n "$cgroup" ] || return 0
  "$1" "$cgroup${2:+/$2$resource_ending}"
  result=$?
  for file in $fence_files; do
    [ -z "$2" ] || [ "$file" = "$fence_file" ] || continue
    while read -r word value; do
      [ "$word" != member ] || "$1" "$value" || result=1
    done <"$file"
  done
  for file in /run/systemd/sessions/*; do
    [ -f "$file" ] || continue
    uid='' scope='' label='' opener=''
    while IFS='=' read -r word value; do
      case $word in UID) uid=$value ;; SCOPE) scope=$value ;; DESKTOP) label=$value ;; SERVICE) opener=$value ;; esac
    done <"$file"
    [ -n "$scope" ] || continue
    scope=${cgroup%/*/*}/user.slice/user-$uid.slice/$scope
    if [ "${label#baton:}" = "$label" ] && has "$user_changes" "$opener"; then read_tag "$scope"; fi
    if [ "$label" = "baton$mark${2:-${label#"baton$mark"}}" ]; then "$1" "$scope" || result=1; fi
  done
  return "$result"
}

# read_tag CGROUP: sets $label to that of the first process that has a tag (linux/process_tags.ts).
read_tag() {
  for list in "$1/cgroup.procs" "$1"/*/cgroup.procs; do
    while read -r pid; do
      read -r value <"/proc/$pid/timerslack_ns" && read -r label <"$tags/$value" && return
    done <"$list"
  done
}

# Bars restarts of the current entry's service and kills it (ServiceFence.file in fencing.ts).
fence_service() {
  [ -f "$fence_file" ] || return 1
  result=0
  while read -r word value || [ -n "$word" ]; do
    case $word in
      bar) true >>"$value" || result=1 ;;
      cgroup)
        kill_cgroup "$value" || result=1
        # Nothing in it can run any more, and its ExecStopPost must not be born frozen.
        [ "$result" -ne 0 ] || echo 0 >"$value/cgroup.freeze"
        ;;
    esac || true
  done <"$fence_file" && return "$result"
}

## Members outside the cgroups. Reading /proc may hang, so only tasks do it.

marked() (
  limit=$overtime
  execute grep -lsF -- "BATON_MARK=$mark" /proc/[0-9]*/environ
)

# Sets $found to the processes with the mark, their sessions and their descendants (marked_processes.ts).
find_members() {
  found=' ' sessions=' ' rows=''
  for file in $(marked); do
    file=${file#/proc/}
    found="$found${file%/environ} "
  done
  [ "$found" != ' ' ] || return 0
  read_stat $$
  own_session=$session
  for file in /proc/[0-9]*; do
    pid=${file#/proc/}
    read_stat "$pid" || continue
    rows="$rows $pid:$parent:$session"
    if [ "$session" = "$own_session" ] || ! has "$found" "$pid"; then continue; fi
    if has "$found" "$session" || [ ! -e "/proc/$session" ]; then sessions="$sessions$session "; fi
  done
  grown=1
  while [ -n "$grown" ]; do
    grown=''
    for row in $rows; do
      pid=${row%%:*} row=${row#*:}
      has "$found 1 $$ " "$pid" && continue
      if has "$found" "${row%:*}" || has "$sessions" "${row#*:}"; then found="$found$pid " grown=1; fi
    done
  done
}

# read_stat PID: sets $parent and $session.
read_stat() {
  IFS= read -r line <"/proc/$1/stat" || return 1
  # shellcheck disable=SC2086
  set -- ${line##*) }
  parent=$2 session=$4
  case $parent$session in '' | *[!0-9]*) return 1 ;; esac
  [ "$session" -gt 0 ] || session=$own_session
}

# Succeeds once every member has been sent SIGKILL. One may have started a child meanwhile.
kill_members() {
  killed=' '
  for _ in 1 2 3 4 5 6 7 8; do
    find_members
    is_new=''
    for pid in $found; do
      has "$killed" "$pid" && continue
      is_new=1
      if kill -s KILL "$pid"; then killed="$killed$pid "; fi
    done
    [ -n "$is_new" ] || return 0
  done
  return 1
}

# Succeeds once every member has exited.
reap_members() {
  until all_cgroups kill_cgroup && kill_members && [ "$found" = ' ' ] && all_cgroups is_empty; do
    poll || return 1
  done
}

# Waits for the members of the current entry to exit by themselves.
await_members() {
  # shellcheck disable=SC2086
  while ! all_cgroups is_empty "$name" ||
    { [ -n "$programs" ] && { files=$(marked); [ -n "$files" ]; } &&
      (execute grep -qszxF -- "BATON_RESOURCE=$name" $files); }; do
    poll || return 1
  done
}

poll() {
  doze 0.05
  clock && [ "$now" -lt "$task_until" ]
}

## Tasks. They run in the background and report through the pipe of events, so nothing holds up the deadline.

# start KIND ENTRY UNTIL FUNCTION: begins the task KIND:ENTRY unless it is running.
start() {
  has "$tasks" "$1:$2" && return
  clock
  tasks="$tasks$1:$2 " task_until=$3 limit=$(($3 - now > 1 ? $3 - now : 1))
  if [ "$1" = stop ] && [ -n "$guarding" ] && [ -n "$reason_file" ] && ! has "$fenced" "$2"; then
    { detach; "$4" 8>&1 >/dev/null; printf ' \n%s\n' "$switch_name $?"; } | report_stop "$2" &
  else
    { detach; "$4" 8>&1; echo "$1 $2 $?" >&5; } &
  fi
}

# report_stop ENTRY: reads the standard error of a stop command and then its status, and reports the last lines.
report_stop() {
  detach
  entry=$1
  shift
  while read -r line; do
    case $line in
      '') ;;
      "$switch_name "*)
        # The space ends a character that was cut in two.
        for text; do printf 'stderr %s %.200s \n' "$entry" "$text" >&5; done
        echo "stop $entry ${line#* }" >&5
        ;;
      *) set -- "$@" "$line" && { [ $# -le 5 ] || shift; } ;;
    esac
  done
}

# Runs the stop command of the current entry. Its standard error goes to descriptor 8.
# shellcheck disable=SC2120
run_stop() (
  [ -n "$stop_command" ] || exit 0
  # Its processes are members. Not so for an address, which is removed while the members are killed.
  if [ -z "$address" ] && [ -n "$mark" ]; then
    export BATON_MARK="$mark"
    if [ -n "$programs" ] && [ -n "$cgroup" ]; then
      export XDG_SESSION_DESKTOP="baton$mark$name"
      echo 0 >"$cgroup/$name$resource_ending/cgroup.procs"
    fi
  fi
  [ -z "$stop_variables" ] || eval "export $stop_variables"
  cd "${stop_folder:-.}" || true
  eval "set -- $stop_command"
  if [ -n "$stop_input" ]; then printf %s "$stop_input" | execute "$@" 2>&8 8>&-; else execute "$@" 2>&8 8>&-; fi
)

# shellcheck disable=SC2120
run_kills() {
  eval "set -- $kill_commands"
  result=$(($# == 0))
  for text; do (eval "execute $text") || result=1; done
  return "$result"
}

# A clean-up that has failed, such as the unmount of a busy file system, needs force.
run_kills_and_stop() {
  run_kills
  run_stop
}

# Keeps a job that wakes the switch with empty lines, and ends with it because its pipe then has no reader. It is quick
# only just before the deadline: the switch has a high priority, and would starve its commands on a slow machine.
adjust_ticker() {
  wanted=0.05
  [ -z "$is_fenced" ] || wanted=0.25
  if [ -n "$guarding" ] && [ $((deadline - now)) -le 15 ]; then wanted=0.01; fi
  if [ -z "$guarding" ] && [ -n "$later_job" ]; then kill -s KILL "$later_job"; later_job=''; fi
  [ "$wanted" != "$period" ] || return 0
  [ -z "$ticker" ] || kill -s KILL "$ticker"
  period=$wanted
  { detach; while echo >&5; do doze "$period"; done; } &
  ticker=$!
}

next_event() {
  adjust_ticker
  read -r event subject detail <&4
  case $event in
    stop | kill | members | reap | await | power) without "$tasks" "$event:$subject" && tasks=$rest ;;
  esac
  case $event:$detail in
    stop:0) down="$down$subject " fenced="$fenced$subject " ;;
    stop:*) note_failure ;;
    stderr:*) eval "stderr_$subject=\${stderr_$subject}stderr\\ \$detail\$newline" ;;
    kill:0) if has "$services" "$subject"; then fenced="$fenced$subject "; fi ;;
    members:0) members_can_act='' ;;
    reap:0) reaped=1 ;;
    # The machine is going down.
    power:0) exit 0 ;;
    later:*) if [ "$subject" = $$ ] && [ "$detail" -gt "$deadline" ]; then deadline=$detail; fi ;;
    # The waiting `ip` lists the addresses that are left, and then the loopback interface.
    [0-9]*::inet*) batched='' ;;
    [0-9]*::\<*) fenced="$fenced$batched" && without "$tasks" ip:0 && tasks=$rest ;;
  esac
  [ -z "$event" ] || note_if_fenced
  clock
  [ -n "$guarding" ] && [ "$now" -ge "$deadline" ] || return 0
  # Events that are already in the pipe still count.
  if [ "$event:$subject" = "due:$deadline" ]; then
    guarding=''
    start power 0 "$now" last_resort
  elif [ "$announced" != "$deadline" ]; then
    announced=$deadline
    echo "due $deadline" >&5
  fi
}

note_failure() {
  # A retry that is cut off says less than the failure before it.
  if [ "$detail" -ne 137 ] || ! has "$failed" "$subject"; then
    eval "failure_$subject=status\\ \$detail\$newline\$stderr_$subject"
  fi
  eval "stderr_$subject="
  has "$failed" "$subject" || failed="$failed$subject "
  if has "$excused_entries" "$subject"; then down="$down$subject " settled=''; fi
}

# has_all SET: succeeds if it has every entry.
has_all() {
  for one in $entries; do has "$1" "$one" || return 1; done
}

note_if_fenced() {
  if [ -z "$members_can_act" ] && has_all "$fenced"; then is_fenced=1 guarding=''; fi
}

# await UNTIL TASKS: handles events until the tasks have ended. Fails if the time is over first.
await() {
  clock
  for task in $2; do
    while has "$tasks" "$task"; do
      [ "$now" -lt "$1" ] || return 1
      next_event
    done
  done
}

## The last resort

# The last way has no time limit: a machine that is too slow for every share would otherwise stay on.
last_resort() {
  if [ -n "$reason_file" ]; then write_reason & fi
  eval "set -- $power_ways"
  for text; do
    shift
    clock
    task_until=$((now + way_time)) limit=${1:+$way_time}
    (eval "execute $text")
    result=$?
    # Success is only a promise.
    while [ "$result" -eq 0 ] && clock && [ "$now" -lt "$task_until" ]; do doze 0.01; done
  done
  return "$result"
}

write_reason() {
  text="format 1${newline}action $power_action$newline"
  for entry in $entries; do
    has "$fenced" "$entry" && continue
    load "$entry"
    eval "value=\$failure_$entry"
    text="${text}resource $name${newline}command $shown$newline${value:-status 137$newline}"
  done
  umask 077
  printf %s "$text" >"$reason_file" && exec sync "$reason_file" "${reason_file%/*}"
}

## The phases

# begin_stop UNTIL: begins the stop of the current entry, after an earlier one that is being cut off.
begin_stop() {
  await "$1" "stop:$entry" || return 0
  has "$down" "$entry" && return
  # Storage may use force, so it stays while a service above it can run.
  for one in ${storage:+$services}; do
    [ "$one" -ge "$entry" ] || has "$fenced" "$one" || return 0
  done
  if [ -n "$is_fenced" ] && has "$failed" "$entry"; then
    start stop "$entry" "$1" run_kills_and_stop
  elif [ "$1" -gt "$now" ]; then
    start stop "$entry" "$1" run_stop
  fi
}

# stop_in_turn UNTIL SHARE: stops the current entry. Each of the $turns after it keeps its part, up to SHARE.
stop_in_turn() {
  clock
  part=$((($1 - now) / (turns + 1)))
  turn_until=$(($1 - turns * (part < $2 ? part : $2)))
  begin_stop $((turn_until - grace))
  await "$turn_until" "stop:$entry"
}

# choose TEST OTHERS: sets $chosen and their number $turns. These are the entries that pass TEST, and those above the
# last of them that pass OTHERS; never addresses or entries that are down.
choose() {
  chosen='' above='' turns=0 count=0
  for entry in $entries; do
    load "$entry"
    if [ -n "$address" ] || has "$down" "$entry"; then continue; fi
    if "$1" || "$2"; then above="$above $entry" count=$((count + 1)); fi
    if "$1"; then chosen=$above turns=$count; fi
  done
}
needs_fencing() { [ -z "$by_others" ]; }
is_unfenced() { ! has "$fenced" "$entry"; }
is_storage() { [ -n "$storage" ]; }

# remove_addresses UNTIL: begins the removals, which go on beside the other phases.
remove_addresses() {
  for entry in $addresses; do
    load "$entry"
    has "$tasks" "stop:$entry" && continue
    if [ -n "$by_others" ]; then
      has "$failed" "$entry" || begin_stop $((now + normal_time))
    elif is_unfenced || [ -z "$in_batch" ]; then
      begin_stop $(($1 - grace))
    fi
  done
}

ask() {
  choose needs_fencing true
  share=$((pool > 0 && turns > 0 ? shares * stops_share / 1000 / turns : ask_until)) is_above_up=''
  for entry in $chosen; do
    load "$entry"
    turns=$((turns - 1))
    if is_storage && [ -n "$is_above_up" ]; then continue; fi
    stop_in_turn "$ask_until" "$share"
    if ! has "$down" "$entry"; then
      is_above_up=1
    elif [ "$pool" -gt 0 ] && [ -n "$awaits_members" ] && [ -n "$mark" ]; then
      start await "$entry" "$turn_until" await_members
      await "$turn_until" "await:$entry"
    fi
  done
}

# Starts no program and scans nothing.
kill_at_once() {
  for entry in $services; do
    load "$entry"
    if ! has "$down" "$entry" && fence_service; then fenced="$fenced$entry "; fi
  done
  cgroup_killed=''
  if all_cgroups kill_cgroup; then cgroup_killed=$cgroup; fi
  note_if_fenced
}

kill_by_commands() {
  [ -z "$is_fenced" ] || return 0
  kills='' needs_force='' scan=''
  if [ -n "$has_members" ] && ! has "$tasks" members:0; then
    start members 0 "$kill_until" kill_members
    scan=$!
  fi
  for entry in $entries; do
    load "$entry"
    if has "$down" "$entry" || { [ -n "$address" ] && has "$tasks" "stop:$entry"; }; then continue; fi
    if is_unfenced; then needs_force=1; fi
    if is_storage || ! is_unfenced || [ -z "$kill_commands" ]; then continue; fi
    if [ "$fenced_by" = processes ]; then task_until=$confirm_until; else task_until=$kill_until; fi
    start kill "$entry" $((task_until - grace)) run_kills
    kills="$kills kill:$entry"
  done
  await "$kill_until" "members:0 $kills"
  # A slow scan must not cost the machine when the cgroups are killed, nor kill the stop commands that follow. The
  # clean-up scans again.
  if [ -n "$scan" ] && [ -n "$cgroup_killed" ] && has "$tasks" members:0; then
    kill -s KILL "$scan"
    echo 'members 0 0' >&5
  fi
  await "$confirm_until" members:0
  # A stop may wait for processes that wait for the storage below it.
  if [ -n "$needs_force" ] && [ -z "$is_fenced$members_can_act" ]; then force_storage "$confirm_until" "$kill_until"; fi
}

# force_storage UNTIL AWAITED_UNTIL: runs the kill commands of the storage that is not down.
force_storage() {
  kills=''
  for forced in $entries; do
    load "$forced"
    if ! is_storage || [ -z "$kill_commands" ] || has "$down" "$forced"; then continue; fi
    start kill "$forced" "$1" run_kills
    kills="$kills kill:$forced"
  done
  await "$2" "$kills"
}

# Runs the stops that fencing still needs, now that no process is in their way.
confirm() {
  [ -z "$is_fenced" ] || return 0
  remove_addresses "$confirm_until"
  choose is_unfenced is_storage
  if [ -n "$kills_first" ]; then share=0; else share=$confirm_until; fi
  for entry in $chosen; do
    load "$entry"
    turns=$((turns - 1))
    if ! is_storage || [ -z "$members_can_act" ]; then stop_in_turn "$confirm_until" "$share"; fi
  done
  for entry in $addresses; do
    if is_unfenced; then await "$confirm_until" "stop:$entry"; fi
  done
}

# unblock TASK UNTIL PATIENCE: awaits a task. Killed processes can't exit while storage holds back their writes.
unblock() {
  patience=$3
  until await $((now + patience)) "$1" || [ "$now" -gt "$2" ]; do
    [ -z "$is_fenced" ] || force_storage $((now + 1500)) $((now + 1500))
    patience=$((patience < 200 ? 2 * patience : 400))
  done
}

# reap TIME
reap() {
  [ -n "$mark" ] || return 0
  reaped=''
  start reap 0 $((now + $1)) reap_members
  unblock reap:0 $((now + $1 + overtime)) 50
  [ -n "$reaped" ]
}

# clean_up [all]: stops what is fenced, with normal timeouts. With `all` it passes over what has failed.
clean_up() {
  reap "$reap_time" || return 1
  left_members=''
  for entry in $entries; do
    load "$entry"
    if has "$down" "$entry" || is_unfenced || { [ -n "$1" ] && has "$failed" "$entry"; }; then continue; fi
    left_members=$left_members$programs
    begin_stop $((now + normal_time))
    if [ -n "$address" ]; then
      await $((now + normal_time + overtime)) "stop:$entry"
    else
      if is_storage; then patience=400; else patience=50; fi
      unblock "stop:$entry" $((now + normal_time + overtime)) "$patience"
      has "$down" "$entry" || [ -n "$1" ] || return 1
    fi
  done
  { [ -z "$left_members" ] || reap "$overtime"; } && has_all "$down"
}

# Sets the times at which the phases of a run have to end. Time that one leaves goes to the next.
divide_time() {
  grace=$((shares * grace_share / 1000))
  addresses_until=$((now + shares * addresses_share / 1000))
  ask_until=$((now + pool + shares * (addresses_share + stops_share) / 1000))
  kill_until=$((ask_until + shares * kill_share / 1000))
  confirm_until=$((kill_until + shares * confirm_share / 1000))
}

# The phases after kill_at_once. Succeeds if the group is down.
finish_run() {
  kill_by_commands
  confirm
  [ -n "$is_fenced" ] && clean_up
}

## Firing

tasks=' ' down=' ' fenced=' ' failed=' ' services=' ' excused_entries=' ' addresses='' removals='' batched=''
has_members='' is_fenced='' announced='' retry_time=$overtime
for entry in $entries; do
  load "$entry"
  retry_time=$((retry_time + overtime))
  if has "$excused" "$resource"; then excused_entries="$excused_entries$entry " fenced="$fenced$entry "; fi
  needs_fencing || fenced="$fenced$entry "
  [ "$fenced_by" != processes ] || services="$services$entry "
  [ -z "$address" ] || addresses="$addresses $entry" removals="$removals stop:$entry"
  [ -z "$in_batch" ] || batched="$batched$entry "
  [ -z "$programs" ] || has_members=$mark
done
members_can_act=$has_members
[ -z "$ip_waits" ] || tasks=' ip:0 '

[ -z "$agent_fenced" ] || power_ways=''
# Set while the last resort is still to come.
guarding=${power_ways:+1}
clock
if [ -z "$deadline" ]; then
  deadline=$((now + shares + pool))
elif [ -n "$guarding" ] && [ -z "$hurried" ] && [ $((deadline - now)) -lt $((shares / 2)) ]; then
  # A switch that is this late was suspended with its machine. Like an agent that wakes up, it counts from now.
  deadline=$((now + shares + stop_time))
fi
left=$((deadline > now ? deadline - now : 0))
pool=$((left < shares ? 0 : left - shares < pool ? left - shares : pool))
[ -z "$guarding" ] || shares=$((left < shares ? left : shares))
divide_time

# The group may be frozen once the agent has begun to fence it, and a stop command would thaw it.
graceful=''
if [ -z "$agent_fenced" ] && { [ -z "$hurried" ] || [ "$stop_time" -gt 0 ]; }; then
  if [ "$pool" -ge 10 ] || [ -z "$hurried$kills_first" ]; then graceful=1; fi
fi
[ -n "$graceful" ] || kill_at_once

ticker='' period='' later_job=''
if [ -n "$guarding" ] && [ -n "$later_file" ]; then
  { detach; while value=''; read -r value <"$later_file"; echo "later $value" >&5; do doze 0.1; done; } &
  later_job=$!
fi

await "$addresses_until" ip:0
if [ -n "$graceful" ]; then
  if [ -n "$kills_first" ]; then remove_addresses "$kill_until"; else remove_addresses "$ask_until"; fi
  await "$addresses_until" "$removals"
  ask
  kill_at_once
else
  remove_addresses "$confirm_until"
fi

is_down=1 retried=''
until finish_run; do
  if [ -n "$retried" ]; then
    if [ -z "$guarding" ] && { [ -z "$power_ways" ] || [ "$now" -ge "$deadline" ]; }; then
      clean_up all || is_down=''
      break
    fi
    resume_at=$((now + 20))
    while [ "$now" -lt "$resume_at" ]; do next_event; done
  fi
  retried=1 kills_first='' pool=0 shares=$retry_time
  retry_time=$((retry_time < 180000 ? 2 * retry_time : retry_time))
  divide_time
  kill_at_once
  remove_addresses "$confirm_until"
done
while has "$tasks" power:0; do next_event; done

# Status 1 is the end of the pipe (in BusyBox also a timeout). If nothing is left in it, the agent is dead and its last
# word was that nothing is in flight.
if [ -n "$is_down" ] && [ -n "$settled" ] && [ -n "$release_command" ] && [ "$read_status" -eq 1 ]; then
  limit=$release_time
  if [ -n "$timeout_takes" ] && unread=$(execute wc -c) && [ "$unread" -eq 0 ]; then
    printf '%s\n' "$release_input" | (eval "execute $release_command")
  fi
fi
[ -z "$cgroup" ] || rmdir "$cgroup"/*/ "$cgroup" 3>&-
if [ -n "$is_down" ] && [ -n "$pid_file" ]; then
  read -r line <"$pid_file"
  [ "$line" != $$ ] || printf down >"$pid_file"
fi
