# shellcheck shell=sh disable=SC2016,SC3028,SC3038
# Starts the dead man's switch with the shell $0 under the name $1, and exits at once. The switch then has no parent,
# so killing the agent with all its descendants spares it. Its program is in a variable and its plan arrives on the
# pipe, so the process list shows only its name.

# A background program has no standard input unless it is given one.
exec 3<&0
if [ -n "$BASH_VERSION" ]; then
  (exec -a "$1" "$0" -c 'eval "$BATON_SWITCH"' <&3 3<&-) &
else
  "$0" -c 'eval "$BATON_SWITCH"' "$1" <&3 3<&- &
fi
