import assert from "node:assert/strict";
import type { PreflightContext, WitnessPlugin } from "../../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { readRecord, recordText } from "../../../core/agent/votes/witness_record.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { pluginFindings, recordFindings } from "../../../core/features/preflight/plugins.ts";
import type { PreflightParts } from "../../../core/features/preflight/parts.ts";
import { witnessPreflight } from "../../../plugins/lib/witness_preflight.ts";

/** Returns an in-memory store. With `ignoresConditions`, it accepts conditional writes without checking them. */
function store(ignoresConditions: boolean) {
  const records = new Map<string, { version: string; text: string }>();
  let versions = 0;
  let writes = 0;
  const plugin: WitnessPlugin = {
    kind: "quorum",
    description: "a store",
    vote: "sound",
    options: {},
    read: (_context, key) => Promise.resolve(records.get(key) ?? null),
    write(_context, key, expected, text) {
      writes += 1;
      if (!ignoresConditions && (records.get(key)?.version ?? null) !== expected) return Promise.resolve("conflict");
      const version = String(++versions);
      records.set(key, { version, text });
      return Promise.resolve({ version });
    },
  };
  return { plugin, writes: () => writes };
}

const context = (thorough: boolean) =>
  ({ name: "votes", thorough, signal: new AbortController().signal }) as unknown as PreflightContext;

const heldBy = (holder: string, released = false) =>
  recordText({ epoch: 1, holder, won: true, released, detectionMs: 1_000, writer: "w", write: 1 });

Deno.test("preflight of a witness: a record held by an unknown server belongs to another cluster of the same name", async () => {
  const { plugin } = store(false);
  const config = {
    cluster: "web",
    servers: [{ name: "server1" }, { name: "server2" }],
    witness: { name: "votes", plugin },
  } as unknown as ClusterConfig;
  const findingsAfter = async (text: string) => {
    const found = await plugin.read(context(true), "web/g");
    await plugin.write(context(true), "web/g", found?.version ?? null, text);
    return await recordFindings({ config, readRecord }, "g", context(true));
  };
  assert.deepEqual(await recordFindings({ config, readRecord }, "g", context(true)), [], "there is no record yet");
  const [found] = await findingsAfter(heldBy("east1"));
  assert.deepEqual([found?.status, found?.code, found?.subject], ["error", 44, "votes"]);
  assert.match(found!.message, /web\/g .*another cluster.*east1/);
  for (const text of [heldBy("server2"), heldBy("east1", true)]) {
    assert.deepEqual(await findingsAfter(text), [], text);
  }
});

/** Runs the checks of a server with the groups `a` and `b`, of which it can run only the first. */
function findingsWith(plugin: WitnessPlugin) {
  return pluginFindings({
    config: {
      cluster: "web",
      servers: [{ name: "server1" }, { name: "server2" }],
      groups: [{ name: "a", servers: ["server1"], resources: [] }, { name: "b", servers: ["server2"], resources: [] }],
      monitors: [],
      quorum: [],
      witness: { name: "votes", plugin, options: new Map() },
    },
    server: "server1",
    readRecord,
    context: () => context(false),
    bounded: (_ms: number, work: (signal: AbortSignal) => Promise<unknown>) => work(context(false).signal),
  } as unknown as PreflightParts);
}

Deno.test("preflight: another cluster's record is reported for the group to which it belongs", async () => {
  const { plugin } = store(false);
  await plugin.write(context(true), "web/b", null, heldBy("east1"));
  const found = await findingsWith(plugin);
  assert.deepEqual(found.map(({ group, subject, code }) => [group, subject, code]), [["b", "votes", 44]]);
});

Deno.test("preflight: a record that this version can't read is named, and nothing is written", async () => {
  for (const text of ["7", "no JSON", '{"format":99}', heldBy("server1").replace("{", '{"until":3,')]) {
    const { plugin, writes } = store(false);
    await plugin.write(context(true), "web/a", null, heldBy("server1"));
    await plugin.write(context(true), "web/b", null, text);
    const found = await findingsWith(plugin);
    assert.deepEqual(found.map(({ group, status }) => [group, status]), [["b", "error"]], text);
    assert.match(found[0]!.message, /can't read .*web\/b /);
    assert.equal(writes(), 2);
  }
});

Deno.test("preflight: a record that the store refuses to return is named, unless the store itself is reported", async () => {
  const { plugin } = store(false);
  const refusing = (refuses: (key: string) => boolean): WitnessPlugin => {
    const witness: WitnessPlugin = {
      ...plugin,
      read: (context, key) =>
        refuses(key) ? Promise.reject(new Fault(FAULT_CODES.requestFailed, "refused")) : plugin.read(context, key),
      preflight: (context) => witnessPreflight(witness, context),
    };
    return witness;
  };
  const troubles = async (witness: WitnessPlugin) =>
    (await findingsWith(witness)).filter(({ status }) => status !== "ok").map(({ group, message }) => [group, message]);
  const [[group, message], ...others] = await troubles(refusing((key) => key === "web/b"));
  assert.deepEqual([group, others], ["b", []]);
  assert.match(message!, /can't read .*web\/b .*: refused$/);
  assert.deepEqual(await troubles(refusing(() => true)), [[null, "refused"]]);
});

Deno.test("preflight of a witness: a store that honours conditions passes", async () => {
  const { plugin } = store(false);
  const [found] = await witnessPreflight(plugin, context(true));
  assert.equal(found?.status, "ok");
});

Deno.test("preflight of a witness finds a store that ignores conditions, in a thorough check only", async () => {
  const { plugin, writes } = store(true);
  const [found] = await witnessPreflight(plugin, context(true));
  assert.deepEqual([found?.status, found?.code, found?.subject], ["error", 49, "votes"]);
  assert.match(found!.message, /partition.*both sides/);
  const before = writes();
  const [quick] = await witnessPreflight(plugin, context(false));
  assert.equal(quick?.status, "ok");
  assert.equal(writes(), before, "on a schedule nothing is written");
});

Deno.test("preflight of a witness finds an unreachable store", async () => {
  const silent = {
    ...store(false).plugin,
    read: () => Promise.reject(new Fault(FAULT_CODES.timeout, "silent", { uncertain: true })),
  };
  const [found] = await witnessPreflight(silent, context(false));
  assert.deepEqual([found?.status, found?.code], ["unknown", 6]);
});
