import { HOST_COMMAND } from "../../../core/drop_ins/protocol.ts";
import { HOSTILE } from "../agents/hostile_drop_ins.ts";
import { assertContained } from "../agents/hostile_trial.ts";
import { buildExecutable, type Built } from "./executable.ts";

let built: Built;

Deno.test.beforeAll(async () => {
  built = await buildExecutable();
});

Deno.test.afterAll(async () => {
  await built?.remove();
});

for (const hostile of HOSTILE) {
  Deno.test(`in the executable, a drop-in that ${hostile.does} fails its own check and delays no heartbeat`, () =>
    assertContained(hostile, [built.path, HOST_COMMAND]));
}
