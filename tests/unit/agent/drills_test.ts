/** Tests failover drills in a simulated cluster: which agent acts, and which agents log the drill. */
import assert from "node:assert/strict";
import { type Ask, Declined } from "../../../core/agent/channel/rpc.ts";
import { type DrillRequest, Drills } from "../../../core/features/drill/drills.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { drillRefusalText } from "../../../core/features/drill/refusals.ts";
import { messageOf } from "../../../core/messages/journal.ts";
import { describeView } from "../../../core/messages/view.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf } from "../../sim/kinds.ts";
import { pluginLoader } from "../../../core/config/context.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { fromText } from "../config/from_text.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

const FILE = `cluster: c
key: baton.key
servers: { server1: { interconnect: 10.0.0.1 }, server2: { interconnect: 10.0.0.2 }, server3: { interconnect: 10.0.0.3 } }
groups: { failover1: { resources: { app: { type: script, start: ["true"], stop: ["true"] } } } }
`;

/**
 * Returns the drill handlers of three servers. `done` lists their actions and the kinds of their journal events, and
 * `journal` the messages. The agent on `noPower` runs with `--no-power`.
 */
async function cluster({ noPower = "" } = {}) {
  const config = await fromText(FILE, pluginLoader({ builtIns, dropInDirs: [] }));
  const world = new World(clusterOf("three", 1), 1);
  for (const machine of world.machines) machine.noPower = machine.name === noPower;
  world.startAll();
  world.run(12_000);
  const done: string[] = [];
  const journal: string[] = [];
  const work: Promise<void>[] = [];
  const all = new Map<string, Drills>();
  const clock = { nowMs: 0 };
  const silent = new Set<string>();
  const isolations: number[] = [];
  const ask: Ask = async (server, rpc, asked, signal) => {
    if (silent.has(server)) throw new Error("nobody answers");
    const handler = all.get(server)!.handlers.find(({ name }) => name === rpc.name)!;
    // Simulate the network: a short delay and a JSON round trip.
    await Promise.resolve();
    const answer = Promise.resolve(handler.answer(JSON.parse(JSON.stringify(asked)), { server, signal }));
    return rpc.answered.parse(
      await answer.catch((thrown) => {
        throw new Declined(thrown.message);
      }),
    );
  };
  for (const { name, engine } of world.machines) {
    const note = (what: string) => void done.push(`${name}: ${what}`);
    all.set(
      name,
      new Drills({
        server: name,
        config: () => config,
        noPower: name === noPower,
        nowMs: () => clock.nowMs,
        after: () => new Promise((resolve) => setTimeout(() => resolve(true), 0)),
        seen: () => ({ view: describeView(engine!.view()) }),
        request: ({ op }) => {
          note(op);
          return undefined;
        },
        ask,
        record: (reasons: readonly Reason[]) => {
          for (const reason of reasons) note(reason.kind);
          journal.push(...reasons.map((reason) => `${name}: ${messageOf(reason)}`));
        },
        isolation: {
          begin(forMs) {
            isolations.push(forMs);
            note("isolated");
          },
        },
        stop: (server) => {
          note(`stops ${server}`);
          return Promise.resolve({ server, request: 0, stopped: true, message: "it is off" });
        },
        kill: () => note("killed"),
        spawn: (act) => void work.push(act),
      }),
    );
  }
  const [activeServer] = world.online("failover1");
  const [other, third] = world.spec.servers.filter((server) => server !== activeServer);
  const begin = async (on: string, asked: Partial<DrillRequest>) => {
    const drillRequest = {
      group: "failover1",
      how: "move",
      by: "ann",
      consentPower: false,
      dryRun: false,
      ...asked,
    } as const;
    const begun = await all.get(on)!.begin(drillRequest);
    await Promise.all(work.splice(0));
    return "hindrance" in begun ? drillRefusalText(begun.hindrance) : begun;
  };
  /** Sends a server its part of a drill, as the coordinating server would. */
  const sendPart = async (server: string, part: unknown) => {
    await all.get(server)!.handlers[0]!.answer(part, { server: other!, signal: new AbortController().signal });
    await Promise.all(work.splice(0));
  };
  return {
    begin,
    hand: sendPart,
    done,
    journal,
    clock,
    silent,
    isolations,
    config,
    carrier: activeServer!,
    other: other!,
    third: third!,
  };
}

/** After this time every drill is over, in milliseconds. */
const OVER_MS = 600_000;

Deno.test("drills: a move is requested from the engine, and a dry run does nothing", async (t) => {
  const { begin, done, journal, carrier: activeServer, other } = await cluster();
  const begun = { carrier: activeServer, to: other, isolationMs: null, shortened: false };
  assert.deepEqual(await begin(other, { dryRun: true }), begun);
  assert.deepEqual(done, []);
  assert.deepEqual(await begin(other, {}), begun);
  assert.deepEqual(done, [`${other}: drill`, `${other}: move`]);
  await wording(t, journal);
});

