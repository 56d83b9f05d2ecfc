# shellcheck shell=sh
# Usage: PROGRAM... Starts the supervisor without a parent, prints its process id, and exits. Its descriptor 4 is a new
# pipe for the orders of the switches, so they can be told about it before its runtime has started.

# A service manager terminates what is left of a dead agent just when the commands have to run. They inherit this.
trap '' HUP INT TERM
# A background program has no standard input unless it is given one.
exec 3<&0
: | {
  exec 4<&0
  "$@" <&3 3<&- &
  echo "started $!"
}
