/** However the agent on Windows exits, its group is down before the Linux server starts it, and no process is left. */
import assert from "node:assert/strict";
import { signalTo } from "../../kit/commands.ts";
import { sleep } from "../../kit/wait.ts";
import { randomOf } from "../../kit/random.ts";
import { HOME_HERE, Pair } from "./lab/pair.ts";
import { boot, launch, processes, succeed } from "./lab/windows.ts";

const event = (number: number) => () => succeed("tool.exe", "event", "baton.exe", String(number));

/** After these, the dead man's switch stops the group. */
const KILLS: Record<string, () => unknown> = {
  "kill of the process": () => succeed("taskkill.exe", "/F", "/IM", "baton.exe"),
  "kill of the tree": async () => {
    // It fails if a child ends by itself meanwhile.
    assert.match((await launch(["taskkill.exe", "/T", "/F", "/IM", "baton.exe"]).ended).text, /has been terminated/);
  },
  "end of its job object": () => signalTo(processes(/tool\.exe wrap/)[0]!.pid, "SIGKILL"),
  "suspension": () => succeed("tool.exe", "suspend", "baton.exe"),
};
/** After these, the agent shuts down gracefully. */
const EVENTS = {
  "Ctrl-C": event(0),
  "Ctrl-Break": event(1),
  "closed window": event(2),
  "log-off": event(5),
  shutdown: event(6),
};

await boot();

Deno.test("the agent on Windows ends", async (test) => {
  await using pair = await Pair.make("{ detection: 5s }");

  for (const [name, attack] of Object.entries({ ...KILLS, ...EVENTS })) {
    const passed = await test.step(name, async () => {
      const agent = pair.startAgent();
      await pair.moveToWindows();
      await attack();
      const hitMs = performance.now();
      const since = () => `${((performance.now() - hitMs) / 1_000).toFixed(1)} s`;
      await pair.until("the group is gone", () => pair.group.length === 0);
      const gone = since();
      await pair.failedOver();
      console.log(`figure: ${name}: the group is gone after ${gone}, and on Linux after ${since()}`);
      if (name === "suspension") signalTo(pair.agent!, "SIGKILL");
      await pair.nothingLeft();
      assert.match(await Deno.readTextFile(`${HOME_HERE}/app.log`), /stop \S+\s*$/, "the stop script has not run");
      assert.equal((await agent.ended).code === 0 && name !== "suspension", name in EVENTS, pair.journal());
    });
    if (!passed) return;
  }

  await test.step("it loses its lease, and stops the group by itself", async () => {
    const agent = pair.startAgent();
    await pair.moveToWindows();
    console.log(`figure: an emergency stop took ${await pair.cutOffWindows()} ms`);
    // When the two reconnect, either may acquire the group.
    await pair.ready();
    signalTo(pair.agent!, "SIGKILL");
    await pair.failedOver();
    await Promise.all([pair.nothingLeft(), agent.ended]);
  });

  await test.step("at random moments of a move to Windows, and of one back", async () => {
    const [random, kills] = [randomOf(1), Number(Deno.env.get("BATON_KILLS"))];
    let hits = 0;
    for (let kill = 0; kill < kills; kill++) {
      const [agent, back] = [pair.startAgent(), kill % 4 === 3];
      await (back ? pair.moveToWindows() : pair.ready());
      const moving = pair.onLinux("move", "shop", back ? "linux" : "windows");
      if (!back) await pair.until("the move has begun", () => !pair.isActiveOnLinux);
      await sleep(600 * random());
      if (pair.group.length > 0) hits++;
      signalTo(pair.agent!, "SIGKILL");
      await pair.failedOver();
      await Promise.all([pair.nothingLeft(), agent.ended, moving]);
    }
    console.log(`figure: ${kills} kills, ${hits} of them while a part of the group ran: nothing left, one carrier`);
  });
});
