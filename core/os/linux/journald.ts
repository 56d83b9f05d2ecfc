/**
 * Sends lines to the journal of systemd, with their priorities and fields. The format is its "Native Journal Protocol"
 * (systemd.io/JOURNAL_NATIVE_PROTOCOL).
 *
 * @module
 */
import { Buffer } from "node:buffer";

/** An entry. The names of its fields have capital letters, digits and `_`. */
export type Entry = Readonly<Record<string, string | number | undefined>>;

/** The priorities of syslog(3). */
export const PRIORITIES = { error: 3, warning: 4, info: 6, debug: 7 } as const;

const SOCKET = "/run/systemd/journal/socket";
/** The longest value, in characters. A whole entry has to fit into one datagram. */
const MAX_VALUE = 16_000;

/**
 * Returns whether the standard error of this process goes to the journal. A program also inherits the variable if its
 * output was sent elsewhere, so the variable is compared with the actual file (systemd.exec(5), `$JOURNAL_STREAM`).
 */
export async function logsToJournald(stream = Deno.env.get("JOURNAL_STREAM")): Promise<boolean> {
  const file = stream ? await Deno.stat("/proc/self/fd/2").catch(() => undefined) : undefined;
  return file !== undefined && stream === `${file.dev}:${file.ino}`;
}

/** Returns a function that sends one entry. It waits while journald is busy, and throws if journald is not running. */
export function openJournald(path = SOCKET): ((entry: Entry) => Promise<void>) & Disposable {
  const socket = Deno.listenDatagram({ transport: "unixpacket", path: "" });
  const send = async (entry: Entry) => void await socket.send(encode(entry), { transport: "unixpacket", path });
  return Object.assign(send, { [Symbol.dispose]: () => socket.close() });
}

/** Each value is length-prefixed, so a line break in it can't begin another field. */
function encode(entry: Entry): Uint8Array {
  return Buffer.concat(
    Object.entries(entry).flatMap(([name, value]) => {
      if (value === undefined) return [];
      const [bytes, length] = [Buffer.from(String(value).slice(0, MAX_VALUE)), Buffer.alloc(8)];
      length.writeUInt32LE(bytes.length);
      return [Buffer.from(`${name}\n`), length, bytes, Buffer.from("\n")];
    }),
  );
}
