/**
 * The program that takes a mirror from this server when `cluster.yaml` does not name it here any more. It is written
 * while the mirror is in use, because later nobody else knows what there is to remove. `core/plugin/mirrored.ts`
 * describes when the agent starts it.
 *
 * @module
 */
import type { PluginContext } from "../../../core/plugin/contract.ts";
import { REMOVAL_FILE } from "../../../core/plugin/mirrored.ts";
import { homeOf, keepFile } from "../folder.ts";
import { COPY_MARKS, PARTITION_FILE } from "../marks.ts";
import type { MirrorDiskOptions } from "../options.ts";
import { WRITTEN_BY_BATON } from "../resource_file.ts";
import { HANDLER_FILE } from "./handler.ts";

export { REMOVAL_FILE };

/** The folder in which DRBD looks for the files of mirrors. */
export const RESOURCE_FOLDER = "/etc/drbd.d";

/**
 * The script. It calls `drbdsetup`, because `drbdadm` refuses everything while two files name the same device, as after
 * a change of the name.
 */
export const REMOVAL = `#!/bin/sh
# Written by Baton. Takes the mirror from this server when cluster.yaml does not name it here any more.
folder=\${0%/*}
name=\${folder##*/}
file=${RESOURCE_FOLDER}/baton-$name.res
# Another agent on this server may have a mirror of the same name.
if IFS= read -r first 2>/dev/null <"$file" && [ "$first" = '${WRITTEN_BY_BATON}' ] &&
  grep -qF "'$folder/${HANDLER_FILE}'" "$file"; then
  case $(drbdsetup events2 --now "$name") in
    *"resource name:$name role:Primary"*)
      echo "this server uses its data" >&2
      exit 1
      ;;
    *"resource name:$name "*) drbdsetup down "$name" || exit ;;
  esac
  rm -f "$file" || exit
fi
rm -f "$0"
`;

/** Its arguments: the folder of the mirror, and the marks that belong to the copy. */
const TAKE_OVER = `folder=$1
shift
for other in "\${folder%/*}"/*; do
  # One that still has its program is not removed.
  if [ "$other" != "$folder" ] && [ ! -e "$other/${REMOVAL_FILE}" ] &&
    cmp -s "$other/${PARTITION_FILE}" "$folder/${PARTITION_FILE}"; then
    for mark in "$@"; do
      if [ -e "$other/$mark" ]; then mv "$other/$mark" "$folder/" || exit; fi
    done
  fi
done
`;

/**
 * Writes the program. If this mirror is new here, it takes over what is known of the copy on its partition from a
 * mirror that was removed: a disk that has failed gets no new trust by another name.
 */
export async function writeRemoval(context: PluginContext<MirrorDiskOptions>): Promise<void> {
  const isNew = await keepFile(context, PARTITION_FILE, String(context.options.dataPartition)) === null;
  if (isNew) await context.exec(["/bin/sh", "-c", TAKE_OVER, "baton-marks", homeOf(context).folder, ...COPY_MARKS]);
  await keepFile(context, REMOVAL_FILE, REMOVAL);
}
