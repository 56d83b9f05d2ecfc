/** A server that was down during an apply catches up. */
import assert from "node:assert/strict";
import { digestOf } from "../../../../core/base/synced_files.ts";
import { warning } from "../../../../core/cluster/reasons.ts";
import { sleep, until } from "../../../kit/wait.ts";
import { type ApplyServer, fileWith, withServers } from "./servers.ts";

Deno.test("a server that learns of a newer configuration fetches it, and journals that", () =>
  withServers(async ([one, , three]) => {
    three!.away = true;
    const request = { text: fileWith(2), without: ["server3"], mayMove: false, by: "test" };
    await one!.coordinator.apply(request, AbortSignal.timeout(20_000));
    assert.equal(await Deno.readTextFile(three!.path), fileWith(1));
    three!.away = false;
    three!.applying.peerConfigs.receive("server1", one!.applying.heartbeatConfig);
    three!.applying.poll();
    try {
      await until("the newer file", () => three!.journal.length > 0);
    } finally {
      await three!.applying.close();
    }
    assert.equal(await Deno.readTextFile(three!.path), fileWith(2));
    assert.deepEqual(three!.journal[0], warning({ kind: "file-fetched", generation: 1, peer: "server1" }));
  }));

/** Applies a configuration without server3, which then learns of it. Resolves when server3 journals something. */
async function missed([one, , three]: ApplyServer[], meanwhile: () => unknown): Promise<void> {
  three!.away = true;
  const request = { text: fileWith(2), without: ["server3"], mayMove: false, by: "test" };
  await one!.coordinator.apply(request, AbortSignal.timeout(20_000));
  await meanwhile();
  three!.applying.peerConfigs.receive("server1", one!.applying.heartbeatConfig);
  three!.applying.poll();
  await until("a line in the journal", () => three!.journal.length > 0).finally(() => three!.applying.close());
}

Deno.test("a server fetches a peer's committed configuration, and not the peer's edited cluster.yaml", () =>
  withServers(async (servers) => {
    await missed(servers, () => Deno.writeTextFile(servers[0]!.path, fileWith(3)));
    assert.equal(await Deno.readTextFile(servers[2]!.path), fileWith(2));
  }));

Deno.test("a local edit is saved aside when a fetched configuration replaces it", () =>
  withServers(async (servers) => {
    const { path, applying: { versions: { store } } } = servers[2]!;
    await missed(servers, () => Deno.writeTextFile(path, fileWith(3)));
    assert.equal(await Deno.readTextFile(path), fileWith(2));
    assert.equal(await Deno.readTextFile(store.setAsidePath), fileWith(3));
  }));

Deno.test("a server with a frozen group keeps its configuration until the thaw, and reports that", () =>
  withServers(async (servers) => {
    const three = servers[2]!;
    await missed(servers, () => three.groups = [{ name: "web", frozen: { server: "server3" } }]);
    assert.equal(three.journal.length, 1);
    assert.partialDeepStrictEqual(three.journal[0], {
      level: "warning",
      kind: "file-not-taken-up",
      why: { kind: "failed" },
    });
    assert.match(JSON.stringify(three.journal[0]), /server3.*baton thaw web/);
    assert.equal(await Deno.readTextFile(three.path), fileWith(1));
  }));

Deno.test("a stopping agent waits for a fetch in progress, so that nothing is written after it has stopped", () =>
  withServers(async ([one]) => {
    const { host, peerConfigs, heartbeatConfig } = one!.applying;
    const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<never>()];
    host.ask = () => {
      asked.resolve();
      return answer.promise;
    };
    peerConfigs.receive("server2", { ...heartbeatConfig, generation: 9 });
    one!.applying.poll();
    await asked.promise;
    let closed = false;
    const closing = one!.applying.close().then(() => closed = true);
    await sleep(20);
    assert.equal(closed, false);
    answer.reject(new Error("the agent stops"));
    await closing;
  }));

Deno.test("committing the same configuration again is allowed, but not another one of the same generation", () =>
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
    const { host, peerConfigs, versions } = three!.applying, fetched = one!.applying.versions.version;
    const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers()];
    host.ask = () => {
      asked.resolve();
      return answer.promise;
    };
    peerConfigs.receive("server1", one!.applying.heartbeatConfig);
    three!.applying.poll();
    await asked.promise;
    const applied = { ...fetched.applied, generation: 2, digest: await digestOf(fileWith(3)) };
    await three!.applying.prepare("server1", { text: fileWith(3), applied });
    answer.resolve(fetched);
    await three!.applying.close();
    assert.equal(versions.prepared?.generation, 2);
  }));
