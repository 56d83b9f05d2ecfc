/** Today's code opens the files that each release really wrote (`stored/record.ts`), and finds all that is in them. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import { ChangeWatch } from "../../../core/features/apply/change_watch.ts";
import { readLog } from "../../../core/features/apply/config_log.ts";
import { ConfigStore } from "../../../core/features/apply/config_store.ts";
import { recordsIn } from "../../../core/features/history/record_schema.ts";
import { MAX_RECORDS_PER_RESPONSE } from "../../../core/features/history/rpcs.ts";
import { Store, STORE_LIMITS } from "../../../core/features/history/store.ts";
import { Trial } from "../../../core/features/apply/trial.ts";
import { InheritedSwitch } from "../../../core/agent/groups/inherited_switch.ts";
import { NewResources } from "../../../core/agent/groups/new_resources.ts";
import { findPreexisting } from "../../../core/agent/groups/preexisting.ts";
import { SwitchPidFiles } from "../../../core/agent/groups/switch_pid_files.ts";
import { recallStartTimes } from "../../../core/agent/monitors/start_times.ts";
import { PowerReasons } from "../../../core/agent/power/power_reasons.ts";
import { Remembered } from "../../../core/agent/state/remembered.ts";
import { readKeys } from "../../../core/agent/keys/key.ts";
import { PowerLog } from "../../../core/agent/power/power_actions.ts";
import { readRecord, recordText } from "../../../core/agent/votes/witness_record.ts";
import { openConfig } from "../../../core/cli/config_file.ts";
import { journalTail } from "../../../core/cli/journal_tail.ts";
import { stateFindings } from "../../../core/features/preflight/stored_files.ts";
import { readHashes } from "../../../core/http/tokens.ts";
import { uptimeMs } from "../../../core/os/machine_facts.ts";
import { fileState } from "../../../core/plugin/state.ts";
import { recall, using } from "../../integration/agent/state_files.ts";
import { run } from "../../kit/commands.ts";
import { inDirectory } from "../../kit/directory.ts";
import { FOURTH, isSince, PREVIEW, RELEASES, THIRD } from "./releases.ts";

/** Registers a test that gets the unpacked directory of the server, and its state directory. */
function stored(archive: string, what: string, work: (home: string, dir: string) => Promise<void>): void {
  Deno.test(`stored by ${archive}: ${what}`, () =>
    inDirectory(async (home) => {
      const path = fileURLToPath(new URL(`stored/${archive}.tar.gz`, import.meta.url));
      await run(["tar", "-xzf", path, "--no-same-owner", "-C", home]);
      await work(home, join(home, "state"));
    }));
}

const textOf = (...path: string[]) => Deno.readTextFileSync(join(...path));
const jsonOf = (...path: string[]) => JSON.parse(textOf(...path));

/** Returns the state that an agent begins with, and checks that it is still the same after the agent has written it. */
async function loadedStateIn(dir: string) {
  const { state, remembers, warnings } = await recall(dir);
  assert.deepEqual([remembers, warnings], [true, []]);
  await using(dir, (file) => file.save(state));
  assert.deepEqual(await recall(dir), { state, remembers, warnings });
  return state;
}

/** Returns the state as it is written in the newer of the two files. */
function writtenIn(dir: string) {
  const [first, second] = [jsonOf(dir, "state.json"), jsonOf(dir, "state.before.json")];
  return (second.number > first.number ? second : first).state;
}

function recordIn(home: string, group: string) {
  const read = readRecord(textOf(home, "witness", group));
  assert.ok("record" in read, JSON.stringify(read));
  return read.record;
}

/** Returns a record of the witness as today's code writes it back, with the mark of its cluster. */
function rewritten(home: string, group: string): string {
  const read = readRecord(textOf(home, "witness", group));
  assert.ok("record" in read, JSON.stringify(read));
  return recordText(read.record, read.mark);
}

