/** Addresses, scripts and the clock of this Windows. Only for a disposable machine. */
import assert from "node:assert/strict";
import { withBatchStatus } from "../../../../core/plugin/batch_status.ts";
import { programVerdict } from "../../../../plugins/lib/program_verdict.ts";
import { os, signal, test, wineLacks } from "../inside/on_windows.ts";
import { powerShell, run, withClockShifted } from "./administrator.ts";

/** From a block that is reserved for examples. */
const ADDRESS = "192.0.2.78";

const within = () => AbortSignal.timeout(60_000);

test("an address is a /32 with SkipAsSource, and outlasts the renewal of a DHCP lease", async () => {
  if (wineLacks("the means to add an address")) return;
  const nic = await powerShell("@(Get-NetIPAddress -AddressFamily IPv4 -PrefixOrigin Dhcp)[0].InterfaceAlias");
  const state = () =>
    powerShell(`$a = Get-NetIPAddress -IPAddress ${ADDRESS}; "$($a.PrefixLength) $($a.SkipAsSource)"`);
  try {
    await os.addAddress(nic, ADDRESS, within());
    assert.equal(await state(), "32 True");
    await run("ipconfig.exe", "/renew", nic);
    assert.equal(await state(), "32 True");
  } finally {
    await os.removeAddress(ADDRESS, within());
  }
});

test("an IPv6 ping reaches the loopback address", async () => {
  if (wineLacks("IPv6 pings")) return;
  assert.notEqual(await os.ping("::1", 5_000, signal), null);
});

test("a PowerShell script reports its exit status, or an error that stops it", async (directory) => {
  if (wineLacks("Windows PowerShell")) return;
  const file = `${directory}\\a script.ps1`;
  const scripts = {
    "exit 0": 0,
    "exit $args[0].Length": 3,
    "Get-Item C:\\nothing": 0,
    "$ErrorActionPreference = 'Stop'; Get-Item C:\\nothing": 1,
    "cmd /c exit 300; exit $LASTEXITCODE": 300,
  };
  for (const [text, status] of Object.entries(scripts)) {
    await Deno.writeTextFile(file, `${text}\r\n`);
    assert.equal((await os.exec([file, "a b"], { signal: within() })).status, status, text);
  }
});

test("a batch file has an unknown result only if a missing program is why it fails", async (directory) => {
  const file = `${directory}\\check.bat`;
  const scripts = {
    "no-such-tool --check": "unknown",
    '"%~dp0no-such-tool.exe" --check': "unknown",
    "no-such-tool\nexit /b %ERRORLEVEL%": "unknown",
    "no-such-tool\nexit /b 1": "error",
    "no-such-tool\ncmd /c exit 1": "error",
    "no-such-tool failed\nexit /b 1\nno-such-tool passed": "error",
    "exit /b 70000": "warning",
  };
  for (const [text, status] of Object.entries(scripts)) {
    await Deno.writeTextFile(file, `@echo off\n${text}\n`.replaceAll("\n", "\r\n"));
    const result = await withBatchStatus(os, file, await os.exec([file], { signal: within() }), within());
    assert.equal(programVerdict(file, result, { warning: [70_000] }).status, status, `${text}: ${result.stderr}`);
  }
});

test("timeout does not wait in a batch file, but the suggested ping does", async (directory) => {
  const file = `${directory}\\wait.bat`;
  const resultOf = async (line: string) => {
    await Deno.writeTextFile(file, `@%SystemRoot%\\System32\\${line}\r\n`);
    return await os.exec([file], { signal: within() });
  };
  assert.notEqual((await resultOf("timeout /t 2")).status, 0);
  assert.ok((await resultOf("ping -n 3 127.0.0.1 >nul")).elapsedMs >= 1_900);
});

test("the ID of the boot does not change with the clock", async () => {
  const before = os.boot();
  await withClockShifted(600, () => Promise.resolve(assert.equal(os.boot(), before)));
  assert.equal(os.boot(), before);
});
