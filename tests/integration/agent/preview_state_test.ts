/** Reading the two state files of Baton's preview release, in every condition in which it could leave them. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { StateFile, storedState } from "../../../core/agent/state/state_file.ts";
import { emptyDurableState } from "../../../core/cluster/votes/durable.ts";
import { inDirectory } from "../../kit/directory.ts";
import { until } from "../../kit/wait.ts";
import { FILES, OWNER, recall, stateOf, using } from "./state_files.ts";

const [LATEST, BEFORE] = FILES;
const TRANSFER = {
  given: { to: "server2", serial: 4, votes: { server1: 4, server3: 2 } },
  serial: 4,
  held: { server4: 1 },
  closed: { server1: 3 },
  moved: { server3: 2 },
  unsure: ["server5"],
};

const voteOf = (epoch: number) => ({ g: { epoch, holder: "server2", won: false, released: false, under: 1 } });

function previewText(epoch: number, more = {}, machine?: string): string {
  const state = {
    registers: voteOf(epoch),
    intents: {},
    served: {},
    handover: TRANSFER,
    patienceMs: 9_000,
    theirPatienceMs: { server2: 7_000 },
    ...more,
  };
  const sha256 = createHash("sha256").update(JSON.stringify(state)).digest("hex");
  return JSON.stringify({ format: 1, ...OWNER, machine, sha256, state });
}

const translated = (epoch: number) => ({
  ...emptyDurableState(),
  voteRecords: voteOf(epoch),
  voteTransfer: TRANSFER,
  detectionMs: 9_000,
  theirDetectionMs: { server2: 7_000 },
});

const put = (dir: string, name: string, text: string) => Deno.writeTextFile(join(dir, name), text, { mode: 0o600 });
const textIn = (dir: string, name: string) => Deno.readTextFile(join(dir, name));

Deno.test("the preview's first file is the saved state, with or without a second, and reading changes neither", () =>
  inDirectory(async (dir) => {
    const whole = { state: translated(3), remembers: true, warnings: [] };
    await put(dir, LATEST, previewText(3));
    assert.deepEqual(await recall(dir), whole);
    await put(dir, BEFORE, previewText(2));
    assert.deepEqual(await recall(dir), whole);
    assert.deepEqual(await storedState(dir, OWNER), { state: translated(3), damage: [] });
    assert.deepEqual([await textIn(dir, LATEST), await textIn(dir, BEFORE)], [previewText(3), previewText(2)]);
  }));

Deno.test("the preview's second file may lack a vote, so it is not trusted, even at the next start", () =>
  inDirectory(async (dir) => {
    await put(dir, LATEST, previewText(3).replace('"epoch":3', '"epoch":4'));
    await put(dir, BEFORE, previewText(2));
    assert.match((await storedState(dir, OWNER)).damage.join(), /state\.json is corrupt/);
    for (const expectedKind of ["state-unreadable", "state-missing"]) {
      const { state, remembers, warnings } = await recall(dir);
      assert.deepEqual([state, remembers, warnings.map(({ kind }) => kind)], [translated(2), false, [expectedKind]]);
    }
  }));

Deno.test("the first write replaces the file that the preview would read, and breaks a link between the two", () =>
  inDirectory(async (dir) => {
    await put(dir, LATEST, previewText(3));
    await Deno.link(join(dir, LATEST), join(dir, BEFORE));
    // An agent that ends at once has no time for the second copy.
    await using(dir, (file) => file.save(stateOf(4)));
    assert.deepEqual([JSON.parse(await textIn(dir, LATEST)).state, await textIn(dir, BEFORE)], [
      stateOf(4),
      previewText(3),
    ]);
    assert.deepEqual(await recall(dir), { state: stateOf(4), remembers: true, warnings: [] });
    await using(dir, async (file) => {
      await file.save(stateOf(5));
      await until("both files the same", async () => await textIn(dir, LATEST) === await textIn(dir, BEFORE));
    });
    assert.deepEqual(await recall(dir), { state: stateOf(5), remembers: true, warnings: [] });
  }));

Deno.test("a state that the preview wrote on another instance is not trusted", () =>
  inDirectory(async (dir) => {
    await put(dir, LATEST, previewText(3, {}, "i-0000000a"));
    for (const [instance, remembers] of [["i-0000000a", true], ["i-0000000b", false]] as const) {
      const file = await StateFile.open(dir, OWNER, () => ({ instance }));
      assert.equal((await file.load().finally(() => file.close())).remembers, remembers);
    }
  }));

Deno.test("the preview's state is refused if it is another server's, or has an unknown part", () =>
  inDirectory(async (dir) => {
    await put(dir, LATEST, previewText(3).replace('"server":"server1"', '"server":"server2"'));
    await assert.rejects(recall(dir), /belongs to server server2/);
    await put(dir, LATEST, previewText(3, { oaths: { g: 1 } }));
    await assert.rejects(recall(dir), /^StateError: .*`oaths`/);
  }));

Deno.test("a group that the preview stopped by itself is not mistaken for one that an operator stopped", () =>
  inDirectory(async (dir) => {
    const authors = {
      "Zoë": "Zoë",
      "the failback policy": { kind: "failback" },
      "the recovery of web on s1": { kind: "recovery", monitor: "web", server: "s1" },
      "the final action on s1": { kind: "final-action", server: "s1" },
      "the failed start of app on s1": { kind: "start-failed", resource: "app", server: "s1" },
      "the wait for db, which was not online within 1.5 s,": { kind: "start-wait", group: "db", withinMs: 1_500 },
      "the discovery of two carriers (s1 under epoch 2 and s2 under epoch 3)": {
        kind: "dual-active",
        carriers: [{ server: "s1", epoch: 2 }, { server: "s2", epoch: 3 }],
      },
    };
    for (const [words, by] of Object.entries(authors)) {
      await put(dir, LATEST, previewText(3, { intents: { g: { version: 1, run: false, by: words } } }));
      assert.deepEqual((await recall(dir)).state.intents, { g: { version: 1, run: false, by } });
    }
  }));
