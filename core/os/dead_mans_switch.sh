# shellcheck shell=sh
# The dead man's switch of one group on Linux: a process that stops the group ("fires") if the agent dies or hangs. It
# reads the agent's lines (switch_lines.ts). When it fires, it removes the addresses and hands the group over to the
# supervisor (linux/supervisor_main.ts), which stops it. If there is no supervisor, it starts one. At the deadline it
# fences the group itself if the supervisor has not. If that fails, it reboots or shuts down the machine (the "last
# resort").
#
# Times are ticks (10 ms) since the boot. A set is a string of words with a space on both sides of each.
# Descriptors: 0 from the agent; 3 to the agent, for which EOF means that the switch has exited; 4 and 5 the two ends of
# the event pipe; 6 to the supervisor; 7 a pipe that stays empty, to sleep on; 8 to the waiting `ip`; 9 a copy of 0. The
# supervisor opens 3, 5 and 9 through /proc.

# A service manager signals a dead agent's remaining processes just when the stop commands must run. They inherit this.
trap '' HUP INT TERM PIPE
unset BATON_SWITCH
exec 3>&1 >/dev/null 2>&1 6>/dev/null 9<&0
newline='
'

# The settings from switch_script.ts. They arrive as quoted assignments, preceded by their length in bytes.
switch_name='' line_bytes='' plan='' start_supervisor='' shares=0 pool=0 stop_time=0
cgroup='' to_fence='' ip_batch='' batched=''
power_action='' power_ways='' other_action='' other_ways='' way_time=0 reason_file='' reason=''
IFS= read -r count && text=$(head -c "$count") || exit 1
case $text in *' # end of the plan') ;; *) exit 1 ;; esac
eval "$text"
text=''
printf %s "$switch_name" >/proc/$$/comm

# has SET WORD
has() {
  case $1 in *" $2 "*) return 0 ;; esac
  return 1
}

# without SET WORD: sets $rest to SET without WORD.
without() {
  rest=$1
  if has "$1" "$2"; then rest="${1%%" $2 "*} ${1#*" $2 "}"; fi
}

clock() { read -r now line </proc/uptime && now=$((${now%.*} * 100 + 1${now#*.} - 100)); }

# Opens both ends of a new pipe as descriptor 7. A here-document is a pipe, except in bash before 5.1.
open_pipe() {
  exec 7<<END
.
END
  if [ -p /proc/self/fd/7 ]; then exec 7<>/proc/self/fd/7 && read -r line <&7; else eval 'exec 7<> <(:)'; fi
}
open_pipe && exec 4<&7 5>/proc/self/fd/7 && open_pipe && exec 8>&7 && open_pipe || exit 1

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

## Lines from the agent, from its successor, from the supervisor, and from `ip`

agent_programs=' ' excused=' ' removed=' ' silence='' deadline='' fires_at='' hurried='' fenced='' settled=''
supervisor='' patience='' killed='' ended='' draft=''
follow_line() {
  word=${line%% *} value=${line#* }
  value=${value%% *}
  case $word in
    alive) silence=$value ;;
    by) deadline=$value ;;
    disarm) exit 0 ;;
    at) fires_at=$value settled='' ;;
    down) has "$excused" "$value" || excused="$excused$value " ;;
    up) without "$excused" "$value" && excused=$rest ;;
    hurry) hurried=1 ;;
    fenced) fenced=1 guarding='' ;;
    calm) hurried='' fenced='' ;;
    other) power_action=$other_action power_ways=$other_ways ;;
    settled) settled=1 ;;
    unsettled) settled='' ;;
    begun) agent_programs="$agent_programs$value " ;;
    ended) without "$agent_programs" "$value" && agent_programs=$rest ;;
    to) command exec 6>"/proc/$value/fd/4" && supervisor=$value ;;

    taken) supervisor=$value patience=1000 ;;
    killed) killed=1 ;;
    why) draft=$draft${line#* }$newline ;;
    because) reason=$draft draft='' ;;
    done) ended=1 ;;

    # `ip` lists the addresses that are left, and then the loopback interface.
    [0-9]*:) case $line in *' inet'*) batched='' ;; *) removed=$batched ;; esac ;;
  esac
}

# Processes all lines that are currently in the event pipe.
follow_events() {
  echo . >&5
  while IFS= read -r line <&4 && [ "$line" != . ]; do follow_line; done
}

## Fencing, with built-ins only

# fence_processes FILE: blocks restarts of a resource and kills it (ServiceFence.file in fencing.ts).
fence_processes() {
  [ -f "$1" ] || return 1
  while read -r word value; do
    case $word in
      bar) true >>"$value" || return 1 ;;
      # Unfreeze after the kill: nothing can run any more, and systemd would wait for a command that starts frozen.
      cgroup) [ ! -d "$value" ] || { echo 1 >"$value/cgroup.kill" && echo 0 >"$value/cgroup.freeze"; } || return 1 ;;
    esac
  done <"$1"
}

# Succeeds if the group is fenced.
fence() {
  result=0 file=''
  [ ! -d "$cgroup" ] || echo 1 >"$cgroup/cgroup.kill" || result=1
  for resource in $to_fence; do
    eval "file=\$fence_$resource"
    fence_processes "$file" || has "$excused$removed" "$resource" || result=1
  done
  return "$result"
}

