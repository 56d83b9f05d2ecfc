import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { programFinding } from "../../../core/plugin/program_finding.ts";
import { createBench } from "../conformance/bench.ts";

Deno.test("a PowerShell script that can't report a failure gets a warning", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "stop.ps1");
  const isWarned = async (text: string, encoding: "utf8" | "utf16le" = "utf8") => {
    await Deno.writeFile(file, Buffer.from(`#!/bin/sh\n${text}`, encoding), { mode: 0o755 });
    return /commands fail/.test((await programFinding("app", "stop", [file])).message);
  };
  assert.ok(await isWarned("Stop-Service db"));
  assert.ok(!await isWarned("$ErrorActionPreference = 'Stop'\nStop-Service db"));
  assert.ok(!await isWarned("Stop-Service db -ErrorAction Stop"));
  assert.ok(!await isWarned("net stop db\nexit $LASTEXITCODE", "utf16le"));
});

Deno.test("a batch file that waits with timeout gets a warning", async () => {
  await using bench = await createBench();
  const file = join(bench.folder, "start.bat");
  const isWarned = async (line: string) => {
    await Deno.writeTextFile(file, `@echo off\r\n${line}\r\n`, { mode: 0o755 });
    return /ping -n/.test((await programFinding("app", "start", [file])).remedy);
  };
  const calls = ["timeout /t 5", "@TIMEOUT 5 >nul", "net stop a & timeout.exe /nobreak /t 5", "if exist a timeout %n%"];
  for (const line of [...calls, "%SystemRoot%\\System32\\timeout.exe /t 1"]) assert.ok(await isWarned(line), line);
  for (
    const line of ["rem timeout /t 5", "echo timeout 5", "set timeout=5", "curl --connect-timeout 5 a", ":timeout"]
  ) {
    assert.ok(!await isWarned(line), line);
  }
});
