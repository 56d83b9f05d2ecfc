/** A server that was away when a file was applied. */
import assert from "node:assert/strict";
import { warning } from "../../../../core/cluster/reasons.ts";
import { eventually, sleep } from "../../../unit/agent/helpers.ts";
import { fileWith, withServers } from "./servers.ts";

Deno.test("a server that hears of a newer file fetches it, and says so in its journal", () =>
  withServers(async ([one, , three]) => {
    three!.away = true;
    const request = { text: fileWith(2), without: ["server3"], mayMove: false, by: "test" };
    await one!.coordinator.apply(request, AbortSignal.timeout(20_000));
    assert.equal(await Deno.readTextFile(three!.path), fileWith(1));
    three!.away = false;
    three!.applying.board.receive("server1", one!.applying.news);
    three!.applying.look();
    try {
      await eventually("the newer file", () => three!.journal.length > 0);
    } finally {
      await three!.applying.close();
    }
    assert.equal(await Deno.readTextFile(three!.path), fileWith(2));
    assert.deepEqual(three!.journal[0], warning({ kind: "file-fetched", generation: 1, peer: "server1" }));
  }));

Deno.test("a newer file that can't be fetched is in the journal with the reason, and the server keeps its own", () =>
  withServers(async ([one, , three]) => {
    three!.away = true;
    const request = { text: fileWith(2), without: ["server3"], mayMove: false, by: "test" };
    await one!.coordinator.apply(request, AbortSignal.timeout(20_000));
    await Deno.writeTextFile(one!.path, fileWith(3));
    three!.applying.board.receive("server1", one!.applying.news);
    three!.applying.look();
    try {
      await eventually("the complaint", () => three!.journal.length > 0);
    } finally {
      await three!.applying.close();
    }
    const message = `the file of server1 can't be fetched: ${one!.path} was changed by hand`;
    assert.deepEqual(three!.journal, [warning({ kind: "file-not-taken-up", why: { kind: "failed", message } })]);
    assert.equal(await Deno.readTextFile(three!.path), fileWith(1));
  }));

Deno.test("the end of an agent waits for the file that is being fetched, so that nothing is written after it", () =>
  withServers(async ([one]) => {
    const { host, board, news } = one!.applying;
    const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<never>()];
    host.ask = () => {
      asked.resolve();
      return answer.promise;
    };
    board.receive("server2", { ...news, generation: 9 });
    one!.applying.look();
    await asked.promise;
    let closed = false;
    const closing = one!.applying.close().then(() => closed = true);
    await sleep(20);
    assert.equal(closed, false);
    answer.reject(new Error("the agent stops"));
    await closing;
  }));

Deno.test("a file that is in place already may be put there again, but no other one of the same generation", () =>
  withServers(async ([one, two]) => {
    const request = { text: fileWith(2), without: [], mayMove: false, by: "test" };
    await one!.coordinator.apply(request, AbortSignal.timeout(20_000));
    const { applied } = two!.applying;
    const lines = two!.journal.length;
    // It was fetched from another server before its commit came.
    await two!.applying.commit(applied);
    await assert.rejects(two!.applying.commit({ ...applied, digest: "0".repeat(64) }), /has generation 1 already/);
    assert.equal(two!.journal.length, lines);
    assert.equal(await Deno.readTextFile(two!.path), fileWith(2));
  }));
