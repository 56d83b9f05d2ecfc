# shellcheck shell=sh
# Usage: CGROUP OOM_SCORE PROGRAM... Enters the cgroup, takes the score, and becomes the program. Either may be empty.
[ -z "$2" ] || { echo "$2" >/proc/self/oom_score_adj; } 2>/dev/null
# Anybody may remove an empty cgroup, hence the retries. A program that can't enter is still found by its mark.
[ -z "$1" ] || for _ in 1 2 3; do
  { echo 0 >"$1/cgroup.procs" || { command -p mkdir -p "$1" && echo 0 >"$1/cgroup.procs"; }; } 2>/dev/null && break
done
shift 2
exec "$@"
