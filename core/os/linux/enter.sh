# shellcheck shell=sh
# Usage: CGROUP OOM_SCORE TAG SESSION_NICE HOLD PROGRAM... Applies those of the five that are not empty, and execs the
# program. With HOLD it first waits for a line of input; "null" then leaves the program no further input.
[ -z "$4" ] || { echo "$4" >/proc/self/autogroup; } 2>/dev/null
[ -z "$3" ] || { echo "$3" >/proc/self/timerslack_ns; } 2>/dev/null
[ -z "$2" ] || { echo "$2" >/proc/self/oom_score_adj; } 2>/dev/null
# An empty cgroup may be removed at any time, hence the retries. A program outside it is still found by its environment.
[ -z "$1" ] || for _ in 1 2 3; do
  { echo 0 >"$1/cgroup.procs" || { command -p mkdir -p "$1" && echo 0 >"$1/cgroup.procs"; }; } 2>/dev/null && break
done
[ -z "$5" ] || read -r _ || exit 1
[ "$5" != null ] || exec </dev/null
shift 5
exec "$@"
