/** An apply is interrupted between the preparation and the commit. */
import assert from "node:assert/strict";
import { digestOf } from "../../../../core/base/synced_files.ts";
import { NO_REVISION } from "../../../../core/cluster/reconfiguration/revision.ts";
import { replaceClock } from "../../../kit/clock.ts";
import { until } from "../../../kit/wait.ts";
import { type ApplyServer, fileWith, withServers } from "./servers.ts";
import { rejectionOf } from "../../messages.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);
const request = (interval: number, more = {}) => ({
  text: fileWith(interval),
  without: [],
  mayMove: false,
  by: "test",
  ...more,
});
const soon = () => AbortSignal.timeout(20_000);
const servers = ["server1", "server2", "server3"];

/** Prepares `fileWith(2)` on a server, with server1 as the coordinator. */
async function prepare({ applying }: ApplyServer, more = {}) {
  const text = fileWith(2), digest = await digestOf(text);
  const revision = { ...NO_REVISION.edition, generation: 1, digest, servers };
  const plan = { asked: servers, strict: false, after: 0 };
  const applied = { generation: 1, digest, order: [], mayMove: false, by: "test", plan, edition: revision, ...more };
  await applying.prepare("server1", { applied, text });
  return applied;
}

Deno.test("a prepared configuration blocks other applies while its coordinator is unreachable, unless that is gone for good", () =>
  withServers(async ([one, two, three]) => {
    const { digest } = await prepare(three);
    one.away = true;
    const next = request(3, { without: ["server1"] });
    {
      using _clock = replaceClock((realMs) => realMs + 60_000);
      for (const { coordinator } of [three, two, three]) {
        await assert.rejects(
          coordinator.apply(next, soon()),
          /server1 .*\(generation 1\).* --gone server1/,
        );
        assert.equal(three.applying.versions.prepared.digest, digest);
      }
      await two.coordinator.apply({ ...next, gone: ["server1"] }, soon());
    }
    for (const { path } of [two, three]) assert.equal(await Deno.readTextFile(path), fileWith(3));
  }));

