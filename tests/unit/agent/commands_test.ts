import assert from "node:assert/strict";
import { Commands } from "../../../core/agent/commands.ts";
import type { Command } from "../../../core/cluster/events.ts";
import { sleep } from "../../kit/wait.ts";

/** Returns a command executor whose fake receivers record what they get, and when. */
function bench() {
  const seen: string[] = [];
  const power = Promise.withResolvers<void>();
  const recorder = (what: string) => {
    seen.push(what);
    return Promise.resolve();
  };
  const commands = new Commands({
    orders: new Map([["g", {
      guard: (armed) => recorder(`guard ${armed}`),
      ticket: () => seen.push("ticket"),
      execute: (command, ticket) => recorder(`${command.do} with ticket ${ticket}`),
    }]]),
    mirrors: { execute: (command) => recorder(`${command.do} of ${command.group}`) },
    monitors: { run: (monitor, run) => void seen.push(`monitor ${monitor} ${run}`) },
    scripts: {
      order: ({ monitor }) => {
        seen.push(`script of ${monitor} ordered`);
        return () => recorder(`script of ${monitor} run`);
      },
      selfFence: (group) => void seen.push(`scripts of ${group} stopped`),
    },
    witness: undefined,
    fencing: { fenceServer: (server, request) => recorder(`fence ${server} ${request}`) },
    powerActions: { execute: ({ action }) => recorder(action).then(() => power.promise) },
    background: { spawn: (work) => work },
    exit: ({ reason }) => {
      seen.push(`exit accepted: ${reason.kind}`);
      return () => void seen.push("exit");
    },
  });
  return { commands, seen, power };
}

const CASES: readonly (readonly [command: Command, atOnce: string[], later: string[]])[] = [
  [
    { do: "activate", group: "g", resource: "r", epoch: 3, cause: "start", attempt: 1 },
    ["ticket"],
    ["activate with ticket 1"],
  ],
  [{ do: "emergency-stop", group: "g", epoch: 3, budgetMs: 10 }, ["ticket", "scripts of g stopped"], [
    "emergency-stop with ticket 1",
  ]],
  [{ do: "resume-writes", group: "g", held: 2 }, [], ["resume-writes of g"]],
  [{ do: "outdate", group: "g" }, [], ["outdate of g"]],
  [{ do: "monitor", monitor: "m", run: true }, [], ["monitor m true"]],
  [{ do: "fence", server: "b", request: 4 }, [], ["fence b 4"]],
  [{ do: "exit", reason: { kind: "leaves", server: "a" } }, ["exit accepted: leaves"], ["exit"]],
];

for (const [command, atOnce, later] of CASES) {
  Deno.test(`${command.do}: its internal part runs within the engine's step, and its external effect is deferred`, () => {
    const { commands, seen } = bench();
    const act = commands.accept(command);
    assert.deepEqual(seen, atOnce);
    act();
    assert.deepEqual(seen, [...atOnce, ...later]);
  });
}

Deno.test("a power action can be awaited once it has started", async () => {
  const { commands, power } = bench();
  await commands.power;
  const act = commands.accept({
    do: "power",
    action: "reboot",
    reason: { kind: "leaves", server: "a" },
    counts: false,
  });
  await commands.power;
  act();
  let over = false;
  const end = commands.power.then(() => over = true);
  await sleep(1);
  assert.equal(over, false);
  power.resolve();
  await end;
});
