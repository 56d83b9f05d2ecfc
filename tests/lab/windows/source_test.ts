/** Baton from source, under `deno.exe`. */
import assert from "node:assert/strict";
import { run } from "../../kit/commands.ts";
import { boot, launchDeno, processes, reboot, succeed } from "./lab/windows.ts";

await run([
  "sh",
  "-c",
  `ip link add eth0 address 02:00:00:00:00:0a type veth peer name eth1 &&
  ip address add 10.9.0.1/24 dev eth0 && ip address add fd00::a/64 dev eth0 nodad &&
  ip link set eth0 up && ip link set eth1 up`,
]);
await boot();

async function denoExe(...args: string[]): Promise<string> {
  const { code, text } = await launchDeno(...args).ended;
  assert.equal(code, 0, text);
  console.log(text.split("\n").filter((line) => line.startsWith("figure")).join("\n"));
  return text;
}

Deno.test("the tests of the operating system pass on Windows", async () => {
  for (const name of Deno.readTextFileSync("tests/lab/windows/inside/services.txt").trim().split("\n")) {
    await succeed("sc.exe", "create", name, "binpath=", `tool.exe ${name}`);
  }
  // The volumes of Linux are tested with its links and programs.
  const units = [...Deno.readDirSync("tests/unit/os")].filter(({ name }) => name !== "linux_volumes_test.ts");
  const text = await denoExe(
    "test",
    "-A",
    "--no-check",
    "tests/lab/windows/inside",
    ...units.map(({ name }) => `tests/unit/os/${name}`),
  );
  assert.ok(/^ok \| \d+ passed/m.test(text), text);
  assert.deepEqual(processes(/deaf-service|wrapper-service|wrapped/), []);
  console.log(`figure: under deno.exe: ${/\d+ passed.*/.exec(text)}`);
});

Deno.test("the test of the installed executable, which the workflow runs on Windows", async () => {
  await reboot();
  assert.match(await denoExe("test", "-A", "--no-check", "tests/lab/windows/installed"), /^ok \| \d+ passed/m);
});
