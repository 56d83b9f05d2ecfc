/**
 * Closes the DRBD connection of a mirror when a standby's machine shuts down. Otherwise the network just disappears,
 * and writes on the active server stall until DRBD's ping times out.
 *
 * A transient systemd unit does it in its stop command, after the agent has exited and before the network goes down. So
 * stopping or restarting the agent leaves the mirror connected, and a shutdown is covered even if no agent runs.
 *
 * ## Why the voters' record of current replicas stays correct
 *
 * `disconnect --force` only closes the sockets. The active server can't tell that from a broken link: it suspends its
 * writes until a majority has recorded that this replica is outdated (rule 1 in `core/cluster/replicas/replicas.ts`).
 *
 * A plain `disconnect` or `down` would break that rule. DRBD would agree with its peer to mark this replica as
 * outdated, and the peer would keep acknowledging writes without asking the voters.
 *
 * @module
 */
import { execIfInstalled } from "../commands.ts";
import { ensureFile, mirrorSettingsOf } from "../mirror_directory.ts";
import type { MirrorContext } from "../system.ts";

const SCRIPT_FILE = "shutdown";

/** The unit's stop command. Its argument is the name of the mirror. */
export const SHUTDOWN_SCRIPT: string = `#!/bin/sh
# Written by Baton. Closes the mirror connection of a standby before its network goes down.
tries=25
while [ "$tries" -gt 0 ]; do
  case $(drbdsetup events2 --now "$1") in
    *"resource name:$1 role:Primary"*) exit 0 ;;
    *"connection:Connected role:Primary"*) exec drbdadm disconnect --force "$1" ;;
    *"connection:Connected "*)
      # After a handover the other server is about to promote its copy, which is fastest while connected.
      # Without one, two servers that shut down together would wait for each other.
      [ "$tries" -lt 25 ] || [ -n "$(find handed-over -mmin -1 2>/dev/null)" ] || exec drbdadm disconnect --force "$1"
      sleep 0.2
      ;;
    *) exit 0 ;;
  esac
  tries=$((tries - 1))
done
`;

/** Memory key for the mirrors whose failure to start the unit has been logged. */
const WARNED = {};

/** Starts the unit unless it exists. A failure is only logged, because the mirror is safe without it. */
export async function installShutdownUnit(context: MirrorContext): Promise<void> {
  const { name, options, files, memory, log } = context;
  // An asynchronous mirror delays no write, and should replicate for as long as it can.
  if (options.mode !== "sync" || await files.stat("/run/systemd/system") === null) return;
  await ensureFile(context, SCRIPT_FILE, SHUTDOWN_SCRIPT);
  const unit = `baton-mirror-${name}.service`;
  if (await files.stat(`/run/systemd/transient/${unit}`) !== null) return;
  const properties = [
    `Description=Disconnect the Baton mirror ${name} at shutdown`,
    "Type=oneshot",
    "RemainAfterExit=yes",
    "CollectMode=inactive-or-failed",
    "After=network.target network-online.target",
    "Before=baton.service",
    "TimeoutStopSec=15",
    `WorkingDirectory=${mirrorSettingsOf(context).folder}`,
    `ExecStop=/bin/sh ./${SCRIPT_FILE} ${name}`,
  ].map((property) => `--property=${property}`);
  const result = await execIfInstalled(context, [
    "systemd-run",
    "--no-block",
    `--unit=${unit}`,
    ...properties,
    "/bin/true",
  ]);
  const warned = memory.get(WARNED) as Set<string> | undefined ?? new Set<string>();
  if (result?.status === 0 || warned.has(name)) return;
  memory.set(WARNED, warned.add(name));
  const why = result?.stderr.trim() ?? "systemd-run is missing";
  log.warn(
    `can't start ${unit} (${why}). That unit disconnects the mirror when ${context.server} shuts down. ` +
      `Without the unit, a shutdown of ${context.server} blocks writes on the active server until DRBD times out`,
  );
}
