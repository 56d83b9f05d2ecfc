import { cgroupOf, RESOURCE_ENDING } from "./linux/cgroups.ts";
import type { SwitchProgram } from "./dead_mans_switch.ts";
import type { SwitchPlan } from "./os.ts";
import { DOWN, LINE_BYTES, RELEASE_MS, SWITCH_NAME, TICK_MS } from "./switch_lines.ts";

/**
 * Starts the switch and exits at once. The switch then has no parent, so that ending the agent with all its descendants
 * does not end the switch. The process list shows only its name: its program is in a variable, and its plan arrives on
 * the pipe. A background program has no standard input unless it is given one. Only bash can name a process.
 */
const LAUNCH = `exec 3<&0
if [ -n "$BASH_VERSION" ]; then
  (exec -a "$1" "$0" -c 'eval "$BATON_SWITCH"' <&3 3<&-) &
else
  "$0" -c 'eval "$BATON_SWITCH"' "$1" <&3 3<&- &
fi
`;

/**
 * The dead man's switch for POSIX shells. Its text is fixed. The commands arrive on the pipe first, word by word
 * ({@linkcode wordLines}), and become positional parameters, each command preceded by its phase, its resource and the
 * number of its words. So nothing is quoted or parsed, and no word is in the process list before its command runs.
 *
 * - SIGHUP, SIGINT and SIGTERM are ignored, by the commands too: when the agent dies, a service manager terminates the
 *   remaining processes just when the commands have to run.
 * - It fires when the pipe closes, which happens only when the agent dies, and when an announced line does not arrive
 *   in time. POSIX has no `read -t`; bash and the shell of BusyBox do. Without it, a program under `timeout` reads each
 *   line. Without `timeout` too, only the death of the agent is noticed.
 * - Its standard output stays open for as long as it lives, and no other process has it: the agent, which is not its
 *   parent, learns from the end of that output that the switch has ended.
 * - It first kills the programs that the agent was running: a start script that outlives the agent would bring up what
 *   the commands have just taken down. One that has only just begun does not lead its process group yet.
 * - `each PHASE LIMIT` runs the commands of a phase. The inner loop moves a command behind the others and drops those
 *   before it: without arrays there is no other way to run a slice. A command that has succeeded does not run twice.
 * - `timeout` kills with SIGKILL, because SIGTERM is ignored. Some versions take whole seconds only.
 * - Stop commands carry the mark of the group and enter the cgroup of their resource, so that the processes they leave
 *   behind are found with the others.
 *   `leftovers` follows the rule of `marked_processes.ts`. It runs several rounds, because a process may have started a
 *   child meanwhile.
 * - `removed` waits for the removals of addresses. It starts those again that failed, and they go on beside the rest.
 * - A stop command that has failed in all of its shares gets the overtime at the end, after the last kill.
 * - `now`, `by`, `pool` and the like count ticks since the boot. `politely` gives a stop command and its members their
 *   share and what is left of the pool.
 * - `timer` runs beside the commands, so that none of them holds up the last resort. It reads the file with a later
 *   deadline through a pipe, because a disk may hang. Its last way has no time limit: on a machine that is too slow for
 *   all shares, it would otherwise not act at all. Until it acts, what has failed is tried again, each time for
 *   twice as long. A switch that has lost more than half of its shares before it fires has stood still with its
 *   machine; like an agent that wakes up, it counts its stop time from now.
 * - It says "fired" first, so that an agent that is still there gives the group up.
 * - `release` runs only if the pipe has ended (status 1; a timeout has another, except in BusyBox), and nothing is left
 *   in it. So the agent is dead, and its last word was that nothing is in flight.
 * - The kernel spares the switch when memory runs out (`linux/leave_cgroup.ts`), but not its commands.
 */
