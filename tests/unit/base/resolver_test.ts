import assert from "node:assert/strict";
import { Resolver } from "../../../core/base/resolver.ts";
import { sleep } from "../../kit/wait.ts";
import { timerTest } from "../fake_clock.ts";

const [OLD, NEW] = [["10.0.0.1"], ["10.0.0.2"]];

/** Returns a resolver whose lookups end with these results, each after its time. */
function scriptedResolver(...lookups: [ms: number, result: string[] | Error][]): Resolver {
  return new Resolver(async () => {
    const [ms, result] = lookups.shift()!;
    await sleep(ms);
    if (result instanceof Error) throw result;
    return result;
  });
}

timerTest("resolver: a changed record counts at once, and an error falls back except for checks", async () => {
  const gone = new Error("no such name");
  const resolver = scriptedResolver([1, gone], [1, OLD], [1, NEW], [1, gone], [1, gone]);
  await assert.rejects(resolver.lastGood("a"), gone);
  await resolver.lastGood("a");
  assert.deepEqual(await resolver.lastGood("a"), { addresses: NEW, isStale: false });
  assert.deepEqual(await resolver.lastGood("a"), { addresses: NEW, isStale: true });
  await assert.rejects(resolver.current("a"), gone);
});

timerTest("resolver: a slow lookup costs 50 ms once, and its late answer is kept", async () => {
  const resolver = scriptedResolver([1, OLD], [5_000, NEW], [1, new Error()]);
  await resolver.lastGood("a");
  const startedMs = performance.now();
  for (let use = 0; use < 10; use++) assert.deepEqual((await resolver.lastGood("a")).addresses, OLD);
  assert.equal(performance.now() - startedMs, 50);
  await sleep(5_000);
  assert.deepEqual((await resolver.lastGood("a")).addresses, NEW);
});

timerTest("resolver: one lost packet delays only one check", async () => {
  const resolver = scriptedResolver([5_000, OLD], [1, NEW]);
  const lost = resolver.current("a");
  await sleep(1_000);
  assert.deepEqual(await resolver.current("a"), NEW);
  await lost;
});

timerTest("resolver: a watched name is resolved before its first use", async () => {
  const resolver = scriptedResolver([1, OLD], [1, NEW], [1, new Error()]);
  const stop = new AbortController();
  resolver.watch("a");
  const refreshing = resolver.keepFresh(stop.signal);
  await sleep(61_000);
  stop.abort();
  await refreshing;
  assert.deepEqual((await resolver.lastGood("a")).addresses, NEW);
});

timerTest("resolver: lookups are shared, and queue beyond the limit", async () => {
  const resolver = new Resolver(() => sleep(1_000).then(() => OLD), 2);
  const startedMs = performance.now();
  const hosts = ["a", "a", "b", "c", "d", "e", "localhost", "::1"];
  const took = await Promise.all(hosts.map((host) => resolver.current(host).then(() => performance.now() - startedMs)));
  assert.deepEqual(took, [1_000, 1_000, 1_000, 2_000, 2_000, 3_000, 1_000, 0]);
});
