/** Runs the file of `tests/e2e/agents` that its argument names under `deno.exe`, and exits with the same status. */
import { sleep } from "../../kit/wait.ts";
import { boot, DRIVE, launchDeno } from "./lab/windows.ts";

await boot({ privateFiles: true });
/** Stubs for the Linux programs that many tests use as a service. */
const STUBS = { true: "exit /b 0", false: "exit /b 1", touch: "echo. >%1", rm: "if exist %2 del %2" };
for (const [name, line] of Object.entries(STUBS)) {
  await Deno.writeTextFile(`${DRIVE}/windows/system32/${name}.cmd`, `@${line}\r\n`);
}
const LIBRARIES = "--preload=./tests/lab/windows/lab/libraries.ts";
/** Longer than any of the files takes, in milliseconds. */
const FILE_MS = 15 * 60_000;
const { ended, output } = launchDeno("test", "-A", "--no-check", LIBRARIES, Deno.args[0]!);
const { code } = await Promise.race([ended, sleep(FILE_MS).then(() => ({ code: 1 }))]);
console.log(output());
Deno.exit(code);
