/**
 * Writes the files that exist only during an installation, a restart or an apply, so that a copy of a running server
 * lacks them. `record.ts` runs it inside the source of a release, whose own code thus writes every file.
 *
 * @module
 */
import { join } from "node:path";
import { noteWaitingSwitch } from "../../../../core/agent/groups/inherited_switch.ts";
import { noteInstallation } from "../../../../core/agent/groups/preexisting.ts";
import { SwitchPidFiles } from "../../../../core/agent/groups/switch_pid_files.ts";
import { digestOf } from "../../../../core/base/synced_files.ts";
import { ChangeWatch } from "../../../../core/features/apply/change_watch.ts";
import { ConfigStore } from "../../../../core/features/apply/config_store.ts";
import { Trial } from "../../../../core/features/apply/trial.ts";

/** No machine that runs the tests has been up for this long, so the dead man's switch has not fired yet. */
const FIRES_MS = 1e12;

const [home] = Deno.args;
const stateDir = join(home, "state");
const store = new ConfigStore(join(home, "cluster.yaml"), stateDir);
const [applied, committed] = [await store.readApplied(), await store.committed()];
const { digest, generation, plan } = applied;

await noteInstallation({ stateDir, groups: [{ name: "running" }] });

const waiting = { boot: "boot", digest, pid: 4711, firesMs: FIRES_MS, fencedMs: FIRES_MS + 5_000 };
await noteWaitingSwitch(new SwitchPidFiles(stateDir), "running", waiting);

await Trial.create(stateDir, digest);
const trial = await Trial.open(stateDir, digest);
await trial.begin();
await trial.failed("the port is in use");

const watch = new ChangeWatch(stateDir, "server1");
const groups = [{ group: "running", server: "server1", size: 1, affected: ["running-app"], added: [] }];
watch.begin({ ...applied, watch: { groups, storage: [{ group: "running", index: 0 }] } }, generation - 1);
await watch.handOver();

await store.setProvisional({ ...committed, text: committed.text.replace("interval: 2s", "interval: 4s") });

const text = committed.text.replace("interval: 2s", "interval: 3s");
await store.prepare(
  { ...applied, generation: generation + 1, digest: await digestOf(text), plan: { ...plan, after: generation } },
  { text, dropIns: committed.dropIns, previous: committed },
);
