import assert from "node:assert/strict";
import type { VersionMetadata } from "../../../../core/features/apply/config_store.ts";
import { fakeCoordinator } from "./fake_coordinator.ts";

/** Returns what server1 asks every server to prepare, when `others` is the highest generation among its peers. */
async function prepared(others: number, activeServers: readonly (string | null)[]): Promise<VersionMetadata> {
  const asked: VersionMetadata[] = [];
  const coordinator = fakeCoordinator({
    servers: ["server1", "server2", "server3", "server4"],
    view: {
      groups: activeServers.map((activeServer, at) => ({
        name: `g${at}`,
        carrier: activeServer,
        intent: { run: true },
      })),
    },
    generation: 4,
    others,
    prepared: (_server, applied) => Promise.resolve(void asked.push(applied)),
    committed: (_server, applied) => Promise.resolve(void asked.push(applied)),
  });
  const request = { text: "the new file", without: [], mayMove: true, by: "test" };
  const outcome = await coordinator.apply(request, AbortSignal.timeout(5_000));
  for (const { generation, order } of asked) {
    assert.deepEqual([generation, order], [outcome.generation, outcome.order], "all are told the same");
  }
  return asked[0]!;
}

Deno.test("coordinator: the new generation exceeds those of all servers, even if the coordinator has missed some", async () => {
  assert.equal((await prepared(0, [null])).generation, 5);
  assert.equal((await prepared(4, [null])).generation, 5);
  assert.equal((await prepared(9, [null])).generation, 10);
});

Deno.test("coordinator: servers that run no group restart first, regardless of the listed order", async () => {
  assert.deepEqual((await prepared(4, ["server1"])).order, ["server2", "server3", "server4", "server1"]);
  assert.deepEqual((await prepared(4, ["server3", "server1"])).order, ["server2", "server4", "server1", "server3"]);
  assert.deepEqual((await prepared(4, [null])).order, ["server1", "server2", "server3", "server4"]);
});

Deno.test("coordinator: no configuration is applied while a group is frozen, because its agent may be down", async () => {
  const frozen = { server: "server1", confirmed: true, ending: false, missing: [] };
  const groups = [{ name: "web", carrier: "server1", intent: { run: true }, frozen }];
  const request = { text: "the new file", without: [], mayMove: true, by: "test" };
  const applied = fakeCoordinator({ view: { groups }, change: { reach: "live" } }).apply(
    request,
    AbortSignal.timeout(5_000),
  );
  await assert.rejects(applied, /^ApplyRefused: web .*`baton thaw web`$/);
});
