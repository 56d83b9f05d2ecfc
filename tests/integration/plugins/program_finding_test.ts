import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { programFinding } from "../../../core/plugin/program_finding.ts";
import { createBench } from "../../conformance/bench.ts";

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
