import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

const PROGRAM = fileURLToPath(new URL("./kept_output_program.ts", import.meta.url));

const CASES = {
  reused: "that reuses the descriptor during the handover",
  concurrent: "that this process opened while the program started",
};

for (const [name, which] of Object.entries(CASES)) {
  Deno.test(
    `the reader of a daemon's output never takes a pipe ${which}`,
    { ignore: Deno.build.os !== "linux" },
    async () => {
      const { success, stderr } = await new Deno.Command(Deno.execPath(), { args: ["run", "-A", PROGRAM, name] })
        .output();
      assert.ok(success, new TextDecoder().decode(stderr));
    },
  );
}
