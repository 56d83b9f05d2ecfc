import assert from "node:assert/strict";
import { apartMs, meantBy, spanText, type ToldStory } from "../../../sandbox/demo/reported_outage.ts";

const UNKNOWN = { intervalMs: 200, silentMs: 200, switchMs: 75 };

function story(how: string, cutOffMs = 0, laterMs: number | null = 0): ToldStory {
  const phases = [{ kind: "votes", fromMs: 1_000, toMs: 3_900 }, { kind: "start", fromMs: 3_900, toMs: 4_000 }];
  return { from: { server: "server1" }, to: { server: "server2" }, began: { how, laterMs, cutOffMs }, phases };
}

Deno.test("demo: the range of outages that a report allows, and its distance from what clients measured", () => {
  const had = (leastMs: number, mostMs = leastMs) => ({ leastMs, mostMs });
  const exact = meantBy(story("agent-ended"), UNKNOWN);
  assert.equal(spanText(exact), "3000 ms");
  assert.equal(apartMs(exact, had(2_990, 3_020)), 0);
  assert.equal(apartMs(exact, had(3_150, 3_170)), 150);
  assert.equal(apartMs(exact, had(2_700, 2_800)), 200);

  const silent = meantBy(story("silent", 0, null), UNKNOWN);
  assert.equal(spanText(silent), "2800 to 3000 ms");
  assert.equal(apartMs(silent, had(3_050)), 50, "at most means at most");
  assert.equal(spanText(meantBy(story("ended", 0, 150), UNKNOWN)), "2850 to 3000 ms", "the story says it");
  assert.equal(apartMs(meantBy(story("silent", 0, 150), { ...UNKNOWN, silentMs: Infinity }), had(1_700)), 0);
  assert.equal(spanText(meantBy(story("switch"), UNKNOWN)), "2925 to 3000 ms");

  const cutOff = meantBy(story("stopped", 1_200), UNKNOWN);
  assert.equal(spanText(cutOff), "3000 ms or 4000 to 4200 ms");
  assert.equal(apartMs(cutOff, had(3_500)), 500);
});
