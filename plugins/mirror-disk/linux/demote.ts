/**
 * Takes the mirrored data from this server: unmounts it, and lets the other server use it.
 *
 * A mirror that holds back writes also holds up everything that touches the file system, and no signal ends that. Then
 * there is one way out: take the disk from the mirror, so that nothing more gets onto it; disconnect it, so that
 * nothing more gets onto the other one; and let the waiting writes fail. None of them was ever confirmed. A lazy
 * unmount would only hide who still uses the data.
 *
 * It is a shell script, because the dead man's switch has to run it too.
 *
 * @module
 */
import type { DeactivationReason } from "../../../core/plugin/contract.ts";
import type { MirrorHome } from "../../../core/plugin/mirrored.ts";
import { LEAVING_FILE } from "../metadata.ts";
import type { VolumeOptions } from "../options.ts";
import { leavingTimes } from "../times.ts";

/**
 * Its arguments: the name of the mirror, its devices, its folder, the tenths of a second before it uses force, those for
 * a disk that was taken from the mirror, and a word in an emergency. With the word `abandon` it only lets waiting
 * writes fail.
 */
const SCRIPT = `name=$1 devices=$2 folder=$3 patience=$4 closing=$5 emergency=$6
minors=
for device in $devices; do minors="$minors \${device#/dev/drbd}"; done
# Finds the latest mount, because it may lie on an earlier one.
where() {
  at=
  while read -r what place rest; do
    case " $devices " in *" $what "*) at=$place ;; esac
  done </proc/self/mounts
  [ -n "$at" ]
}
# attached: the volumes that can still write to their disks. open: DRBD has not closed all disks yet.
look() {
  primary= held= attached= open= seen=
  # Version 8 says it all in a file. Each program that need not start counts when the machine is overloaded.
  while read -r number words; do
    case "$minors " in *" \${number%:} "*) seen=1 ;; *) continue ;; esac
    case $words in *ro:Primary/*) primary=1 ;; esac
    case $words in *ds:Diskless/* | *Unconfigured) ;; *ds:Failed/*) open=1 ;; *) open=1 attached="$attached \${number%:}" ;; esac
    case \${words##* } in s*) held=1 ;; esac
  done </proc/drbd
  if [ -n "$seen" ]; then return; fi
  now=$(drbdsetup events2 --now "$name")
  case $now in *"resource name:$name role:Primary"*) primary=1 ;; esac
  for minor in $minors; do
    # Version 9 has more words between the two.
    disk=\${now#*" minor:$minor"[!0-9]}
    disk=" $disk"
    case \${disk#*" disk:"} in Diskless*) ;; Failed* | Detaching*) open=1 ;; *) open=1 attached="$attached $minor" ;; esac
  done
  case $now in
    *"role:Primary suspended:no-"*) held=1 ;;
    *"role:Primary suspended:no"*) ;;
    *"role:Primary suspended:"*) held=1 ;;
  esac
} 2>/dev/null
runs() {
  IFS= read -r line <"/proc/$1/stat" || return 1
  case \${line##*) } in Z* | X*) return 1 ;; esac
} 2>/dev/null
# Returns whether a process waits for a write that will never end. Nothing can kill it, so it keeps the device busy.
waits() {
  if runs "$unmounting" || where; then
    if [ -n "$held" ]; then
      # In an emergency there is no time to hope for the other server.
      [ -n "$emergency" ] || [ "$spent" -ge "$patience" ]
    else
      # DRBD may not have noticed yet that the other server is lost. An orderly stop waits for a slow disk.
      [ -n "$emergency" ] && [ -z "$gave_up" ] && runs "$unmounting" && [ "$spent" -ge "$patience" ]
    fi
  else
    # A mount disappears from the table before all is written: an unmount that an earlier try has begun may still wait.
    { [ -n "$held" ] || { [ -n "$emergency" ] && [ -z "$gave_up" ]; }; } && [ "$spent" -ge $((patience + 10)) ]
  fi
}
# drbdadm does nothing if any of its files is wrong. Version 8 wants the number, version 9 the name.
demote() {
  drbdadm secondary "$name" || {
    [ $? = 10 ] && for minor in $minors; do drbdsetup secondary "$minor" || drbdsetup secondary "$name" || return; done
  }
}
give_up() {
  gave_up=1
  # An earlier try may have come this far.
  if [ -n "$attached" ]; then
    # DRBD reports the writes that are in flight as errors of the disk.
    : >"$folder/${LEAVING_FILE}"
    for minor in $attached; do drbdsetup detach "$minor" --force; done
  fi
  # Until DRBD has closed the disk, it would write there that the data has a new history.
  while look && [ -z "$attached" ] && [ -n "$open" ] && [ "$closing" -gt 0 ]; do
    closing=$((closing - 1))
    sleep 0.1
  done
  if [ -n "$attached" ]; then
    # The waiting writes would get onto the disk, and be confirmed.
    rm -f "$folder/${LEAVING_FILE}"
    return 1
  fi
  # A mirror that holds back writes has lost its connection already.
  if [ -z "$held" ]; then drbdadm disconnect --force "$name"; fi
  for minor in $minors; do drbdsetup resume-io "$minor"; done
}
for asked in "$folder"/asked.*; do
  if [ -e "$asked" ]; then : >"$folder/no.\${asked##*.}"; fi
done
if [ "$emergency" = abandon ]; then
  look
  if [ -n "$held" ]; then give_up; fi
  rm -f "$folder/${LEAVING_FILE}"
  exit
fi
spent=0 tried= tries=0 unmounting=0 gave_up=
while look && [ -n "$primary" ] || where; do
  if waits; then
    give_up || exit 1
  elif runs "$unmounting"; then
    :
  elif where; then
    # The group has stopped its own programs. Somebody's shell in a folder of the data must not keep it from moving.
    if [ "$at" != "$tried" ]; then tried=$at tries=0; fi
    tries=$((tries + 1))
    case $tries in
      10) fuser -s -k -TERM -m $devices </dev/null & ;;
      [4-9]0 | ??0) fuser -s -k -m $devices </dev/null & ;;
    esac
    # Beside this script: no signal ends it while it waits for a write.
    umount "$at" </dev/null &
    unmounting=$!
  elif demote && look && [ -z "$primary" ]; then
    break
  fi
  # Something that looks at new devices may hold it open for a moment.
  [ "$spent" -lt $((patience + 60)) ] || exit 1
  spent=$((spent + 1))
  sleep 0.1
done
rm -f "$folder/${LEAVING_FILE}"
`;

