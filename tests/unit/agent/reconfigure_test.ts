/** Tests how a running agent applies a new configuration without a restart. */
import assert from "node:assert/strict";
import { reconfigure, type ReconfigureHost } from "../../../core/features/apply/reconfigure.ts";
import type { ClusterConfig } from "../../../core/config/config.ts";
import { read, yaml } from "../config/fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const MONITORS = "monitors: { m: { type: aws-az, zone: z, recovery: { target: LocalServer } } }";
const group = (name: string, app: string) =>
  `${name}: { resources: { app-${name}: { type: script, start: [${app}], stop: [b] } } }`;
const OLD = await read(yaml({ monitors: MONITORS, groups: `groups: { ${group("g", "a")} }` }));

/** Makes a running agent reload with `next`. Returns its actions in order. */
async function reload(
  next: ClusterConfig,
  more: Partial<ReconfigureHost> = {},
  before = OLD,
): Promise<{ did: string[]; now?: ClusterConfig }> {
  const did: string[] = [];
  const recordAndReturn = <T>(text: string, value: T): T => (did.push(text), value);
  const parts: ReconfigureHost = {
    load: () => Promise.resolve(next),
    monitors: {
      add: ({ name }) => void did.push(`monitor ${name} added`),
      change: ({ name }) => recordAndReturn(`monitor ${name} changed`, Promise.resolve()),
      remove: (name) => recordAndReturn(`monitor ${name} removed`, Promise.resolve()),
    },
    tieBreakers: {
      stage: () =>
        Promise.resolve({
          commit: () => void did.push("tie-breakers taken"),
          drop: () => recordAndReturn("tie-breakers dropped", Promise.resolve()),
        }),
    },
    server: "server1",
    handle: (event) =>
      void did.push(event.type === "file" && event.tieBreakers ? "file with other tie-breakers" : event.type),
    down: () => ["g"],
    groups: {
      add: ({ name }) => void did.push(`group ${name} added`),
      startUp: (name) => void did.push(`group ${name} startUp`),
      change: ({ name }) => void did.push(`group ${name} changed`),
      remove: (name) => void did.push(`group ${name} removed`),
      keep: ({ name }, renews) => void (renews && did.push(`group ${name} has a new switch`)),
    },
    changed: () => void did.push("changed"),
    signal: new AbortController().signal,
    ...more,
  };
  const now = await reconfigure(before, next, parts).catch((error: Error) => void did.push(error.message));
  return { did, ...(now ? { now } : {}) };
}

Deno.test("reload: a new group can take start commands before the engine knows it, and is cleaned up afterwards", async () => {
  const next = await read(yaml({ monitors: MONITORS, groups: `groups: { ${group("g", "a")}, ${group("h", "a")} }` }));
  const { did, now } = await reload({ ...next, digest: "next" });
  assert.deepEqual(did, ["changed", "group h added", "file", "group h startUp"]);
  assert.equal(now?.digest, "next");
});

Deno.test("reload: a monitor is runnable before the engine starts it, and restarts only if its check has changed", async () => {
  const monitors = (more: string) => `monitors: { m: { type: aws-az, zone: z, recovery: { target: LocalServer${more}`;
  const groups = `groups: { ${group("g", "a")} }`;
  const rule = await read(yaml({ monitors: monitors(", finalAction: reboot } } }"), groups }));
  assert.deepEqual((await reload(rule)).did, ["changed", "file"]);
  const more = await read(
    yaml({ monitors: monitors(" }, interval: 7s }, n: { type: aws-az, zone: z } }"), groups }),
  );
  assert.deepEqual((await reload(more)).did, ["changed", "monitor n added", "file", "monitor m changed"]);
  const gone = await read(yaml({ monitors: "", groups }));
  assert.deepEqual((await reload(gone)).did, ["changed", "file", "monitor m removed"]);
});

Deno.test("reload: new tie-breakers count once the engine knows them, and are refused if they are unreachable", async () => {
  const quorum = "quorum: { p: { type: ping, targets: [10.0.0.9] } }";
  const before = await read(yaml({ quorum }));
  const next = await read(yaml({ quorum: quorum.replace("10.0.0.9", "10.0.0.8") }));
  const did: string[] = [];
  const note = (text: string) => void did.push(text);
  const parts = {
    load: () => Promise.resolve(next),
    tieBreakers: { stage: () => Promise.reject(new Error("they are not reached")) },
    down: () => [],
    server: "server1",
    groups: { keep: () => {} },
    handle: () => note("handled"),
    changed: () => note("changed"),
    signal: new AbortController().signal,
  } as unknown as ReconfigureHost;
  await assert.rejects(reconfigure(before, next, parts), /they are not reached/);
  assert.deepEqual(did, []);
  const taken = { ...parts, tieBreakers: { stage: () => Promise.resolve({ commit: () => note("taken") }) } };
  await reconfigure(before, next, taken as unknown as ReconfigureHost);
  assert.deepEqual(did, ["changed", "handled", "taken"]);
});

Deno.test("reload: a group that started while the configuration was loading keeps its options, and nothing changes", async (t) => {
  const next = await read(yaml({ monitors: MONITORS, groups: `groups: { ${group("g", "other")} }` }));
  assert.deepEqual((await reload(next)).did, ["changed", "group g changed", "file"]);
  await wording(t, (await reload(next, { down: () => [] })).did);
});

Deno.test("reload: tie-breakers that were tested for a refused configuration are released", async () => {
  const file = (app: string, tieBreaker: string) =>
    read(yaml({
      groups: `groups: { ${group("g", app)} }`,
      quorum: `quorum: { p: { type: ping, targets: [${tieBreaker}] } }`,
    }));
  const next = await file("other", "10.0.0.8");
  const did: string[] = [];
  const parts = {
    load: () => Promise.resolve(next),
    tieBreakers: { stage: () => Promise.resolve({ drop: () => Promise.resolve(did.push("dropped")) }) },
    down: () => [],
    server: "server1",
    signal: new AbortController().signal,
  } as unknown as ReconfigureHost;
  await assert.rejects(reconfigure(await file("a", "10.0.0.9"), next, parts), /group g .*stopped on server1/);
  assert.deepEqual(did, ["dropped"]);
});

Deno.test("reload: a group with changed resources is recreated, and a running group's dead man's switch learns of a new server", async () => {
  const groups = `groups: { ${group("g", "a").replace("app-g", "other")} }`;
  const rebuilt = await reload(await read(yaml({ monitors: MONITORS, groups })));
  assert.deepEqual(rebuilt.did, ["changed", "group g removed", "group g added", "file", "group g startUp"]);
  const servers = [...OLD.servers, { name: "server3", interconnect: [{ host: "10.0.0.3", port: 7710 }] }];
  assert.deepEqual((await reload({ ...OLD, servers }, { down: () => [] })).did, [
    "changed",
    "file",
    "group g has a new switch",
  ]);
});