Deno.test("drills: whichever server is asked, all log the drill before the active server's agent is killed", async (t) => {
  const { begin, done, journal, clock, carrier: activeServer, other, third } = await cluster();
  for (const on of [other, activeServer]) {
    clock.nowMs += OVER_MS;
    await begin(on, { how: "agent" });
    assert.deepEqual(
      done.slice(0, -1).toSorted(),
      [activeServer, other, third].map((name) => `${name}: drill`).toSorted(),
    );
    await wording(t, journal.splice(0).toSorted());
    assert.equal(done.at(-1), `${activeServer}: killed`);
    done.length = 0;
  }
});

Deno.test("drills: an isolation lasts until a failover is over, or until the outage limit is reached", async (t) => {
  const { begin, done, journal, clock, config, carrier: activeServer, other } = await cluster();
  const begun = await begin(other, { how: "isolation" });
  assert.ok(typeof begun === "object" && !begun.shortened && begun.isolationMs! > config.timing.detectionMs);
  assert.deepEqual(done.slice(-2), [`${activeServer}: isolated`, `${activeServer}: isolation-ended`]);
  await wording(t, journal.at(-1)!);
  clock.nowMs += OVER_MS;
  const short = await begin(other, { how: "isolation", maxMs: 1_000 });
  assert.ok(typeof short === "object" && short.shortened && short.isolationMs === config.timing.leaseMs + 1_000);
});

Deno.test("drills: a machine is powered off only with consent, and only by the fence", async (t) => {
  const { begin, done, journal, config, carrier: activeServer, other } = await cluster();
  assert.match(String(await begin(other, { how: "power", consentPower: true })), /no `fence`/);
  config.watchdog = { device: "/dev/watchdog" } as typeof config.watchdog;
  assert.match(String(await begin(other, { how: "agent" })), /watchdog.*--consent-power/);
  config.fence = { type: "aws-stop", wait: "auto", timeoutMs: 1_000 } as typeof config.fence;
  for (const how of ["agent", "isolation", "power"] as const) {
    assert.match(
      String(await begin(other, { how })),
      /would fence.*--consent-power/,
      how,
    );
  }
  assert.deepEqual(done, []);
  await begin(activeServer, { how: "power", consentPower: true });
  assert.deepEqual(done.slice(-2), [`${other}: stops ${activeServer}`, `${other}: fence-confirmed`]);
  await wording(t, journal.at(-1)!);
});

Deno.test("drills: one at a time, whichever servers are asked", async () => {
  const { begin, done, clock, silent, carrier: activeServer, other, third } = await cluster();
  const killed = () => done.filter((what) => what.endsWith(": killed")).length;
  const busy = /ann .*already .*failover1.* \d/;
  await begin(other, { how: "agent" });
  for (const on of [activeServer, other, third]) assert.match(String(await begin(on, { how: "agent" })), busy, on);
  assert.equal(killed(), 1);

  // Only the server that was asked knows of a move.
  clock.nowMs += OVER_MS;
  await begin(third, {});
  await assert.rejects(begin(other, { how: "agent" }), busy);
  assert.equal(killed(), 1);

  // Two that begin in the same moment refuse each other.
  clock.nowMs += OVER_MS;
  await Promise.all([other, third].map((on) => assert.rejects(begin(on, { how: "agent" }), busy)));
  assert.equal(killed(), 1);

  // An unreachable server can't refuse.
  silent.add(third);
  await begin(other, { how: "agent" });
  assert.equal(killed(), 2);
});

Deno.test("drills: no request isolates a server for longer than a failover takes", async () => {
  const { begin, hand: sendPart, clock, isolations, carrier: activeServer, other } = await cluster();
  await begin(other, { how: "isolation" });
  clock.nowMs += OVER_MS;
  const part = {
    group: "failover1",
    how: "isolation",
    by: "ann",
    carrier: activeServer,
    actor: activeServer,
    isolationMs: 1e12,
  };
  await sendPart(activeServer, part);
  assert.equal(isolations.length, 2);
  assert.equal(isolations[1], isolations[0]);
  clock.nowMs += OVER_MS;
  await assert.rejects(sendPart(activeServer, { ...part, group: "shop" }), /no group shop.*failover1/);
});

Deno.test("drills: a power drill is refused if the server that would fence runs with --no-power", async () => {
  const { begin, hand: sendPart, done, config, carrier: activeServer, other, third } = await cluster({
    noPower: "server2",
  });
  assert.equal(other, "server2");
  config.fence = { type: "aws-stop", wait: "auto", timeoutMs: 1_000 } as typeof config.fence;
  const refusal = /server2 .*fence server1.*--no-power/;
  for (const on of [activeServer, third]) {
    for (const dryRun of [true, false]) {
      assert.match(JSON.stringify(await begin(on, { how: "power", consentPower: true, dryRun })), refusal);
    }
  }
  // An agent of an earlier release sends the request without checking.
  const part = { group: "failover1", how: "power", by: "ann", carrier: activeServer, actor: other, isolationMs: 0 };
  await assert.rejects(sendPart(other, part), refusal);
  assert.deepEqual(done, []);
});
