/**
 * A writer on the active server that is no part of the group, so Baton does not pause it. It overwrites one block with
 * ever higher numbers, more often than DRBD pings its peer. After a cut, one of its writes is therefore in flight: on
 * the local disk, and not on the other one.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Guest } from "../../kit/guests/guest.ts";
import type { MirrorCluster } from "./cluster.ts";

/** On the volume of the log, so that the other volume stays idle. */
const FILE = "/data/log/outside";
const ACKNOWLEDGED = "outside.acknowledged";

/** A direct write needs an aligned buffer. The file is closed between two writes, so that it blocks no unmount. */
const PROGRAM = `use Fcntl qw(O_WRONLY O_DIRECT O_DSYNC);
my $buffer = " " x 8192;
substr($buffer, 0, 1) = " ";
my $at = -unpack("J", pack("p", $buffer)) % 4096;
open(my $log, ">>", "/host/${ACKNOWLEDGED}") or die;
for (my $number = 1; -e "/run/outside"; $number++) {
  substr($buffer, $at, 10) = sprintf("%10d", $number);
  sysopen(my $file, "${FILE}", O_WRONLY | O_DIRECT | O_DSYNC) or exit;
  syswrite($file, $buffer, 4096, $at) == 4096 or exit;
  syswrite($log, "$number\\n");
  close($file);
  select(undef, undef, undef, 0.25);
}`;

/** Starts the writer, and waits for its first write. It ends with the first error. */
export async function startOutsideWriter(guest: Guest): Promise<void> {
  await guest.run(`dd if=/dev/zero of=${FILE} bs=4k count=1 conv=fsync && : >/host/${ACKNOWLEDGED} && : >/run/outside &&
    setsid -f flock /run/outside.lock perl -e '${PROGRAM}' >/dev/null 2>&1`);
  await guest.up(`test -s /host/${ACKNOWLEDGED}`);
}

/** Stops the writer, and asserts that the active server has its last acknowledged write. */
export async function auditOutsideWriter(cluster: MirrorCluster, activeServer: Guest): Promise<void> {
  await Promise.all(cluster.servers.map((guest) => guest.run("rm -f /run/outside; flock /run/outside.lock true")));
  const acknowledged = Number((await cluster.sharedFile(ACKNOWLEDGED)).trim().split("\n").at(-1));
  const stored = Number(await activeServer.run(`dd if=${FILE} bs=4k iflag=direct`));
  assert.ok(acknowledged > 0, "the outside writer has recorded no write");
  assert.ok(stored >= acknowledged, `outside write ${acknowledged} was acknowledged, but the data ends at ${stored}`);
}
