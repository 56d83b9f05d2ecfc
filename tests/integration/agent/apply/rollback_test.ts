/** A server that can't start with a new configuration rolls all servers back to the previous one. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { Participant } from "../../../../core/features/apply/participant.ts";
import { ConfigStore } from "../../../../core/features/apply/config_store.ts";
import { digestOf } from "../../../../core/base/synced_files.ts";
import type { Reason } from "../../../../core/cluster/reasons.ts";
import type { View } from "../../../../core/cluster/view.ts";
import { inDirectory } from "../../../kit/directory.ts";
import { sleep, until } from "../../../kit/wait.ts";
import { read } from "../../../unit/config/fakes.ts";
import { fileWith } from "./servers.ts";
import { wordingOf } from "../../../kit/wording.ts";

const wording = wordingOf(import.meta);
const BEFORE = fileWith(1);
const NEW = fileWith(2);

type Asked = Parameters<Parameters<typeof Participant.open>[0]["apply"]>[0];

/** A server that runs BEFORE because its agent could not start with NEW. `silent` names an unreachable peer. */
async function rejecting(
  work: (
    at: { applying: Participant; asked: Asked[]; notes: Reason[]; makeReachable(): void },
  ) => Promise<void>,
  { silent, refusal }: { silent?: string; refusal?: string } = {},
): Promise<void> {
  await inDirectory(async (directory) => {
    const path = join(directory, "cluster.yaml");
    await Deno.writeTextFile(path, BEFORE, { mode: 0o644 });
    const store = new ConfigStore(path, directory);
    const applied = {
      generation: 1,
      digest: await digestOf(NEW),
      order: ["server1", "server2"],
      mayMove: true,
      by: "test",
    };
    const committed = { text: NEW, dropIns: {}, previous: { text: BEFORE, dropIns: {} } };
    await store.prepare(applied, committed);
    await store.commit(applied, true, BEFORE);
    const running = { ...await read(BEFORE), path, stateDir: directory, digest: await digestOf(BEFORE) };
    const statuses = new Map([["server1", "online"], ["server2", "online"]]);
    if (silent !== undefined) statuses.set(silent, "unknown");
    const asked: Asked[] = [];
    const notes: Reason[] = [];
    const applying = await Participant.open({
      server: "server1",
      running: () => running,
      handle: () => {},
      revision: () => undefined,
      startup: {
        committed,
        origin: "stored",
        rejected: { digest: applied.digest, why: { kind: "failed", message: "the port is taken" } },
      },
      load: () => assert.fail(),
      view: () =>
        ({
          votes: { visible: [], total: 2, majority: 2, quorum: true },
          servers: [...statuses].map(([name, status]) => ({ name, status })),
          groups: [],
        }) as unknown as View,
      record: (reasons) => notes.push(...reasons),
      ask: () => assert.fail(),
      apply: (request) => {
        asked.push(request);
        return refusal === undefined ? Promise.resolve() : Promise.reject(new Error(refusal));
      },
      swap: () => Promise.resolve(),
      move: () => undefined,
      restart: () => {},
    });
    applying.poll();
    try {
      const makeReachable = () => silent !== undefined && void statuses.set(silent, "online");
      await work({ applying, asked, notes, makeReachable });
    } finally {
      await applying.close();
    }
  });
}

Deno.test("rollback: all servers get the previous configuration unchanged, with the failing server and the reason", () =>
  rejecting(async ({ asked }) => {
    await until("all are asked", () => asked.length > 0);
    assert.deepEqual(asked[0], {
      text: BEFORE,
      dropIns: {},
      without: [],
      mayMove: true,
      by: "server1 to undo generation 1, which had failed on server1 (the port is taken)",
      back: true,
      ifChangedSince: 1,
    });
  }));

Deno.test("rollback: waits for an unreachable server that has the new configuration, and reports that", (t) =>
  rejecting(async ({ applying, asked, makeReachable }) => {
    await until("that it waits", () => applying.view.waits !== null);
    await wording(t, applying.view.waits!.text);
    assert.deepEqual(asked, []);
    makeReachable();
    await until("all are asked", () => asked.length > 0);
  }, { silent: "server2" }));

Deno.test("rollback: a refusal is reported once, and not retried immediately", () =>
  rejecting(async ({ applying, asked, notes }) => {
    await until(
      "that it has failed",
      () => applying.view.waits?.text.includes("not now") === true,
    );
    // Long enough for three periodic checks of the configuration.
    await sleep(800);
    assert.equal(asked.length, 1);
    assert.equal(notes.filter(({ kind }) => kind === "file-not-taken-up").length, 1);
  }, { refusal: "not now" }));
