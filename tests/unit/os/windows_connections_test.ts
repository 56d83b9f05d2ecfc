import assert from "node:assert/strict";
import { ipBytes } from "../../../core/base/ip_address.ts";
import { connectionsIn } from "../../../core/os/windows/connections.ts";

Deno.test("windows: only open connections of the address are reset, and of a shared one only its clients", () => {
  const rows = [
    [2, "0.0.0.0", 1433, "0.0.0.0"],
    [5, "10.0.0.5", 1433, "203.0.113.1"],
    [8, "10.0.0.5", 1433, "10.0.0.2"],
    [5, "10.0.0.5", 50_000, "203.0.113.3"],
    [5, "10.0.0.5", 22, "203.0.113.4"],
    [11, "10.0.0.5", 1433, "203.0.113.5"],
    [5, "10.0.0.6", 1433, "203.0.113.6"],
  ] as const;
  const table = new Uint8Array(1_024).fill(rows.length, 0, 1);
  for (const [index, [state, ip, port, peer]] of rows.entries()) {
    table.set([state, 0, 0, 0, ...ipBytes(ip), port >> 8, port, 0, 0, ...ipBytes(peer)], 4 + 20 * index);
  }
  const peers = (spared?: string[]) =>
    connectionsIn(table, "10.0.0.5", spared).map((row) => row.field("dwRemoteAddr")[3]);
  assert.deepEqual(peers(), [1, 2, 3]);
  assert.deepEqual(peers(["10.0.0.0/8"]), [1]);
});