## The last resort

# Tries each power command ("way") for its share of the time. The last has no time limit: a machine that is too slow
# for every share would otherwise stay on.
# shellcheck disable=SC2120
last_resort() {
  if [ -n "$reason_file" ]; then write_reason 3>&- & fi
  eval "set -- $power_ways"
  for text; do
    shift
    clock
    way_until=$((now + way_time))
    case ${1:+$timeout_takes} in
      fractions) text="timeout -s KILL $((way_time / 100)).$((way_time / 10 % 10))$((way_time % 10)) $text" ;;
      seconds) text="timeout -s KILL $((way_time / 100 + 1)) $text" ;;
    esac
    (eval "exec $text 3>&-") || continue
    # The command has succeeded; give the machine the rest of the share to go down.
    while clock && [ "$now" -lt "$way_until" ]; do doze 0.01; done
  done
}

write_reason() {
  umask 077
  printf 'format 1\naction %s\n%s' "$power_action" "$reason" >"$reason_file" &&
    exec sync "$reason_file" "${reason_file%/*}"
}

## The supervisor

order() { echo "fire $$ $deadline ${hurried:-0} ${fenced:-0} ${settled:-0}$excused"; }

# Succeeds if the supervisor is running, and has responded lately or still has time to. One that has fallen silent is
# killed, because it holds the lock. Patience counts rounds, so that a slow machine gets more time: at least 5 s, and
# ten times that while the supervisor waits for the processor or the disk.
is_supervised() {
  [ -n "$patience" ] || [ "$now" -lt "$answer_by" ] || return 1
  read -r line <"/proc/${supervisor:-0}/stat" || return 1
  case ${line##*) } in [ZX]*) return 1 ;; [RD]*) count=1 ;; *) count=10 ;; esac
  [ -n "$patience" ] || return 0
  patience=$((patience - count))
  [ "$patience" -le 0 ] || return 0
  kill -s KILL "$supervisor"
  return 1
}

# Starts a supervisor for this group alone. It needs its own session, to kill its commands if this switch is killed.
own_supervisor() {
  { printf 'plan %s %s\n' $$ "$plan" && order; } 3>&- 6>&- | {
    if command -v setsid; then eval "exec setsid $start_supervisor"; else eval "exec $start_supervisor"; fi
  } 3>&- 4<&- 5>&- 6>&- 7<&- &
  supervisor=$! patience=6000 killed='' starts=$((starts + 1))
}

## Watching the agent

echo "armed $$" >&3
while [ -z "$fires_at" ]; do
  if [ -n "$silence" ]; then read_within "$silence"; else IFS= read -r line; fi || break
  follow_line
  # A slow machine can't start `ip` within the stop time, so one is started in advance. That happens after the first
  # line, by when the agent has moved this process out of the agent's cgroup.
  if [ -n "$ip_batch" ] && [ -z "${ip_waits:-}" ]; then
    ip -oneline -force -batch - </proc/self/fd/8 >&5 3>&- 4<&- 5>&- 6>&- 7<&- 8>&- &
    ip_waits=1
  fi
done

# The agent restarts. Its successor sends its lines to the event pipe, and kills this switch once it has armed its
# own. The clock is read before the lines, so a line that was written before the time was up always counts.
if [ -n "$fires_at" ]; then
  exec 3>/dev/null
  agent_programs=''
  while clock; do
    follow_events
    [ "$now" -lt "$fires_at" ] || break
    doze 0.1
  done
fi

## Firing

# If the agent is still running, this makes it give up the group.
echo fired >&3
# A start script would bring up what is being stopped. One that has just begun does not lead its process group yet.
for pid in $agent_programs; do kill -s KILL -- "$pid" "-$pid"; done

# This is `firingDeadlineMs` of switch_rules.ts.
clock
if [ -z "$deadline" ]; then
  deadline=$((now + shares + pool))
elif [ -n "$power_ways" ] && [ -z "$hurried$fenced" ] && [ $((deadline - now)) -lt $((shares / 2)) ]; then
  deadline=$((now + shares + stop_time))
fi
order >&6 || supervisor=''
printf %s "$ip_batch" >&8
exec 8>&-

guarding=1 starts=0 answer_by=$((now + 100))
[ -z "$fenced" ] || guarding=''
# Without a last resort, the supervisor may also use the time that is reserved for it.
if [ -n "$power_ways" ]; then spare=0; else spare=$((shares / 3)); fi
while clock; do
  follow_events
  if [ -z "$ended" ] && ! is_supervised; then
    # It may have written its last line just before it exited.
    follow_events
    if [ -n "$ended" ]; then :; elif [ "$starts" -lt 3 ]; then own_supervisor; else ended=1 killed='' && fence; fi
  fi
  if [ -n "$guarding" ] && [ "$now" -ge $((deadline + spare)) ]; then
    guarding=''
    # If the supervisor has already tried to kill and has not reported `fenced`, another kill would not be enough.
    if [ -n "$killed" ] || ! fence; then last_resort; fi
  fi
  [ -z "$ended" ] || { [ -n "$guarding" ] && [ -n "$power_ways" ]; } || exit 0
  if [ -n "$guarding" ] && [ $((deadline + spare - now)) -le 6 ]; then doze 0.01; else doze 0.05; fi
done
