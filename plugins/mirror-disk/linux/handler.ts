/**
 * The handler script that DRBD runs for events of a mirror. For `fence-peer` (the peer is lost), it asks the agent
 * whether writes may resume without the peer, through the files `asked.ID`, `yes.ID` and `no.ID`;
 * `core/plugin/mirrored.ts` describes the protocol. For other events it creates a file in the mirror's directory, which
 * the agent watches. It is a small shell script, because DRBD suspends all writes meanwhile, and because it must
 * respond even if the agent is dead.
 *
 * Its exit status for `fence-peer` is 4 (the other replica is out of use, so writes may resume) or 1 (anything else:
 * they stay suspended). It never exits with 5, which DRBD treats like 4.
 *
 * @module
 */
import { DISK_FAILED_FILE, LEAVING_FILE, RESYNCED_FILE, SPLIT_BRAIN_FILE } from "../metadata.ts";

/** The name of the script in the mirror's directory. */
export const HANDLER_FILE = "handler";
/** The name of the script from `abandonScript` in that directory. */
export const ABANDON_FILE = "abandon";

/**
 * Returns the handler command for DRBD's resource file. Throws a `RangeError` if the directory's path can't be quoted.
 */
export function handlerIn(directory: string): string {
  // The path is quoted twice: for DRBD's parser, and then for a shell.
  if (/^\/[^'"\\\p{Cc}]*$/u.test(directory)) return `/bin/sh '${directory}/${HANDLER_FILE}'`;
  throw new RangeError(`the path of the mirror's directory, ${directory}, must not contain a quote or a backslash`);
}

/** The script. Its arguments are the name of the event, and for `fence-peer` the seconds that a promotion waits. */
export const HANDLER = `#!/bin/sh
# Written by Baton. DRBD starts this when something happens to the mirror.
folder=\${0%/*}
case $1 in
  fence-peer) ;;
  split-brain)
    : >"$folder/${SPLIT_BRAIN_FILE}"
    exit 0
    ;;
  local-io-error)
    if [ -e "$folder/${LEAVING_FILE}" ]; then exit 0; fi
    : >"$folder/${DISK_FAILED_FILE}"
    rm -f "$folder/${RESYNCED_FILE}"
    # A sync of everything would wait for this very mirror.
    timeout 1 sync "$folder/${DISK_FAILED_FILE}" "$folder" 2>/dev/null
    # The other server must hold back its writes. DRBD waits for this script, so it can't disconnect before the end.
    ({
      drbdadm disconnect --force "$DRBD_RESOURCE"
      if [ -e "$folder/${ABANDON_FILE}" ]; then /bin/sh "$folder/${ABANDON_FILE}"; fi
    } </dev/null >/dev/null 2>&1 &)
    exit 0
    ;;
  after-resync-target)
    : >"$folder/${RESYNCED_FILE}"
    exit 0
    ;;
  *)
    # The copies are the same again: the agent looks at once when something changes here.
    : >"$folder/news"
    # DRBD 9 may have deferred a new data generation until the next request. If that came just after a loss of the
    # link, a takeover would end in a split brain. In the background, because the read needs DRBD, which waits here.
    if [ "$1" = unfence-peer ] && read -r _ version _ 2>/dev/null </proc/drbd && [ "\${version%%.*}" != 8 ]; then
      (for word in $(drbdsetup events2 --now "$DRBD_RESOURCE"); do
        case $word in
          role:*) [ "\${role:=$word}" = role:Primary ] || exit ;;
          minor:*) dd if="/dev/drbd\${word#*:}" bs=4096 count=1 iflag=direct ;;
        esac
      done </dev/null >/dev/null 2>&1 &)
    fi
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
