/** Tests when a heartbeat casts doubt on the data records. */
import assert from "node:assert/strict";
import { DataRecords } from "../../../core/cluster/replicas/data_records.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";

/** Returns whether server2 doubts its records after this report of server1, whose pin it knows under `number`. */
function doubts(report, number) {
  const durable = emptyDurableState();
  const spec = { groups: [{ name: "failover1", mirrored: true }] };
  const records = new DataRecords({ spec, me: "server2", durable, markDirty() {} });
  records.doubtFrozen({ from: "server1", groups: { failover1: report } }, { of: () => ({ number }) });
  return durable.forgot.failover1 === true;
}

Deno.test("a frozen group's server that has lost its state is doubted before it ends its pin", () => {
  assert.equal(doubts({ forgot: true }, 1), true);
  assert.equal(doubts({ forgot: true }, 2), false);
  assert.equal(doubts({}, 1), false);
});
