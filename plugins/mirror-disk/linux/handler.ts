/**
 * The program that DRBD starts when something happens to a mirror. It asks the agent with files;
 * `core/plugin/mirrored.ts` describes them. It is a small shell script, because DRBD holds back all writes meanwhile,
 * and because it must answer when the agent is dead.
 *
 * Its answers to `fence-peer` are 4 (the other copy is out of use, so writes may go on) and 1 (anything else: they
 * wait). It never answers 5, which DRBD takes for 4.
 *
 * @module
 */
import { DISK_FAILED_FILE, LEAVING_FILE, TWO_HISTORIES_FILE } from "../metadata.ts";

/** The name of the script in the folder of the mirror. */
export const HANDLER_FILE = "handler";
/** The name of `abandonScript` there, if the mirror has several volumes. */
export const ABANDON_FILE = "abandon";

/** Returns the command for the file of DRBD. Throws a `RangeError` if the folder can't be used. */
export function handlerIn(folder: string): string {
  // The text goes into quotes of DRBD's, and from there into those of a shell.
  if (/^\/[^'"\\\p{Cc}]*$/u.test(folder)) return `/bin/sh '${folder}/${HANDLER_FILE}'`;
  throw new RangeError(`the path of the mirror's directory, ${folder}, must not contain a quote or a backslash`);
}

/** The script. Its arguments are the name of the event, and for `fence-peer` the seconds that a promotion waits. */
export const HANDLER = `#!/bin/sh
# Written by Baton. DRBD starts this when something happens to the mirror.
folder=\${0%/*}
case $1 in
  fence-peer) ;;
  split-brain)
    : >"$folder/${TWO_HISTORIES_FILE}"
    exit 0
    ;;
  local-io-error)
    if [ -e "$folder/${LEAVING_FILE}" ]; then exit 0; fi
    : >"$folder/${DISK_FAILED_FILE}"
    # A sync of everything would wait for this very mirror.
    timeout 1 sync "$folder/${DISK_FAILED_FILE}" "$folder" 2>/dev/null
    # The other server must hold back its writes. DRBD waits for this script, so it can't disconnect before the end.
    ({
      drbdadm disconnect --force "$DRBD_RESOURCE"
      if [ -e "$folder/${ABANDON_FILE}" ]; then /bin/sh "$folder/${ABANDON_FILE}"; fi
    } </dev/null >/dev/null 2>&1 &)
    exit 0
    ;;
  *)
    # The copies are the same again: the agent looks at once when something changes here.
    : >"$folder/news"
    exit 0
    ;;
esac
alive() {
  read -r pid began <"$folder/agent" || return 1
  # SELinux may hide all other processes. Then only the deadline ends the wait; a yes still needs the agent.
  if ! IFS= read -r line <"/proc/$pid/stat"; then
    ! read -r line </proc/1/stat
    return
  fi
  set -- \${line##*) }
  [ "$1" != Z ] && [ "\${20}" = "$began" ]
} 2>/dev/null
now() {
  read -r now rest </proc/uptime && now=\${now%%.*}
}
# A primary that holds its writes has nothing better to do than to wait: quorum may return after a long pause.
still_held() {
  [ -e "$folder/asked.$id" ] || return 1
  case $(drbdsetup events2 --now "$DRBD_RESOURCE") in
    *"role:Primary suspended:fencing"*) until=$((now + $1)) ;;
    *) return 1 ;;
  esac
} 2>/dev/null
now || exit 1
{ read -r id </proc/sys/kernel/random/uuid; } 2>/dev/null || id=$$-$now-$(date +%s%N)
until=$((now + $2))
trap 'rm -f "$folder/asked.$id" "$folder/yes.$id" "$folder/no.$id"' EXIT
trap 'exit 1' HUP INT TERM
: >"$folder/asked.$id" || exit 1
while alive && now && { [ "$now" -lt "$until" ] || still_held "$2"; }; do
  if [ -e "$folder/yes.$id" ]; then exit 4; fi
  if [ -e "$folder/no.$id" ]; then exit 1; fi
  sleep 0.05 || sleep 1
done
exit 1
`;
