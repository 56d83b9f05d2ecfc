# shellcheck shell=sh
# Usage: PROGRAM... Starts the supervisor without a parent, prints its process id, and exits. Its descriptor 4 is a new
# pipe for the `fire` lines of the dead man's switches, so they can connect to it before its runtime has started.

# A service manager signals a dead agent's remaining processes just when the stop commands must run. They inherit this.
trap '' HUP INT TERM
# A background program has no standard input unless it is given one.
exec 3<&0
: | {
  exec 4<&0
  "$@" <&3 3<&- &
  echo "started $!"
}
