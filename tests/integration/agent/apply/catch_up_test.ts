/** A server that was away when a file was applied. */
import assert from "node:assert/strict";
import { digestOf } from "../../../../core/base/synced_files.ts";
import { warning } from "../../../../core/cluster/reasons.ts";
import { eventually, sleep } from "../../../unit/agent/helpers.ts";
import { type FileServer, fileWith, withServers } from "./servers.ts";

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

/** Applies a file without server3, which then hears of it. Resolves when its journal says something. */
async function missed([one, , three]: FileServer[], meanwhile: () => unknown): Promise<void> {
  three!.away = true;
  const request = { text: fileWith(2), without: ["server3"], mayMove: false, by: "test" };
  await one!.coordinator.apply(request, AbortSignal.timeout(20_000));
  await meanwhile();
  three!.applying.board.receive("server1", one!.applying.news);
  three!.applying.look();
  await eventually("a line in the journal", () => three!.journal.length > 0).finally(() => three!.applying.close());
}

Deno.test("a server fetches the committed configuration of a peer, and not what somebody has edited there", () =>
  withServers(async (servers) => {
    await missed(servers, () => Deno.writeTextFile(servers[0]!.path, fileWith(3)));
    assert.equal(await Deno.readTextFile(servers[2]!.path), fileWith(2));
  }));

Deno.test("an edit that a fetched file replaces is set aside", () =>
  withServers(async (servers) => {
    const { path, applying: { versions: { store } } } = servers[2]!;
    await missed(servers, () => Deno.writeTextFile(path, fileWith(3)));
    assert.equal(await Deno.readTextFile(path), fileWith(2));
    assert.equal(await Deno.readTextFile(store.setAsidePath), fileWith(3));
  }));

Deno.test("a server with a frozen group keeps its file until the thaw, and says so", () =>
  withServers(async (servers) => {
    const three = servers[2]!;
    await missed(servers, () => three.groups = [{ name: "web", frozen: { server: "server3" } }]);
    const message = "group web is in maintenance mode (frozen) on server3; to end maintenance mode, run baton thaw web";
    assert.deepEqual(three.journal, [warning({ kind: "file-not-taken-up", why: { kind: "failed", message } })]);
    assert.equal(await Deno.readTextFile(three.path), fileWith(1));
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
    const { applied } = two!.applying.versions;
    const lines = two!.journal.length;
    // It was fetched from another server before its commit came.
    await two!.applying.commit(applied);
    await assert.rejects(
      two!.applying.commit({ ...applied, digest: "0".repeat(64) }),
      /already has generation 1/,
    );
    assert.equal(two!.journal.length, lines);
    assert.equal(await Deno.readTextFile(two!.path), fileWith(2));
  }));

Deno.test("a version that is fetched late does not replace a later one that the server has prepared", () =>
  withServers(async ([one, , three]) => {
    three!.away = true;
    const request = { text: fileWith(2), without: ["server3"], mayMove: false, by: "test" };
    await one!.coordinator.apply(request, AbortSignal.timeout(20_000));
    const { host, board, versions } = three!.applying, fetched = one!.applying.versions.version;
    const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers()];
    host.ask = () => {
      asked.resolve();
      return answer.promise;
    };
    board.receive("server1", one!.applying.news);
    three!.applying.look();
    await asked.promise;
    const applied = { ...fetched.applied, generation: 2, digest: await digestOf(fileWith(3)) };
    await three!.applying.prepare("server1", { text: fileWith(3), applied });
    answer.resolve(fetched);
    await three!.applying.close();
    assert.equal(versions.prepared?.generation, 2);
  }));
