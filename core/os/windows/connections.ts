/**
 * Resets TCP connections through the IP Helper, which can do that only for IPv4.
 *
 * @module
 */
import { until } from "../../base/deadline.ts";
import { cidrContains } from "../../base/ip_address.ts";
import { SSH_PORT } from "../connections.ts";
import { nics } from "./addresses.ts";
import { ERROR, windowsFault } from "./fault.ts";
import { iphlpapi } from "../../win32/iphlpapi.ts";
import { Struct } from "../../win32/struct.ts";
import { MIB_TCPROW } from "../../win32/structures.ts";

type Row = Struct<keyof typeof MIB_TCPROW.fields>;

/** Values of `MIB_TCP_STATE`. */
const STATE = { listen: 2, established: 5, finWait1: 6, closeWait: 8, closing: 9, lastAck: 10, deleteTcb: 12 } as const;
const OPEN: readonly number[] = [STATE.established, STATE.finWait1, STATE.closeWait, STATE.closing, STATE.lastAck];
const ERROR_INSUFFICIENT_BUFFER = 122;
/** The size of the row count that precedes the rows. */
const COUNT_BYTES = 4;

/** Resets the connections of a host address. */
export async function closeAddress(ip: string, signal: AbortSignal): Promise<void> {
  const addresses = (await nics(signal)).flatMap(({ addresses }) => addresses);
  if (!addresses.some((address) => address.ip === ip && address.prefix === 32)) return;
  await reset(connectionsIn(await readTable(signal), ip), signal);
}

/** Resets the inbound connections of an address that stays, except those from the CIDR blocks in `spared`. */
export async function resetClients(ip: string, spared: readonly string[], signal: AbortSignal): Promise<void> {
  await reset(connectionsIn(await readTable(signal), ip, spared), signal);
}

/** Returns the rows of a `MIB_TCPTABLE` to reset. With `spared`, only inbound connections from other networks. */
export function connectionsIn(table: Uint8Array<ArrayBuffer>, ip: string, spared?: readonly string[]): Row[] {
  const rows = Array.from({ length: new DataView(table.buffer).getUint32(0, true) }, (_, index) => {
    const at = COUNT_BYTES + index * MIB_TCPROW.size;
    return new Struct(MIB_TCPROW, table.subarray(at, at + MIB_TCPROW.size));
  });
  const listening = new Set(rows.filter((row) => row.number("dwState") === STATE.listen).map(portOf));
  return rows.filter((row) => {
    if (row.field("dwLocalAddr").join(".") !== ip || !OPEN.includes(row.number("dwState"))) return false;
    if (portOf(row) === SSH_PORT) return false;
    const peer = row.field("dwRemoteAddr").join(".");
    return !spared || (listening.has(portOf(row)) && !spared.some((block) => cidrContains(block, peer)));
  });
}

function portOf(row: Row): number {
  const [high = 0, low = 0] = row.field("dwLocalPort");
  return high << 8 | low;
}

/** Returns the `MIB_TCPTABLE` of this machine. */
export async function readTable(signal: AbortSignal): Promise<Uint8Array<ArrayBuffer>> {
  for (const size = Uint32Array.of(32_768);; size[0]! *= 2) {
    const table = new Uint8Array(size[0]!);
    const error = await until(iphlpapi().GetTcpTable(table, size, 0), signal);
    if (error === 0) return table;
    if (error !== ERROR_INSUFFICIENT_BUFFER) throw windowsFault("list the TCP connections", error);
  }
}

async function reset(rows: readonly Row[], signal: AbortSignal): Promise<void> {
  for (const row of rows) {
    const error = await until(iphlpapi().SetTcpEntry(row.set({ dwState: STATE.deleteTcb }).bytes), signal);
    // Other errors also occur for a connection that has ended meanwhile.
    if (error === ERROR.denied || error === ERROR.unsupported) throw windowsFault("reset a TCP connection", error);
  }
}
