import assert from "node:assert/strict";
import { checked } from "../../../core/os/exec.ts";

const MODULE = new URL("../../../core/os/linux/resident.ts", import.meta.url).href;

Deno.test({
  name: "the agent's code is locked in memory, and nothing that it writes to",
  ignore: Deno.build.os !== "linux" || Deno.uid() !== 0,
  async fn() {
    const program = `(await import(${JSON.stringify(MODULE)})).keepCodeResident();
      console.log(Deno.readTextFileSync("/proc/self/smaps").match(/^VmFlags:.* lo .*/gm)?.join("\\n"))`;
    const locked = await checked([Deno.execPath(), "eval", program], { signal: AbortSignal.timeout(120_000) });
    assert.match(locked, / ex /);
    assert.doesNotMatch(locked, / wr /);
  },
});
