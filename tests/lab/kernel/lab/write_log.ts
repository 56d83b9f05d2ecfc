/**
 * Every write to a disk of a guest, in the order in which it would survive a loss of power. The kernel's dm-log-writes
 * records them on a second disk: a write is in the log when the disk has confirmed a flush after it, or itself.
 *
 * @module
 */
import type { Kernel } from "../../../kit/guests/kernel.ts";

/** The header of the log, from `drivers/md/dm-log-writes.c`: magic, version, number of entries, bytes in a sector. */
const MAGIC = 0x6a736677736872n;
const DISCARD = 4n;
const MARK = 8n;

/** A write, or a mark that a program has set. */
export type Logged = { mark: string } | { offset: number; bytes: Uint8Array };

/**
 * Puts `/dev/mapper/logged` on disk 0 of the guest, which records on disk 1 from now on. Returns a copy of disk 0 as it
 * was before.
 */
export async function recordWrites(guest: Kernel): Promise<Uint8Array> {
  await guest.run(`modprobe dm-log-writes && sync && blockdev --flushbufs /dev/ubdb
    DM_DISABLE_UDEV=1 dmsetup create logged --table "0 $(blockdev --getsz /dev/ubdb) log-writes /dev/ubdb /dev/ubdc"`);
  return await Deno.readFile(guest.diskFile(0));
}

/** Ends the recording and returns the log. The disk must no longer be in use. */
export async function recordedWrites(guest: Kernel): Promise<Logged[]> {
  await guest.run("DM_DISABLE_UDEV=1 dmsetup remove logged && sync && blockdev --flushbufs /dev/ubdc");
  return readLog(await Deno.readFile(guest.diskFile(1)));
}

function readLog(log: Uint8Array): Logged[] {
  const view = new DataView(log.buffer, log.byteOffset, log.byteLength);
  const word = (at: number) => view.getBigUint64(at, true);
  if (word(0) !== MAGIC) throw new Error("this is no log of dm-log-writes");
  const entries = Number(word(16));
  const sector = view.getUint32(24, true);
  const found: Logged[] = [];
  for (let at = sector, entry = 0; entry < entries; entry++) {
    const [to, sectors, flags, dataLength] = [word(at), Number(word(at + 8)), word(at + 16), Number(word(at + 24))];
    if (flags & MARK) {
      found.push({ mark: new TextDecoder().decode(log.subarray(at + 32, at + 32 + dataLength)).replace(/\0.*$/s, "") });
      at += sector;
      continue;
    }
    at += sector;
    // A flush has no data, and what was discarded may still be read.
    if (flags & DISCARD || sectors === 0) continue;
    found.push({ offset: Number(to) * sector, bytes: log.subarray(at, at + sectors * sector) });
    at += sectors * sector;
  }
  return found;
}