/**
 * Returns the command that takes the data from this server. It succeeds if there is nothing to take. In an emergency it
 * soon gives up what is not on the disks yet, because other servers may use the data.
 */
export function wayOut(
  name: string,
  volumes: readonly Pick<VolumeOptions, "device">[],
  { folder, timing }: Pick<MirrorHome, "folder" | "timing">,
  reason: DeactivationReason,
): [string, ...string[]] {
  const { patienceMs, closingMs, emergency } = leavingTimes(timing, reason);
  const tenths = [patienceMs, closingMs].map((ms) => String(Math.ceil(ms / 100)));
  const devices = volumes.map(({ device }) => device).join(" ");
  return ["/bin/sh", "-c", SCRIPT, "baton-mirror", name, devices, folder, ...tenths, emergency ? "emergency" : ""];
}

/**
 * Returns the script for the moment after one of several disks has failed. DRBD holds back the writes to all volumes
 * for the sake of the sound ones, but no vote will let this copy go on, and the service could never stop.
 */
export function abandonScript(...mirror: [string, Pick<VolumeOptions, "device">[], MirrorHome]): string {
  const [name, devices, , patience, closing] = wayOut(...mirror, "stop").slice(4);
  return `# Written by Baton.\nset -- '${name}' '${devices}' "\${0%/*}" ${patience} ${closing} abandon\n${SCRIPT}`;
}