const SCRIPT = `trap '' HUP INT TERM
unset BATON_SWITCH
printf ${SWITCH_NAME} >/proc/$$/comm
exec 3>&1 >/dev/null 2>&1
next() {
  IFS= read -r lines && IFS= read -r word || exit 1
  while [ "$lines" -gt 1 ]; do
    IFS= read -r line || exit 1
    word="$word
$line"
    lines=$((lines - 1))
  done
}
set --
IFS= read -r words || exit 1
while [ "$words" -gt 0 ]; do
  next
  set -- "$@" "$word"
  words=$((words - 1))
done
mark=$1 off=$2 stop=$3 kill=$4 again=$5 hurried=$6 overtime=$7 sealed=$8 hurry= fenced= settled=
shift 8
cgroup=$1 share=$2 pool=$3 shares=$4 first=$5 way=$6 later=$7 own=$8 by= excused=0 timer= left= ways=power
shift 8
late=$1
shift
bound() { bound=; }
if command -v timeout >/dev/null; then
  if timeout -s KILL 0.9 true 3>&-; then
    bound() { bound="timeout -s KILL $1"; }
  else
    bound() { bound="timeout -s KILL $((\${1%.*} + 1))"; }
  fi
fi
bound 1
if (IFS= read -r -t 1 line) </dev/null || [ $? -eq 1 ]; then
  within() { IFS= read -r -t "$1" line; }
elif [ -n "$bound" ]; then
  within() { line=$(timeout -s KILL "$1" dd bs=${LINE_BYTES} count=1 3>&-) && [ -n "$line" ]; }
else
  within() { IFS= read -r line; }
fi
echo "armed $$" >&3
running=' ' wait=
while :; do
  if [ -n "$wait" ]; then within "$wait"; else IFS= read -r line; fi
  ended=$?
  [ "$ended" -eq 0 ] || break
  word=\${line%% *} value=\${line#* }
  value=\${value%% *}
  case $word in
    disarm) exit 0 ;;
    alive) wait=$value ;;
    by) by=$value ;;
    excuse) excused=$value ;;
    hurry) hurry=1 ;;
    fenced) fenced=1 ;;
    calm) hurry= fenced= ;;
    other) ways=other ;;
    settled) settled=1 ;;
    unsettled) settled= ;;
    unseal) parts= ;;
    seal) parts=$parts$value ;;
    sealed) sealed=$parts ;;
    begun) running="$running$value " ;;
    ended)
      case $running in
        *" $value "*) running="\${running%%" $value "*} \${running#*" $value "}" ;;
      esac
      ;;
  esac
done
trap '' PIPE
echo fired >&3
trap - PIPE
for leader in $running; do kill -s KILL -- "$leader" "-$leader"; done
run() {
  others=$(($# - words))
  moved=0
  while [ "$moved" -lt "$words" ]; do
    set -- "$@" "$1"
    shift
    moved=$((moved + 1))
  done
  shift "$others"
  if [ "$wanted" = stop ]; then export BATON_MARK="$mark"; fi
  if [ -n "$owner" ] && [ -n "$cgroup" ]; then echo 0 >"$cgroup/$owner${RESOURCE_ENDING}/cgroup.procs"; fi
  echo 0 >/proc/self/oom_score_adj
  [ "$wanted" = release ] || exec </dev/null
  exec $bound "$@" 3>&-
}
clock() { read -r now line </proc/uptime && now=$((\${now%.*} * 100 + 1\${now#*.} - 100)); }
seconds() { seconds=$(($1 / 100)).$(($1 / 10 % 10))$(($1 % 10)); }
nap() {
  seconds "$1"
  sleep "$seconds" </dev/null 3>&-
}
populated() { [ -n "$cgroup" ] && read -r line <"$cgroup/$1/cgroup.events" && [ "$line" = 'populated 1' ]; }
marked() { $bound grep -lsF -- "BATON_MARK=$mark" /proc/[0-9]*/environ </dev/null 3>&-; }
members() {
  populated "$owner${RESOURCE_ENDING}" && return
  files=$(marked)
  [ -n "$files" ] && $bound grep -qszxF -- "BATON_RESOURCE=$owner" $files </dev/null 3>&-
}
politely() {
  clock
  limit=$((now + share + pool))
  seconds $((share + pool))
  bound "$seconds"
  (run "$@")
  status=$?
  while clock && [ "$status" -eq 0 ] && [ -n "$owner" ] && [ "$now" -lt "$limit" ] && members; do nap 5; done
  [ $((limit - now)) -ge "$pool" ] || pool=$((limit > now ? limit - now : 0))
  return "$status"
}
well=' ' removals= polite=
each() {
  wanted=$1 number=0
  bound "$2"
  shift 2
  while [ $# -gt 0 ]; do
    phase=$1 owner=$2 words=$3 number=$((number + 1))
    shift 3
    if [ "$phase" = "$wanted" ]; then
      case $well in
        *" $number "*) ;;
        *)
          if [ "$phase" = off ]; then
            (run "$@") &
            removals="$removals $!:$number"
          elif [ "$phase" = "$ways" ]; then
            clock
            limit=$((now + way))
            eval "line=\\\${$((words + 1))}"
            [ "$line" = "$ways" ] || bound=
            (run "$@")
            status=$?
            if [ "$status" -eq 0 ] && clock && [ "$now" -lt "$limit" ]; then nap $((limit - now)); fi
          elif [ -n "$polite" ]; then
            politely "$@" && well="$well$number "
          elif (run "$@"); then
            well="$well$number "
          fi
          ;;
      esac
    fi
    shift "$words"
  done
}
leftovers() {
  [ -n "$mark" ] || return 0
  IFS= read -r line </proc/$$/stat
  set -- \${line##*) }
  session=$4
  for round in 1 2 3 4 5; do
    found=' ' sessions=' ' rows= left=
    if populated .; then
      left=1
      for file in "$cgroup"/*/cgroup.procs; do
        while read -r pid; do [ "$pid" -gt 0 ] && found="$found$pid "; done <"$file"
      done
    fi
    for file in $(marked); do
      file=\${file#/proc/}
      found="$found\${file%/environ} "
    done
    [ "$left$found" != ' ' ] || return 0
    left=1
    for file in /proc/[0-9]*/stat; do
      IFS= read -r line <"$file" || continue
      pid=\${file#/proc/}
      pid=\${pid%/stat}
      set -- \${line##*) }
      case $2$4 in '' | *[!0-9]*) continue ;; esac
      rows="$rows $pid:$2:$4"
      [ "$4" != "$session" ] || continue
      case $found in *" $pid "*) ;; *) continue ;; esac
      case $found in *" $4 "*) sessions="$sessions$4 " ;; *) [ -e "/proc/$4" ] || sessions="$sessions$4 " ;; esac
    done
    grown=1
    while [ -n "$grown" ]; do
      grown=
      for row in $rows; do
        pid=\${row%%:*}
        row=\${row#*:}
        case "$found 1 $$ " in *" $pid "*) continue ;; esac
        case $found in
          *" \${row%:*} "*) ;;
          *) case $sessions in *" \${row#*:} "*) ;; *) continue ;; esac ;;
        esac
        found="$found$pid " grown=1
      done
    done
    [ -z "$cgroup" ] || echo 1 >"$cgroup/cgroup.kill"
    for pid in $found; do kill -s KILL "$pid"; done
  done
}
awaited() {
  for removal in $removals; do
    if wait "\${removal%:*}"; then well="$well\${removal#*:} "; fi
  done
  removals=
}
removed() {
  awaited
  each off "$overtime" "$@"
}
down() {
  spared=$1 number=0
  shift
  while [ $# -gt 0 ]; do
    number=$((number + 1))
    [ "$1" != stop ] || spared=$((spared - 1))
    case "$1$well" in
      kill* | release* | power* | other* | *" $number "*) ;;
      stop*) [ "$spared" -ge 0 ] || return 1 ;;
      *) return 1 ;;
    esac
    shift $((3 + $3))
  done
}
gone() { [ -z "$left" ] && down "$excused" "$@"; }
timer() {
  while clock && [ "$now" -lt "$by" ]; do
    ticks=$((by - now))
    nap $((ticks > 100 ? 20 : ticks > 10 ? 10 : ticks))
    [ -n "$later" ] && [ "$ticks" -gt 20 ] || continue
    bound 0.1
    line=$({ cat "$later" & } | $bound cat)
    if [ "\${line% *}" = $$ ] && [ "\${line#* }" -gt "$by" ]; then by=\${line#* }; fi
  done
  seconds "$way"
  each "$ways" "$seconds" "$@"
  [ "$status" -ne 0 ] || kill -s KILL $$
}
if clock; then
  if [ -z "$by" ]; then
    by=$((now + shares + pool))
  elif [ "$way" -gt 0 ] && [ -z "$hurry" ] && [ $((by - now)) -lt $((shares / 2)) ]; then
    by=$((now + shares + late))
  fi
  [ $((by - now - shares)) -ge "$pool" ] || pool=$((by - now - shares))
  [ "$pool" -lt 10 ] || polite=1
fi
each off "$off" "$@"
if [ -z "$fenced" ] && [ "$way" -gt 0 ] && clock; then
  timer "$@" </dev/null 3>&- &
  timer=$!
fi
if [ -z "$polite" ] && [ -n "$hurry$first" ]; then
  each kill "$kill" "$@"
  bound "$overtime"
  leftovers
  removed "$@"
  each stop "$hurried" "$@"
else
  removed "$@"
  each stop "$stop" "$@"
  polite=
  each kill "$kill" "$@"
  leftovers
  each stop "$again" "$@"
fi
bound "$overtime"
leftovers
if ! gone "$@"; then
  each stop "$overtime" "$@"
  leftovers
  awaited
fi
longer=$((\${overtime%.*} + 1))
until gone "$@"; do
  [ -n "$timer" ] && kill -0 "$timer" || { timer= && break; }
  nap 20
  longer=$((longer < 1800 ? 2 * longer : longer))
  each off "$overtime" "$@"
  each kill "$overtime" "$@"
  each stop "$longer" "$@"
  leftovers
  awaited
done
[ -z "$timer" ] || kill -s KILL "$timer"
limit=${RELEASE_MS / 1_000}
bound "$limit"
if [ -n "$sealed" ] && [ -n "$settled" ] && [ "$ended" -eq 1 ] && [ -n "$bound" ] && down 0 "$@"; then
  unread=$($bound wc -c 3>&-) && [ "$unread" -eq 0 ] && printf '%s\\n' "$sealed" | each release "$limit" "$@"
fi
[ -z "$cgroup" ] || rmdir "$cgroup"/*/ "$cgroup" </dev/null 3>&-
if [ -n "$own" ] && gone "$@"; then
  read -r line <"$own"
  [ "$line" != $$ ] || printf ${DOWN} >"$own"
fi
`;