for (const release of RELEASES) {
  const { name } = release;

  stored(name, "votes, promised times, and who stopped which group", async (_, dir) => {
    const { voteRecords, intents, served, voteTransfer, detectionMs, theirDetectionMs } = await loadedStateIn(dir);
    const { epoch, ...running } = voteRecords.running!;
    assert.ok(epoch > 0);
    assert.deepEqual(running, { holder: "server1", won: true, released: false });
    assert.equal(voteRecords.stopped?.released, true);
    assert.deepEqual([intents.stopped?.run, typeof intents.stopped?.by], [false, "string"]);
    assert.deepEqual([intents.abandoned?.run, intents.abandoned?.by], [false, {
      kind: "final-action",
      server: "server1",
    }]);
    assert.deepEqual([intents.running?.to, served.running], ["server1", intents.running?.version]);
    assert.deepEqual([voteTransfer.closed, detectionMs, theirDetectionMs], [{ server1: 0 }, 15_000, {
      server2: 15_000,
    }]);
  });

  stored(name, "the records of the witness", (home) => {
    for (const group of ["running", "stopped", "abandoned", "frozen"]) {
      const record = recordIn(home, group);
      assert.equal(rewritten(home, group), textOf(home, "witness", group).replace("servesMs", "detectionMs"));
      assert.deepEqual([record.holder, record.detectionMs], ["server1", 15_000]);
    }
    return Promise.resolve();
  });

  stored(
    name,
    "the configuration, its generation, and nothing that keeps an agent from starting",
    async (home, dir) => {
      const config = await openConfig(join(home, "cluster.yaml"));
      const applied = await new ConfigStore(config.path, dir).readApplied();
      assert.deepEqual(applied, jsonOf(dir, "applied.json"));
      assert.deepEqual([applied.generation, applied.digest], [1, config.digest]);
      assert.deepEqual(await stateFindings(config, "server1", name), []);
    },
  );

  stored(name, "the keys", async (home) => {
    const keys = (await readKeys(join(home, "baton.key"))).map((key) => new TextDecoder().decode(key));
    assert.deepEqual(keys, textOf(home, "baton.key").match(/[0-9a-f]{64}/g));
    assert.equal(keys.length, release === PREVIEW ? 1 : 2);
  });

  stored(name, "a reboot by a final action, the journal, and the note of a drop-in", async (_, dir) => {
    const [{ time }] = jsonOf(dir, "power.json");
    assert.equal((await PowerLog.open(dir, () => Date.parse(time) + 1_000)).count(), 1);
    const lines = textOf(dir, "journal.jsonl").trim().split("\n").map((line) => JSON.parse(line));
    assert.ok(lines.length > 50);
    assert.deepEqual(await journalTail(dir), lines);
    assert.deepEqual(await fileState(join(dir, "plugins/monitors/noting"), "machine").get(), { note: "kept" });
  });

  if (release === PREVIEW) {
    stored(name, "every vote and every move that was handled", async (_, dir) => {
      const { registers, handover, served } = writtenIn(dir);
      const state = await loadedStateIn(dir);
      assert.deepEqual([state.voteRecords, state.voteTransfer, state.served], [registers, handover, served]);
    });
    // The preview had none of the files below.
    continue;
  }

  stored(name, "all of the state, with a drain, a suspended monitor and a freeze", async (home, dir) => {
    const written = writtenIn(dir);
    const state = await loadedStateIn(dir);
    assert.partialDeepStrictEqual(state, written);
    assert.deepEqual([state.standing?.drain?.server2?.on, state.standing?.suspend?.machine?.on], [true, true]);
    assert.equal(state.intents.frozen?.frozen?.reason, "an upgrade");
    assert.deepEqual(Object.keys(state.pins.frozen!), ["server1"]);
    assert.deepEqual(recordIn(home, "frozen").pins, state.pins.frozen);
  });

  stored(name, "the settings with which a frozen group was started", async (home) => {
    const path = join(home, "cluster.yaml");
    await Deno.writeTextFile(path, textOf(path).replace(/(frozen-app: .*?stop: )\["true"\]/, '$1["false"]'));
    const [finding] = await stateFindings(await openConfig(path), "server1", name);
    assert.match(
      finding?.message ?? "",
      /^frozen is running on this server with failover turned off by baton freeze, but /,
    );
  });

  stored(name, "the hash of a token", async (_, dir) => {
    const { view } = await readHashes(dir);
    assert.ok(view !== undefined && textOf(dir, "api-tokens.json").includes(view));
  });

  stored(name, "every record of the history, also those that a crash leaves in its log", (home, dir) => {
    for (const file of ["history.db", "history.db-wal"]) Deno.copyFileSync(join(dir, file), join(home, file));
    const copy = new DatabaseSync(join(home, "history.db"));
    const { rows } = copy.prepare("SELECT count(*) AS rows FROM record").get()!;
    copy.close();
    // The recorded history eventually becomes older than an agent's retention time.
    const store = Store.open(dir, { ...STORE_LIMITS, maxAgeMs: Date.now() });
    const records = store.select({ limit: MAX_RECORDS_PER_RESPONSE });
    store.close();
    assert.equal(records.length, rows);
    assert.deepEqual(recordsIn(records), records);
    assert.equal(new Set(records.map(({ incarnation }) => incarnation)).size, 2, "before and after the reboot");
    assert.match(JSON.stringify(records), /"kind":"operator-drains"/);
    return Promise.resolve();
  });

  stored(`${name}-mirror`, "the data record of a mirror, in the state and in the witness", async (home, dir) => {
    const written = writtenIn(dir);
    const state = await loadedStateIn(dir);
    assert.partialDeepStrictEqual(state, written);
    const current = { server1: "volume-of-server1", server2: "volume-of-server2" };
    assert.deepEqual([state.data.mirrored?.current, recordIn(home, "mirrored").data?.current], [current, current]);
    assert.equal(rewritten(home, "mirrored"), textOf(home, "witness", "mirrored"));
  });

  if (!isSince(release, THIRD)) continue;

  stored(name, "the committed configuration with its drop-in, and the previous one", async (home, dir) => {
    const committed = await new ConfigStore(join(home, "cluster.yaml"), dir).committed();
    assert.partialDeepStrictEqual(committed, jsonOf(dir, "committed.json"));
    const [text, dropIns] = [textOf(home, "cluster.yaml"), { "noting.js": textOf(home, "plugins/noting.js") }];
    const previous = { text: text.replace("interval: 2s", "interval: 1s"), dropIns };
    assert.partialDeepStrictEqual(committed, { text, dropIns, previous });
  });

  stored(name, "the usual start times", async (_, dir) => {
    const remembered = new Remembered();
    await remembered.open(dir);
    const written = Object.entries(jsonOf(dir, "remembered.json").lists)
      .map(([key, [ms]]) => ({ type: "start-time", monitor: key.replace("start-time ", ""), tookMs: Number(ms) }));
    assert.ok(written.length > 0);
    assert.deepEqual(recallStartTimes(written.map(({ monitor }) => ({ name: monitor })), remembered), written);
  });

  stored(name, "the resources that have been online", async (home, dir) => {
    const config = await openConfig(join(home, "cluster.yaml"));
    const spared = async () => {
      // Without vote records, only the file says that a resource is not new.
      const resources = await NewResources.open(config, {});
      await resources.saved();
      return resources.exemptFromPowerAction;
    };
    assert.deepEqual(await spared(), []);
    await Deno.remove(join(dir, "resources.json"));
    assert.equal((await spared()).length, 4);
  });

  stored(
    `${name}-power`,
    "the reasons for the power actions of the agent and of a dead man's switch",
    async (_, dir) => {
      const reasons = [];
      await new PowerReasons(dir, "server1").report((found) => reasons.push(...found), AbortSignal.abort());
      const { action, why } = jsonOf(dir, "power.reason");
      assert.partialDeepStrictEqual(reasons.sort((a, b) => a.kind.localeCompare(b.kind)), [
        { kind: "power-action", action, why },
        { kind: "switch-power-action", group: "stuck", failed: [{ resource: "app", status: 7, stderr: "stuck" }] },
      ]);
    },
  );

  stored(`${name}-transient`, "a prepared configuration, which can still be committed", async (home, dir) => {
    const store = new ConfigStore(join(home, "cluster.yaml"), dir);
    const [applied, content] = [jsonOf(dir, "applied.json.next"), jsonOf(dir, "prepared.json")];
    assert.deepEqual(await store.prepared(), applied);
    await store.commit(applied, false, textOf(home, "cluster.yaml"));
    assert.partialDeepStrictEqual(await store.committed(), content);
    assert.deepEqual([(await store.readApplied()).generation, textOf(home, "cluster.yaml")], [2, content.text]);
  });

  stored(`${name}-transient`, "a trial with its number of starts and its failure", async (_, dir) => {
    const { digest } = jsonOf(dir, "applied.json");
    const trial = await Trial.open(dir, digest);
    // The release has used one of the three starts.
    assert.deepEqual([await trial.begin(), await trial.begin(), await trial.begin()], [null, null, {
      digest,
      why: { kind: "failed", message: "the port is in use" },
    }]);
  });

  stored(`${name}-transient`, "the note of a first installation", async (home) => {
    const config = await openConfig(join(home, "cluster.yaml"));
    // A group of scripts needs no query of the operating system.
    assert.deepEqual(await findPreexisting(config, "server1", {}, {}), { running: "unknown" });
  });

  stored(`${name}-transient`, "the note of a dead man's switch that waits for the next agent", async (_, dir) => {
    // The note counts only while its process exists, in a session of its own.
    await using process = new Deno.Command("sleep", { args: ["600"], detached: true }).spawn();
    const switches = Object.assign(new SwitchPidFiles(dir), { runningPid: () => Promise.resolve(process.pid) });
    const path = join(dir, "switch.running.restart");
    const { boot, digest, pid, fencedMs } = jsonOf(path);
    await Deno.writeTextFile(path, textOf(path).replace(`"pid":${pid}`, `"pid":${process.pid}`));
    const earliestMs = uptimeMs();
    const found = await InheritedSwitch.find(switches, "running", { boot, digest });
    assert.equal(found?.pid, process.pid);
    const readAtMs = fencedMs - found.fencedInMs;
    assert.ok(earliestMs - 1 <= readAtMs && readAtMs <= uptimeMs() + 1, String(readAtMs));
  });

  if (!isSince(release, FOURTH)) continue;

  stored(name, "the configurations that a rollback can return to", async (home, dir) => {
    const entries = await readLog(dir);
    assert.deepEqual(entries, jsonOf(dir, "configurations.json").entries);
    const [text, dropIns] = [textOf(home, "cluster.yaml"), { "noting.js": textOf(home, "plugins/noting.js") }];
    assert.partialDeepStrictEqual(entries, [
      { generation: 0, text: text.replace("interval: 2s", "interval: 1s"), dropIns },
      { generation: 1, text, dropIns },
    ]);
  });

  stored(`${name}-transient`, "the configuration that a running agent has not stored yet", async (home, dir) => {
    const provisional = await new ConfigStore(join(home, "cluster.yaml"), dir).provisional();
    assert.partialDeepStrictEqual(provisional, jsonOf(dir, "provisional.json"));
    assert.match(provisional.text, /interval: 4s/);
  });

  stored(`${name}-transient`, "the groups that the next agent watches after a change", async (_, dir) => {
    const written = jsonOf(dir, "watch.json").watch;
    const watch = new ChangeWatch(dir, "server1");
    await watch.inherit();
    assert.deepEqual(watch.of(1), written);
    assert.deepEqual(watch.of(1).groups[0].affected, ["running-app"]);
  });
}
