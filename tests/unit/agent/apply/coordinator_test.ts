import assert from "node:assert/strict";
import type { Applied } from "../../../../core/features/apply/config_store.ts";
import { coordinating } from "./coordinating.ts";

/** The file that server1 has every server prepare, when `others` is the highest generation that it has heard of. */
async function prepared(others: number, carriers: readonly (string | null)[]): Promise<Applied> {
  const asked: Applied[] = [];
  const coordinator = coordinating({
    servers: ["server1", "server2", "server3", "server4"],
    view: { groups: carriers.map((carrier, at) => ({ name: `g${at}`, carrier, intent: { run: true } })) },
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

Deno.test("coordinator: a file's generation is above those of all servers, also where this one has missed some", async () => {
  assert.equal((await prepared(0, [null])).generation, 5);
  assert.equal((await prepared(4, [null])).generation, 5);
  assert.equal((await prepared(9, [null])).generation, 10);
});

Deno.test("coordinator: servers without a group start again first, whichever of them are listed first", async () => {
  assert.deepEqual((await prepared(4, ["server1"])).order, ["server2", "server3", "server4", "server1"]);
  assert.deepEqual((await prepared(4, ["server3", "server1"])).order, ["server2", "server4", "server1", "server3"]);
  assert.deepEqual((await prepared(4, [null])).order, ["server1", "server2", "server3", "server4"]);
});

Deno.test("coordinator: no file is applied while a group is frozen, because its agent may be away", async () => {
  const frozen = { server: "server1", confirmed: true, ending: false, missing: [] };
  const groups = [{ name: "web", carrier: "server1", intent: { run: true }, frozen }];
  const request = { text: "the new file", without: [], mayMove: true, by: "test" };
  const applied = coordinating({ view: { groups }, change: { reach: "live" } }).apply(
    request,
    AbortSignal.timeout(5_000),
  );
  await assert.rejects(applied, /^ApplyRefused: web is in maintenance mode \(frozen\): first run `baton thaw web`$/);
});
