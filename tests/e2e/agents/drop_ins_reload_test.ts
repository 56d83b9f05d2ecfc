import assert from "node:assert/strict";
import { DropInAgent } from "./drop_in_agent.ts";
import { until } from "../../kit/wait.ts";

const WATCH_MS = 100;

const file = (message: string, options = "", before = "") =>
  `${before}export default { kind: "monitor", description: "Checks.",
  options: { size: { type: "integer", default: 3, description: "how much" }, ${options} },
  async check({ options }) { return { status: "normal", message: ${message} }; } };`;

/** Waits until a check returns this message. */
function waitForMessage(
  agent: DropInAgent,
  plugin: Awaited<ReturnType<DropInAgent["load"]>>,
  message: string,
): Promise<void> {
  return until(`a check says ${message}`, async () => {
    const verdict = await agent.check(plugin as never, 2_000, { size: 3 });
    return verdict.message === message;
  }, { withinMs: 60_000 });
}

Deno.test("an edited drop-in and its imports are used without a restart; a check in flight finishes with the old version", async () => {
  const slow = `export default { kind: "monitor", description: "Checks.", options: {},
    async check() { await new Promise((r) => setTimeout(r, 1_200)); return { status: "normal", message: "old" }; } };`;
  const files = {
    "mine.ts": file("word", "", 'import { word } from "./word.ts";\n'),
    "word.ts": "export const word: string = 'first';",
    "slow.js": slow,
  };
  await DropInAgent.with(files, async (agent) => {
    const mine = await agent.load("mine", "monitor");
    const slowly = await agent.load("slow", "monitor");
    agent.dropIns.watch(WATCH_MS);
    await waitForMessage(agent, mine, "first");
    await agent.write("word.ts", "export const word: string = 'another';");
    await waitForMessage(agent, mine, "another");
    const working = agent.check(slowly, 30_000);
    await agent.write(
      "mine.ts",
      file("'number ' + options.more", 'more: { type: "duration", default: "2s", description: "x" }'),
    );
    await waitForMessage(agent, mine, "number 2000");
    assert.equal((await working).message, "old");
    assert.deepEqual(agent.notes.at(-1), { kind: "drop-in-renewed", dropIn: "mine" });
    assert.deepEqual(agent.dropIns.states().map(({ misdeed }) => misdeed), [null, null]);
  });
});

/** The load timeout. It is short only for a load that never ends, because on a busy machine a host starts slowly. */
const loadMsOf = (what: string) => what === SPINS ? 5_000 : 60_000;
const SPINS = "that spins while it is loaded";

const bad: [string, string, RegExp][] = [
  ["that is broken", "export default {{{", /not valid TypeScript or JavaScript/],
  [SPINS, "for (;;);", /`load`, but the call did not return|was killed|blocked the event loop/],
  [
    "without an option that was there",
    file("'new'").replace("size:", "length:"),
    /the option `size` was removed; restart the/,
  ],
  [
    "whose option means something else",
    file("'new'").replace("integer", "number"),
    /`size` has changed/,
  ],
  [
    "that has a new required option",
    file("'new'", 'more: { type: "string", required: true, description: "x" }'),
    /required option `more`/,
  ],
  [
    "that is of another kind",
    file("'new'").replace('"monitor"', '"quorum"'),
    /quorum plugin.*monitor plugin/,
  ],
];

for (const [what, text, reason] of bad) {
  Deno.test(`a new version ${what} is not used, and the previous one keeps running`, async () => {
    await DropInAgent.with({ "mine.js": file("'old'") }, async (agent) => {
      const mine = await agent.load("mine", "monitor");
      agent.dropIns.watch(WATCH_MS);
      await waitForMessage(agent, mine, "old");
      await agent.write("mine.js", text);
      await until("it is told", () => agent.dropIns.states()[0]!.outdated !== null, { withinMs: 60_000 });
      assert.match(agent.dropIns.states()[0]!.outdated!, reason);
      assert.equal(agent.notes.at(-1)!.kind, "drop-in-outdated");
      await waitForMessage(agent, mine, "old");
      await agent.write("mine.js", file("'repaired'"));
      await waitForMessage(agent, mine, "repaired");
      assert.equal(agent.dropIns.states()[0]!.outdated, null);
    }, { loadMs: loadMsOf(what) });
  });
}
