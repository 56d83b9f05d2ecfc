import assert from "node:assert/strict";
import { describeRouteLoad } from "../../../core/config/describe_timing.ts";
import awsVip from "../../../plugins/aws-vip/resource.ts";
import script from "../../../plugins/script/resource.ts";

/** Returns the lines for `count` groups with a script, and a VIP in `tables`. */
function linesFor(count: number, tables?: string[]): string[] {
  const options = new Map([["server1", { vpc: "vpc-1", eni: "eni-1", tables }]]);
  const group = { resources: [{ plugin: script, options }, { plugin: awsVip, options }] };
  return describeRouteLoad({ groups: Array(count).fill(group) });
}

Deno.test("check says how long EC2 makes the last route wait, if it does not take all at once", () => {
  assert.deepEqual([linesFor(50), linesFor(25, ["rtb-1", "rtb-2"])], [[], []]);
  assert.match(linesFor(100).join(), /100 routes; .* 10 s$/);
  assert.match(linesFor(30, ["rtb-1", "rtb-2"]).join(), /changes at least 60 routes; .* waits 2 s$/);
});
