#!/bin/sh
# Stands in for Docker's client. As with live-restore, a container has a cgroup that is named after its ID, and survives
# the engine. The engine refuses every call while /run/engine/down exists, and hangs while /run/engine/hung does.
mkdir -p /run/engine/names && cd /run/engine/names || exit 1
while [ -e ../hung ]; do sleep 0.1; done
[ ! -e ../down ] || { echo "no connection to the engine" >&2; exit 1; }
cgroup() { echo "/sys/fs/cgroup/engine/$(cat "$1")"; }
runs() { grep -qs . "$(cgroup "$1")/cgroup.procs"; }

verb=$1 name=unnamed detaches=''
shift
while :; do
  case ${1-} in
  --name) name=$2 && shift ;;
  -d) detaches=yes ;;
  -*) ;;
  *) break ;;
  esac
  shift
done

case $verb in
run)
  ! runs "$name" 2>/dev/null || exit 125
  shift
  sha256sum /proc/sys/kernel/random/uuid | cut -c-64 >"$name"
  mkdir -p "$(cgroup "$name")"
  (echo 0 >"$(cgroup "$name")/cgroup.procs" && exec setsid -f "$@" >/dev/null 2>&1)
  [ -z "$detaches" ] || exit 0
  while runs "$name" && [ ! -e ../down ] && [ ! -e ../hung ]; do sleep 0.1; done
  exit 125
  ;;
start)
  while [ -e ../slow ]; do sleep 0.1; done
  ;;
ps)
  for name in *; do
    [ ! -e "$name" ] || echo "$(cat "$name") $name image $(if runs "$name"; then echo Up; else echo Exited; fi)"
  done
  ;;
stop | rm)
  name=$(grep -lsx "$1" ./*) || name=$1
  runs "$name" || { echo "No such container: $1" >&2; exit 1; }
  echo 1 >"$(cgroup "$name")/cgroup.kill"
  while runs "$name"; do sleep 0.1; done
  rm "$name"
  ;;
esac
