import assert from "node:assert/strict";
import { join } from "node:path";
import { readRecord } from "../../../core/agent/votes/witness_record.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { loadConfig } from "../../../core/config/load.ts";
import { Machine, startOwnAgent, withAgents } from "./own_agents.ts";
import { elected } from "./two_agents.ts";
import type { WitnessPlugin } from "../../../core/plugin/contract.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { freePorts } from "../../unit/agent/helpers.ts";
import { KeyRing } from "../../../core/agent/keys/key_ring.ts";
import { until } from "../../kit/wait.ts";

const KEY = new TextEncoder().encode("k".repeat(64));

/** A store in the memory of this process, which both agents see. */
class MemoryStore {
  readonly records = new Map<string, { version: string; text: string }>();
  prepared = 0;
  down = false;
  full = false;
  #writes = 0;

  readonly plugin: WitnessPlugin = {
    kind: "quorum",
    description: "A store in memory.",
    vote: "sound",
    options: {},
    prepare: () => {
      this.prepared++;
      return Promise.resolve();
    },
    read: (_, key) => this.#answer(() => this.records.get(key) ?? null),
    write: (_, key, expected, text) =>
      this.#answer(() => {
        if (this.full) throw new Error("the store is full");
        if ((this.records.get(key)?.version ?? null) !== expected) return "conflict";
        const version = `v${++this.#writes}`;
        this.records.set(key, { version, text });
        return { version };
      }),
  };

  #answer<T>(answer: () => T): Promise<T> {
    return this.down ? Promise.reject(new Error("the store is down")) : Promise.resolve(answer());
  }
}

Deno.test("with two servers and a witness, the survivor takes over, and the status shows the witness", () =>
  withAgents(async (dir) => {
    const store = new MemoryStore();
    const memory = () => Promise.resolve({ default: store.plugin });
    const plugins = pluginLoader({
      builtIns: { ...builtIns, quorum: { ...builtIns.quorum, memory } },
      dropInDirs: [],
    });
    const ports = freePorts(2);
    const start = async (server: string) => {
      const home = join(dir, server);
      await Deno.mkdir(home, { recursive: true });
      await Deno.writeFile(join(home, "baton.key"), KEY, { mode: 0o600 });
      const path = join(home, "cluster.yaml");
      await Deno.writeTextFile(
        path,
        `
cluster: c
state: state
timing: { detection: 6s }
emergencyStop: stop-service
servers:
${ports.map((port, index) => `  server${index + 1}: { interconnect: "127.0.0.1:${port}" }`).join("\n")}
quorum: { store: { type: memory } }
groups:
  failover1: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } }
`,
      );
      const config = await loadConfig(path, { plugins, server });
      const os = new Machine(home, () => {});
      const agent = await startOwnAgent({
        config,
        server,
        keys: new KeyRing([KEY]),
        os,
      });
      return { name: server, agent, group: () => agent.view().view.groups[0]! };
    };
    const [one, two] = await elected(await start("server1"), await start("server2"));
    const agents = [one.agent, two.agent];
    await until("both reach the witness", () => agents.every((agent) => agent.view().witness?.reached === true));
    assert.equal(store.prepared, 2);
    const { name, type, message, latencyMs } = two.agent.view().witness!;
    assert.deepEqual([name, type, message], ["store", "memory", "responded"]);
    assert.ok(latencyMs !== null && latencyMs >= 0);

    const heard = () =>
      two.agent.view().view.servers.find(({ name }) => name === one.name)!.obstacles?.map(({ kind }) => kind).join();
    store.full = true;
    const { own } = await one.agent.api.preflight(false);
    assert.deepEqual([own!.findings[0]!.status, own!.findings[0]!.message], ["error", "the store is full"]);
    await until("the standby hears that the active server can't write", () => heard() === "write");
    store.full = false;
    await until("the witness answers", () => one.agent.view().witness?.reached === true);
    await one.agent.api.preflight(false);
    await until("it clears", () => heard() === "");

    one.agent.abandon("the test ends it");
    await one.agent.ended;
    await until("the standby is online", () => two.group().status === "online");
    const read = readRecord(store.records.get("c/failover1")?.text ?? "");
    assert.ok("record" in read && read.record.holder === two.name, JSON.stringify(read));

    store.down = true;
    await until("the witness is lost", () => two.agent.view().witness?.reached === false);
    assert.equal(two.agent.view().witness?.message, "(99 : the store is down)");
  }));
