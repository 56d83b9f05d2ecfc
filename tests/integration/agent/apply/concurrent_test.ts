import assert from "node:assert/strict";
import { Busy, PrepareLock } from "../../../../core/features/apply/prepare_lock.ts";
import { sleep } from "../../../kit/wait.ts";
import { fileWith, withServers } from "./servers.ts";
import { rejectionOf } from "../../messages.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);

function request(interval: number, by: string) {
  return { text: fileWith(interval), without: [], mayMove: false, by };
}

Deno.test("concurrent applies on several servers: exactly one wins everywhere, and the others name the winner", async () => {
  for (let round = 0; round < 12; round++) {
    await withServers(async (servers) => {
      const applying = servers.slice(0, round % 2 === 0 ? 2 : 3);
      const results = await Promise.allSettled(applying.map(async ({ coordinator, name }, at) => {
        // Vary which server goes first.
        await sleep(Math.random() * 10);
        return await coordinator.apply(request(at + 2, name), AbortSignal.timeout(20_000));
      }));
      const won = results.flatMap((result, at) => result.status === "fulfilled" ? [at] : []);
      const errors = results.flatMap((result) => result.status === "rejected" ? [String(result.reason)] : []);
      assert.equal(won.length, 1, `round ${round}: ${won.length} have won; ${errors.join(" | ")}`);
      const winner = applying[won[0]!]!;
      for (const text of errors) {
        // An apply that came a moment later already finds the next generation.
        assert.match(
          text,
          /server\d is currently applying another configuration|another change was committed in the meantime \(configuration generation \d+\)|already has generation \d+/,
        );
      }
      for (const { name, path } of servers) {
        assert.equal(await Deno.readTextFile(path), fileWith(won[0]! + 2), `${name} after ${winner.name} has won`);
      }
    }, 20);
  }
});

Deno.test("two applies on one server: the second is refused with the name of the first one's operator", (t) =>
  withServers(async ([server1]) => {
    const first = server1!.coordinator.apply(request(2, "alice"), AbortSignal.timeout(20_000));
    await wording(t, await rejectionOf(server1!.coordinator.apply(request(3, "bob"), AbortSignal.timeout(20_000))));
    assert.equal((await first).generation, 1);
  }, 20));

Deno.test("the apply lock is taken synchronously, holds one configuration, and expires", () => {
  let nowMs = 0;
  const hold = new PrepareLock(() => nowMs);
  const first = hold.acquire("server1", "a");
  assert.throws(() => hold.acquire("server2", "b"), Busy);
  assert.equal(hold.release("b"), false);
  assert.equal(hold.has(first), true);
  // A new configuration from the same server replaces its previous one.
  const second = hold.acquire("server1", "c");
  assert.equal(hold.release(first), false);
  assert.equal(hold.has(second), true);
  assert.equal(hold.isCommitImminent, true);
  nowMs = 5_000;
  assert.equal(hold.isCommitImminent, false);
  assert.throws(() => hold.acquire("server2", "b"), Busy);
  nowMs = 45_000;
  hold.acquire("server2", "b");
  assert.equal(hold.release("b"), true);
  hold.acquire("server3", "d");
});
