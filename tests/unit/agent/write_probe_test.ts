import assert from "node:assert/strict";
import { isDenied, MAX_PROBE_INTERVAL_MS, WriteProbe } from "../../../core/agent/votes/write_probe.ts";
import { Fault } from "../../../core/base/fault.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import type { PluginContext, WitnessPlugin, WitnessRecordText } from "../../../core/plugin/contract.ts";
import { refusalFault } from "../../../plugins/etcd/fault.ts";
import { timerTest } from "../fake_clock.ts";
import { sleep } from "../../kit/wait.ts";

const KEY = "c/.probe-server1";
const FULL = new Fault(5, "full", { uncertain: true });
const DENIED = new Fault(5, "denied", { uncertain: true, symptom: "access-denied" });

class Store {
  readonly records = new Map<string, WitnessRecordText>();
  writes = 0;
  reached = true;
  voteDenied = false;
  readError: Error | undefined;
  writeErrors: Error[] = [];
  readonly plugin: Pick<WitnessPlugin, "read" | "write"> = {
    read: (_, key) => this.readError ? Promise.reject(this.readError) : Promise.resolve(this.records.get(key) ?? null),
    write: (_, key, expected, text) => {
      if (this.writeErrors.length > 0) return Promise.reject(this.writeErrors.shift());
      assert.equal(expected, this.records.get(key)?.version ?? null);
      const version = String(++this.writes);
      this.records.set(key, { version, text });
      return Promise.resolve({ version });
    },
  };
}

function probeTest(
  name: string,
  test: (store: Store, probed: () => Promise<string[]>, probe: WriteProbe) => Promise<void>,
): void {
  timerTest(`write probe: ${name}`, async () => {
    const [store, stop] = [new Store(), new AbortController()];
    const witness = { name: "w", plugin: store.plugin, timeoutMs: 1_000 };
    const probe = new WriteProbe({
      config: () => ({ cluster: "c", witness, preflight: { intervalMs: 600_000 } }) as ClusterConfig,
      contexts: { server: "server1", of: () => ({}) as PluginContext },
      isReached: () => store.reached,
      isVoteDenied: () => store.voteDenied,
      signal: stop.signal,
    });
    const running = probe.run();
    await test(store, () => probe.probeNow().then(() => probe.obstacles().map(({ kind }) => kind)), probe);
    stop.abort();
    await running;
  });
}

probeTest("it replaces one record twelve times an hour, and none while the witness is lost", async (store) => {
  await sleep(3_600_000);
  assert.deepEqual([[...store.records.keys()], store.writes], [[KEY], 12]);
  store.reached = false;
  await sleep(2 * MAX_PROBE_INTERVAL_MS);
  assert.equal(store.writes, 12);
});

probeTest("two failures in a row count, until a write succeeds", async (store, probed, probe) => {
  store.writeErrors = [FULL];
  assert.deepEqual(await probed(), []);
  store.writeErrors = [FULL, FULL];
  assert.deepEqual(await probed(), ["write"]);
  store.readError = FULL;
  assert.deepEqual(await probed(), ["write"]);
  store.readError = undefined;
  await sleep(15_000);
  assert.deepEqual(probe.obstacles(), []);
});

probeTest("a write that hangs has failed", async (store, probed) => {
  store.plugin.write = () => new Promise(() => {});
  assert.deepEqual(await probed(), ["write"]);
});

probeTest("a missing permission is no failure, unless votes are denied too", async (store, probed) => {
  store.writeErrors = [DENIED, DENIED];
  assert.deepEqual(await probed(), ["write-untested"]);
  assert.deepEqual(await probed(), []);
  store.readError = DENIED;
  assert.deepEqual(await probed(), ["write-untested"]);
  store.voteDenied = true;
  assert.deepEqual(await probed(), ["write"]);
  const etcd = (status: number, code: number) =>
    refusalFault("etcd", "put", { status, text: JSON.stringify({ code }) });
  assert.deepEqual([etcd(403, 7), etcd(429, 8)].map(isDenied), [true, false]);
});

probeTest("it overwrites no other record, and a conflict is no failure", async (store, probed) => {
  store.records.set(KEY, { version: "v", text: '{"epoch":1}' });
  assert.deepEqual([await probed(), store.writes], [["write-untested"], 0]);
  store.records.clear();
  await probed();
  store.plugin.write = () => Promise.resolve("conflict");
  assert.deepEqual(await probed(), []);
});
