# shellcheck shell=sh
# Usage: CGROUP OOM_SCORE TAG SESSION_NICE PROGRAM... Takes those of the four that are not empty, and becomes the program.
[ -z "$4" ] || { echo "$4" >/proc/self/autogroup; } 2>/dev/null
[ -z "$3" ] || { echo "$3" >/proc/self/timerslack_ns; } 2>/dev/null
[ -z "$2" ] || { echo "$2" >/proc/self/oom_score_adj; } 2>/dev/null
# Anybody may remove an empty cgroup, hence the retries. A program that can't enter is still found by its mark.
[ -z "$1" ] || for _ in 1 2 3; do
  { echo 0 >"$1/cgroup.procs" || { command -p mkdir -p "$1" && echo 0 >"$1/cgroup.procs"; }; } 2>/dev/null && break
done
shift 4
exec "$@"
