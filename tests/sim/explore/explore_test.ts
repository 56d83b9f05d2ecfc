/**
 * Tests the explorer itself: it visits all states, with one or several workers and across saved runs, and it finds
 * violations.
 */
import { strict as assert } from "node:assert";
import { fileURLToPath } from "node:url";
import { CLUSTER_NAMES } from "./clusters.ts";
import { formatPath, parsePath, play, shorten } from "./history.ts";
import { KNOWN, rediscover } from "./known.ts";
import { THEMES } from "./moves.ts";
import { explore, newExploration } from "./pool.ts";
import { load, save } from "./saved.ts";
import type { Bounds } from "./search.ts";
import { VisitedStates } from "./seen.ts";

const CAPACITY = 1 << 18;

for (const small of CLUSTER_NAMES) {
  Deno.test(`after any single fault, exactly one server runs the group in the end (${small})`, async () => {
    const exploration = newExploration(
      { small, only: THEMES, budget: 1, haste: 1 },
      VisitedStates.withCapacity(CAPACITY),
    );
    await explore(exploration, 1, () => true);
    assert.equal(exploration.found, null);
    assert.deepEqual(exploration.tasks, []);
    assert.ok(exploration.figures.worlds > 300, `${exploration.figures.worlds} worlds`);
  });
}

const BOUNDS: Bounds = { small: "three", only: ["partition"], budget: 2, haste: 99 };

Deno.test("two workers visit the same states as one, and so does a search that is saved and resumed", async () => {
  const alone = newExploration(BOUNDS, VisitedStates.withCapacity(CAPACITY));
  await explore(alone, 1, () => true);
  const together = newExploration(BOUNDS, VisitedStates.withCapacity(CAPACITY));
  await explore(together, 2, () => true);
  assert.equal(together.seen.count(), alone.seen.count());
  const directory = await Deno.makeTempDir();
  try {
    const path = `${directory}/search`;
    let turns = 0;
    let part = newExploration(BOUNDS, VisitedStates.withCapacity(CAPACITY));
    // Interrupt the search repeatedly.
    while (part.tasks.length > 0) {
      let asked = 0;
      await explore(part, 1, () => asked++ < 2, 20);
      await save(path, part);
      part = await load(path) ?? part;
      turns += 1;
    }
    assert.ok(turns > 1);
    assert.equal(part.seen.count(), alone.seen.count());
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("the split brain that a tie-breaker can't prevent is found, with the shortest history", async () => {
  const small = "two-and-tie-breaker";
  const exploration = newExploration(
    { small, only: ["both-sides"], budget: 1, haste: 1 },
    VisitedStates.withCapacity(CAPACITY),
  );
  await explore(exploration, 1, () => true);
  const way = shorten(small, exploration.found?.way ?? []);
  const text = formatPath(small, way);
  assert.match(text, /^cluster two-and-tie-breaker\n\d+ network cut=\S+ reach=server1,server2\n\d+ end\n$/);
  assert.deepEqual(parsePath(text), { small, way });
  assert.match(play(small, way).violation ?? "", /is active on server1 and server2/);
});

Deno.test("a search that runs out of time fails, unless that is explicitly allowed", async () => {
  const run = async (...options: string[]) => {
    const main = fileURLToPath(new URL("main.ts", import.meta.url));
    const args = ["run", "-A", "--no-check", main, "--jobs", "1", "--cluster", "two-and-fence,three", "--for", "0"];
    const { code, stdout } = await new Deno.Command(Deno.execPath(), {
      args: [...args, ...options],
      signal: AbortSignal.timeout(600_000),
    }).output();
    return { code, text: new TextDecoder().decode(stdout) };
  };
  const { code, text } = await run("--budget", "1");
  assert.equal(code, 3, text);
  for (const small of ["two-and-fence", "three"]) assert.match(text, new RegExp(`^${small}, .*: NOT FINISHED`, "m"));
  assert.match(text, /^NOT FINISHED within a budget of 1: two-and-fence, three$/m);
  const allowed = await run("--budget", "1", "--complete", "0");
  assert.equal(allowed.code, 0, allowed.text);
  assert.match(allowed.text, /^all rules held; finished: two-and-fence 0, three 0$/m);
});

Deno.test("a known bug is found again in an engine without its fix", async () => {
  const caught = await rediscover(KNOWN[0]!);
  assert.match(caught?.why ?? "", /is active on server1 and server2/);
});
