/** Tests the cluster mark, a hash in each witness record that distinguishes two clusters with the same name. */
import assert from "node:assert/strict";
import { ClusterMark } from "../../../core/agent/votes/cluster_mark.ts";
import { inDirectory } from "../../kit/directory.ts";

function open(stateDir, { key = 1, host = "10.0.0.1", remembers = true } = {}) {
  const servers = [{ name: "server1", interconnect: [{ host, port: 29_001 }] }];
  return ClusterMark.open(() => ({ servers, stateDir }), () => [new Uint8Array(32).fill(key)], remembers);
}

Deno.test("cluster mark: a cluster recognizes its witness records after a change of key and addresses, and after a rebuild", () =>
  inDirectory(async (directory) => {
    const first = await open(directory);
    const mark = first.forWriting();
    await first.saved();
    assert.equal((await open(directory, { key: 2, host: "10.0.0.9" })).isOwn(mark), true);
    assert.equal((await open(directory, { remembers: false })).isOwn(mark), true);
    assert.equal(first.isOwn("0123456789abcdef"), false);
  }));

Deno.test("cluster mark: a clone of the machine with another key or other addresses does not inherit it", () =>
  inDirectory(async (directory) => {
    const first = await open(directory);
    const mark = first.forWriting();
    await first.saved();
    for (const other of [{ key: 2 }, { host: "10.0.0.9" }]) {
      assert.equal((await open(directory, { ...other, remembers: false })).isOwn(mark), undefined);
    }
  }));
