/**
 * Inspects and changes this Windows with its own tools, independently of Baton's code.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { checked } from "../../../../core/os/exec.ts";
import { wide } from "../../../../core/win32/library.ts";
import { wineLacks } from "../inside/on_windows.ts";

const COMMAND_TIMEOUT_MS = 120_000;
const LOGON32_LOGON_INTERACTIVE = 2;

/** Runs a program, and returns its output. Throws if it fails. */
export function run(...command: [string, ...string[]]): Promise<string> {
  return checked(command, { signal: AbortSignal.timeout(COMMAND_TIMEOUT_MS) });
}

/** Runs commands in Windows PowerShell, and returns their output. */
export async function powerShell(commands: string): Promise<string> {
  const encoded = Buffer.from(`$ErrorActionPreference = 'Stop'; ${commands}`, "utf16le").toString("base64");
  const program = `${Deno.env.get("SystemRoot")}\\System32\\WindowsPowerShell\\v1.0\\powershell.exe`;
  return (await run(program, "-NoProfile", "-NonInteractive", "-EncodedCommand", encoded)).trim();
}

/** Returns Baton's rules in the order of their names, each as `NAME ENABLED PROTOCOL PORTS`. */
export async function firewallRules(): Promise<string[]> {
  const text = await powerShell(
    "Get-NetFirewallRule | Where-Object DisplayName -like 'baton-*' | ForEach-Object { " +
      "$at = $_ | Get-NetFirewallPortFilter; " +
      '"$($_.DisplayName) $($_.Enabled) $($at.Protocol) $($at.LocalPort)" }',
  );
  return text.split(/\r?\n/).filter((line) => line !== "").sort();
}

/** Runs `work` while the clock is ahead. */
export async function withClockShifted(seconds: number, work: () => Promise<void>): Promise<void> {
  if (wineLacks("a clock of its own")) return await work();
  const originMs = Date.now() - performance.now();
  const shift = (by: number) => powerShell(`Set-Date -Adjust ([TimeSpan]::FromSeconds(${by}))`);
  try {
    await shift(seconds);
    await work();
  } finally {
    // The time service may have corrected the clock already.
    await shift(Math.round((originMs + performance.now() - Date.now()) / 1_000));
  }
}

/** Runs `work` with the rights of a new account. Only this thread has them, so `work` must be synchronous. */
export async function asOrdinaryUser(work: () => void): Promise<void> {
  // `net user` asks for a confirmation if a password has more than 14 characters.
  const [name, password] = ["baton-ordinary", `Aa1-${crypto.randomUUID().slice(0, 8)}`];
  await run("net.exe", "user", name, password, "/add");
  const library = Deno.dlopen("advapi32.dll", {
    LogonUserW: { parameters: ["buffer", "buffer", "buffer", "u32", "u32", "buffer"], result: "i32" },
    ImpersonateLoggedOnUser: { parameters: ["u64"], result: "i32" },
    RevertToSelf: { parameters: [], result: "i32" },
  });
  const { LogonUserW, ImpersonateLoggedOnUser, RevertToSelf } = library.symbols;
  try {
    const token = new BigUint64Array(1);
    assert.ok(LogonUserW(wide(name), wide("."), wide(password), LOGON32_LOGON_INTERACTIVE, 0, token), "the logon");
    assert.ok(ImpersonateLoggedOnUser(token[0]), "the impersonation");
    work();
  } finally {
    RevertToSelf();
    library.close();
    await run("net.exe", "user", name, "/delete");
  }
}