Deno.test("a server that restarts during an apply keeps the prepared configuration for its coordinator", () =>
  withServers(async ([, two, three]) => {
    const applied = await prepare(three);
    await three.restart();
    await assert.rejects(three.coordinator.apply(request(3, { dryRun: true }), soon()), /server1 .*appl/);
    await assert.rejects(
      two.coordinator.apply(request(3), soon()),
      /server3 .*\(server1 .*appl/,
    );
    await three.applying.commit(applied);
    assert.equal(await Deno.readTextFile(three.path), fileWith(2));
  }));

Deno.test("the abort of an apply reaches a server that has restarted", () =>
  withServers(async ([, two, three]) => {
    const { digest } = await prepare(three);
    await three.restart();
    await three.applying.abort(digest);
    assert.equal(three.applying.versions.prepared, undefined);
    await two.coordinator.apply(request(3), soon());
  }));

Deno.test("a server that has missed the commit fetches the configuration from any peer at once", () =>
  withServers(async ([, two, three]) => {
    await prepare(three);
    await two.applying.commit(await prepare(two));
    await three.restart();
    three.applying.peerConfigs.receive("server2", two.applying.heartbeatConfig);
    three.applying.poll();
    await until("a line in the journal", () => three.journal.length > 0).finally(() => three.applying.close());
    assert.equal(await Deno.readTextFile(three.path), fileWith(2));
  }));

Deno.test("a stopping agent prepares no change that leaves a server out", () =>
  withServers(async ([, two]) => {
    two.leaving = true;
    await assert.rejects(prepare(two, { plan: { asked: servers.slice(0, 2), strict: true } }), /server2 is stopping/);
    assert.equal(two.applying.versions.prepared, undefined);
    await prepare(two);
  }));

Deno.test("a server prepares an undo only while it watches the group", (t) =>
  withServers(async ([, two, three]) => {
    const failure = { group: "g", server: "server1", name: "db", message: "it failed" };
    const watched = { group: "g", server: "server1", size: 1, affected: ["db"], added: [] };
    const undo = { generation: 2, plan: undefined, undoes: failure };
    for (const server of [two, three]) {
      await server.applying.commit(await prepare(server, { watch: { groups: [watched], storage: [] } }));
    }
    const groups = [{ name: "g", phase: "online", raised: 1 }];
    three.applying.onStep(three.applying.versions.digest, { groups, monitors: [] });
    await prepare(two, undo);
    await wording(t, await rejectionOf(prepare(three, undo)));
    assert.equal(three.applying.versions.prepared, undefined);
  }));

/** Commits a change with which a group has failed on server1, and prepares its undo. */
async function prepareUndo(server: ApplyServer) {
  const failure = { group: "g", server: "server1", name: "db", message: "it failed" };
  const groups = [{ group: "g", server: "server1", size: 1, affected: ["db"], added: [] }];
  await server.applying.commit(await prepare(server, { order: servers, watch: { groups, storage: [], failure } }));
  await server.loadCommitted();
  return await prepare(server, { generation: 2, plan: undefined, back: true, undoes: failure });
}

Deno.test("a failed change stays watched while its undo is written, and if that write fails", () =>
  withServers(async ([, two]) => {
    const undo = await prepareUndo(two);
    const watched = () => two.applying.heartbeatConfig.watch?.groups;
    const { store } = two.applying.versions;
    let whileWriting;
    store.commit = () => {
      whileWriting = watched();
      return Promise.reject(new Error("I/O error"));
    };
    await assert.rejects(two.applying.commit(undo), /I\/O error/);
    assert.deepEqual([whileWriting, watched()], [["g"], ["g"]]);
    delete store.commit;
    await two.applying.commit(undo);
    assert.equal(watched(), undefined);
  }));

Deno.test("a server that has already committed an undo is not reported as its obstacle", () =>
  withServers(async ([, two]) => {
    await prepareUndo(two);
    const { applying } = two;
    const rollback = () => applying.view.waits?.rollback?.kind;
    for (const peer of ["server1", "server3"]) applying.receive(peer, applying.heartbeatConfig);
    await until("the undo has begun", () => (applying.poll(), rollback() === "begun"));
    applying.receive("server1", { ...applying.heartbeatConfig, generation: 2, watch: undefined });
    await until("the heartbeat has had its effect", () => (applying.poll(), rollback() !== "begun"));
    assert.equal(rollback(), undefined);
  }));

/** Makes the agent of `server` begin to stop while it writes the stamp (the new revision, in the witness record). */
function stopsWhileStamping(server: ApplyServer, stamping: "done" | "waits"): void {
  server.stamping = () => {
    server.leaving = true;
    return stamping;
  };
}

/** Restarts `server`, which finds the stamp of its own apply. Resolves when it has committed the configuration. */
async function readsItsStamp(server: ApplyServer): Promise<void> {
  server.leaving = false;
  await server.restart();
  server.revisions.observeStamp({ generation: 1, changed: 1, servers, asked: servers });
  server.applying.poll();
  await until("the commit", () => server.journal.length > 0).finally(() => server.applying.close());
  assert.equal(await Deno.readTextFile(server.path), fileWith(2));
}

Deno.test("a coordinator that can't commit a stamped configuration lets the others commit it, and follows later", () =>
  withServers(async ([one, ...others]) => {
    stopsWhileStamping(one, "done");
    const { late } = await one.coordinator.apply(request(2), soon());
    assert.deepEqual(late, [{ server: "server1", why: "the agent on server1 is stopping" }]);
    for (const { path } of others) assert.equal(await Deno.readTextFile(path), fileWith(2));
    assert.equal(await Deno.readTextFile(one.path), fileWith(1));
    await readsItsStamp(one);
  }));

Deno.test("all servers keep a configuration whose stamp may have been written, and the operator is told so", (t) =>
  withServers(async (all) => {
    const [one] = all;
    stopsWhileStamping(one, "waits");
    await wording(t, await rejectionOf(one.coordinator.apply(request(2), soon())));
    for (const { path, applying } of all) {
      assert.equal(await Deno.readTextFile(path), fileWith(1));
      assert.equal(applying.versions.prepared.generation, 1);
    }
    for (const server of all) await readsItsStamp(server);
  }));

Deno.test("a coordinator that can't commit a configuration that leaves out a server aborts the apply", () =>
  withServers(async ([one, two, three]) => {
    three.away = true;
    stopsWhileStamping(one, "done");
    await assert.rejects(one.coordinator.apply(request(2, { without: ["server3"] }), soon()), /is stopping/);
    assert.equal(two.applying.versions.prepared, undefined);
    for (const { path } of [one, two]) assert.equal(await Deno.readTextFile(path), fileWith(1));
  }));
