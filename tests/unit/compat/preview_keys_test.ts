/** Tests that the keys and values in the preview release's `cluster.yaml` keep their meaning. */
import assert from "node:assert/strict";
import { warningLines } from "../../../core/cli/config_file.ts";
import { problemsOf, read, yaml } from "../config/fakes.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);

Deno.test("preview: an old key is read as the new one, with a warning at its line", async (t) => {
  const text = yaml({ top: "selfFence: reboot\ntiming: { detection: 10s, permit: 4500ms }" });
  const old = await read(text);
  const today = await read(yaml({ top: "emergencyStop: reboot\ntiming: { detection: 10s, lease: 4500ms }" }));
  assert.deepEqual([old.emergencyStop, old.timing.leaseMs], ["reboot", 4_500]);
  assert.deepEqual({ ...old, warnings: [], digest: "" }, { ...today, digest: "" });
  await wording(t, warningLines("f", text, old.warnings));
});

Deno.test("preview: a mistake is reported under the name in the file, and using both names is a duplicate", async () => {
  const [wrong] = await problemsOf(yaml({ top: "selfFence: explode" }));
  assert.match(wrong!, /^cluster.yaml:2:12: selfFence: /);
  const [twice] = await problemsOf(yaml({ top: "emergencyStop: reboot\nselfFence: shutdown" }));
  assert.match(twice!, /^cluster.yaml:3:1: selfFence: is a duplicate key; .* line 2/);
  const [elsewhere] = await problemsOf(yaml({ top: "aws: { permit: 1s }" }));
  assert.match(elsewhere!, /aws.permit: .*known key/);
});

Deno.test("preview: a status that other machines can reach is accepted, with a warning", async () => {
  const { status, warnings } = await read(yaml({ top: "status: 0.0.0.0:7711" }));
  assert.deepEqual(status, { host: "0.0.0.0", port: 7711 });
  assert.match(warnings.join("\n"), /^status: other machines .*0.0.0.0:7711/);
});
