/** Backward compatibility: today's public surface must contain everything that each release offered. */
import assert from "node:assert/strict";
import { PREVIEW, RELEASES } from "./releases.ts";
import { breakingChanges, Surface } from "./surface/lines.ts";
import { snapshotOf, surfaceOf } from "./surface/snapshots.ts";

/**
 * The parts of the preview's surface that can't be kept; docs/upgrading.md names them. For all but the last, 0.1.0 put
 * another value in the same place, which must be kept too. The list is closed: no later release gets one.
 */
const LOST_WITH_THE_PREVIEW = [
  ...["both-active", "device-lost", "device-reached", "fence-failed", "fenced", "permit-lost", "roster"]
    .map((word) => `json explain NAME[].reasons[].code: is no longer "${word}"`),
  'plugin DeactivationReason: is no longer "fence"',
  // It was optional, and no drop-in ever got it.
  "plugin PluginContext.os.machineId(): is gone",
  "plugin PluginContext.os.machineId: is gone",
];

Deno.test("surface: all that a release had is still there, with its type", async (test) => {
  const today = await surfaceOf();
  for (const release of RELEASES) {
    await test.step(release.name, async () => {
      const found = breakingChanges(await snapshotOf(release.name), today);
      assert.deepEqual(found, release === PREVIEW ? LOST_WITH_THE_PREVIEW : []);
    });
  }
});

Deno.test("surface: the step from the preview to 0.1.0 would have been refused, in each part that it broke", async () => {
  const found = breakingChanges(await snapshotOf("preview"), await snapshotOf("0.1.0"));
  const expected = [
    "answer GET /status 200.view.groups[].why: is gone",
    "command simulate --story: is gone",
    "file .timing.permit: is gone",
    "json simulate.questions[].groups[].waits[].text: is gone",
    "metric baton_device_reached{device}: is gone",
    "plugin PluginContext.permitRemainingMs: is gone",
    "route POST /groups/*/move: is gone",
  ];
  assert.deepEqual(expected.filter((line) => !found.includes(line)), []);
});

const CHANGES: readonly (readonly [before: string, after: string, ...found: string[]])[] = [
  ["variable fence BATON_X: string", "", "variable fence BATON_X: is gone"],
  ["json a.b: number", "json a.b: string", "json a.b: is no longer number", "json a.b: can now be string"],
  ["json a.b: number", "json a.b: null | number", "json a.b: can now be null"],
  ["json a.b: number", "json a.b: absent | number", "json a.b: can now be absent"],
  ["json a.b: null | number", "json a.b: number"],
  ["json a.b: number", "json a.b: number\njson a.c: string"],
  ['json a.b: "x"', 'json a.b: "x" | "y"'],
  ['json a.b: "x" | "y"', 'json a.b: "x"', 'json a.b: is no longer "y"'],
  ["metric m: gauge", "metric m: counter", "metric m: is no longer gauge", "metric m: can now be counter"],
  ["command a exit: 0 | 1", "command a exit: 0", "command a exit: is no longer 1"],
  ["command a --b: flag", "command a --b: value", "command a --b: is no longer flag"],
  ["file .a: string", "file .a: array | string"],
  ["file .a: number", "file .a: integer", "file .a: is no longer number"],
  ["file .a: absent | string", "file .a: string", "file .a: is no longer absent"],
  ["file .a (default): 1", "file .a (default): 2", "file .a (default): is no longer 1"],
  ["file .a: object", "file .a: object\nfile .a.b: absent | string"],
  ["file .a: object", "file .a: object\nfile .a.b: string", "file .a.b: is new and required"],
  ["file .a<t>: object", "file .a<t>: object\nfile .a<t>.b: string", "file .a<t>.b: is new and required"],
  [
    "plugin APlugin: object",
    "plugin APlugin: object\nplugin APlugin.b: function",
    "plugin APlugin.b: is new and required",
  ],
];

Deno.test("surface: what is gone or has another type is found, and additions pass", () => {
  for (const [before, after, ...found] of CHANGES) {
    assert.deepEqual(breakingChanges(Surface.parse(before), Surface.parse(after)), found, `${before} -> ${after}`);
  }
});
