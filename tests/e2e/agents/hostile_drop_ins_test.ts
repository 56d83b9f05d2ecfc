import { readdirSync, readFileSync } from "node:fs";
import { DropInAgent } from "./drop_in_agent.ts";
import { fileOf, HOSTILE } from "./hostile_drop_ins.ts";
import { assertContained } from "./hostile_trial.ts";
import { ON_WINDOWS } from "./system.ts";
import { until } from "../../kit/wait.ts";

for (const hostile of HOSTILE) {
  Deno.test(`a drop-in that ${hostile.does} fails its own check and delays no heartbeat`, () =>
    assertContained(hostile));
}

Deno.test("programs that a drop-in has left running are killed with its host", async () => {
  const hostile = HOSTILE.find(({ does }) => does.startsWith("starts programs"))!;
  // Under Wine too, the processes are those of Linux.
  const running = () =>
    readdirSync("/proc").filter((name) => /^\d+$/.test(name)).some((pid) => {
      try {
        return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("sleep\x004321.25");
      } catch {
        return false;
      }
    });
  await DropInAgent.with({ "hostile.js": fileOf(hostile) }, async (agent) => {
    const plugin = await agent.load("hostile", "monitor", hostile.settings);
    const checked = agent.check(plugin, ON_WINDOWS ? 5_000 : 600);
    await until("the programs run", running, { withinMs: 60_000 });
    await checked;
    await until("the programs have ended", () => !running(), { withinMs: 60_000 });
  });
});