/** The possible shells. Bash is preferred, because it can wait for a line with a timeout. */
export type GuardShell = "/bin/bash" | "/bin/sh";

/** Returns the program of a switch that carries out `plan`. */
export function posixGuard(plan: SwitchPlan, shell: GuardShell = bestShell()): SwitchProgram {
  const { off, stop, kill, release, lastResort, owners = [], mark = "" } = plan;
  const variables = Object.entries(release?.env ?? {}).map(([name, value]) => `${name}=${value}`);
  const { ways: power = [], otherWays: other = power } = lastResort ?? {};
  const phases = { off, stop, kill, power, other, release: release ? [["env", ...variables, ...release.command]] : [] };
  const counted = Object.entries(phases).flatMap(([phase, commands]) =>
    commands.flatMap((command, at) => [phase, phase === "stop" && owners[at] || "", String(command.length), ...command])
  );
  const seconds = (ms: number) => (Math.max(1, ms) / 1_000).toFixed(3);
  const times = [plan.offMs, plan.stopMs, plan.killMs, plan.againMs, plan.hurriedMs, plan.overtimeMs].map(seconds);
  const ticks = (ms = 0) => String(Math.ceil(ms / TICK_MS));
  const deadline = [
    ...[Math.max(1, plan.stopMs), plan.poolMs, plan.sharesMs].map((ms) => ticks(ms)),
    plan.killsFirst ? "1" : "",
    ticks(lastResort && power.length > 0 ? Math.max(1, lastResort.withinMs / power.length) : 0),
    lastResort?.later ?? "",
    plan.pidFile ?? "",
    ticks(plan.stopTimeMs),
  ];
  return {
    command: [shell, "-c", LAUNCH, shell, `${SWITCH_NAME} ${plan.group}`],
    env: { BATON_SWITCH: SCRIPT },
    mark: plan.mark,
    plan: wordLines([mark, ...times, release?.input ?? "", cgroupOf(mark) ?? "", ...deadline, ...counted]),
  };
}

/**
 * Encodes words for a shell without arrays: the number of words, then for each word the number of its lines, and the
 * lines.
 */
function wordLines(words: readonly string[]): string {
  const lines = words.flatMap((word) => [String(word.split("\n").length), word]);
  return `${[String(words.length), ...lines].join("\n")}\n`;
}

function bestShell(): GuardShell {
  try {
    return Deno.statSync("/bin/bash").isFile ? "/bin/bash" : "/bin/sh";
  } catch {
    return "/bin/sh";
  }
}
