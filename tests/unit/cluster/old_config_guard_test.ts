/** Tests that groups wait after a change of the witness, because servers with different witnesses share no quorum. */
import assert from "node:assert/strict";
import { OldConfigGuard } from "../../../core/cluster/reconfiguration/old_config_guard.ts";

/**
 * Generation 3 has changed the witness. `runs` has the generation of server1, and that of server2 if it is reachable.
 */
function waiting(...runs: [own: number, other?: number]) {
  const local = { me: "server1", spec: { servers: ["server1", "server2"] } };
  const peers = { heartbeat: () => runs[1] === undefined ? undefined : { editions: { runs: runs[1] } } };
  const revisions = { runs: runs[0], record: { edition: { witness: 3, heirs: [] }, met: 0 } };
  return new OldConfigGuard(...[local, peers, revisions] as never as ConstructorParameters<typeof OldConfigGuard>)
    .waitsFor(
      "web",
    );
}

Deno.test("regrouping: no group starts before every server is known to use the new witness", () => {
  assert.deepEqual(waiting(3, 2), { kind: "other-witness", servers: ["server2"] });
  assert.deepEqual(waiting(3), { kind: "other-witness", servers: ["server2"] });
  assert.deepEqual(waiting(2, 3), { kind: "other-witness", servers: ["server1"] });
  assert.equal(waiting(3, 4), undefined);
});
