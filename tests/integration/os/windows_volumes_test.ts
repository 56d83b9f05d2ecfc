/** Runs the volume scripts in a real PowerShell. Linux has no Storage module, so functions stub its commands. */
import assert from "node:assert/strict";
import { PowerShell } from "../../../core/os/windows/volume_scripts.ts";
import { WindowsVolumes } from "../../../core/os/windows/volumes.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { assertNoticesStall } from "../conformance/overdue_abort.ts";
import { activatingFor, watchPrograms } from "../../../core/os/programs.ts";

const STORAGE = String.raw`$global:did = @(); $global:off = $true
function global:Get-Disk {
  [pscustomobject]@{ Number = 1; SerialNumber = 'vol0a_00000001.'; Path = '\\?\scsi#disk#windrbd10#{x}'; BusType = 'iSCSI' }
  [pscustomobject]@{ Number = 2; Path = '\\?\scsi#disk#1&0&windrbd1#{x}'; IsOffline = $global:off; PartitionStyle = 'RAW' }
}
filter global:Get-Partition {
  foreach ($disk in $(if ($_) { $_ } else { Get-Disk })) {
    $path = @('D:\', $(if (-not $global:bare) { 'C:\größe\' }))[$disk.Number - 1]
    [pscustomobject]@{ DiskNumber = $disk.Number; PartitionNumber = 2; Size = 4096; AccessPaths = $path, '\\?\Volume{}\' }
  }
}
filter global:Get-Volume { [pscustomobject]@{ UniqueId = "\\?\Volume{g$($_.DiskNumber)}\"; FileSystem = 'NTFS' } }
filter global:Set-Disk($IsOffline) { $global:did += "$(if ($IsOffline) { 'offline' } else { 'online' }) $($_.Number)" }
function global:Initialize-Disk($Number) { $global:did += "initialize $Number" }
function global:New-Partition($DiskNumber) { $DiskNumber }
filter global:Format-Volume($FileSystem) { $global:did += "format $_ $FileSystem" }`;

const name = "windows: one PowerShell finds, lists and formats volumes, and takes no value for code";

Deno.test(name, { ignore: lacks(name, "PowerShell", await succeeds("pwsh", "-Version")) }, async () => {
  const [started, late] = [[] as Deno.ChildProcess[], new AbortController()];
  const { signal } = late;
  const shell = new PowerShell((args) => {
    const env = { POWERSHELL_TELEMETRY_OPTOUT: "1", POWERSHELL_UPDATECHECK: "Off" };
    const child = new Deno.Command("pwsh", { args, env, stdin: "piped", stdout: "piped", stderr: "null" }).spawn();
    started.push(child);
    return Promise.resolve({ stdin: child.stdin, stdout: child.stdout, kill: () => child.kill("SIGKILL") });
  });
  const ran: string[] = [];
  const volumes = new WindowsVolumes(shell, ([, ...args]) => Promise.resolve(void ran.push(args.join(" "))));
  try {
    await shell.run(STORAGE, {}, signal);
    assert.deepEqual((await volumes.mounts(signal)).map(({ path }) => path), ["D:\\", "C:\\größe"]);
    const first = {
      name: "\\\\?\\Volume{g1}\\",
      number: "1:2",
      serial: "vol0a_00000001.",
      sizeKiB: 4,
      fsType: "NTFS",
    };
    for (const device of ["vol-0a", "g1", first.name]) {
      assert.deepEqual(await volumes.find(device, signal), { ...first, shared: device !== "vol-0a" });
    }
    for (const device of ["vol-0", "DISK=WinDRBD", `'; exit; "$(exit)`]) {
      await assert.rejects(volumes.find(device, signal), { symptom: "not-on-server" });
    }
    assert.equal((await volumes.find("DISK=WinDRBD1", signal)).offline, true);
    await assert.rejects(volumes.format("g1", "ntfs", signal), { symptom: "not-on-server" });
    await volumes.format("DISK=WinDRBD1", "ntfs", signal);
    assert.deepEqual(await shell.run("$global:did", {}, signal), ["online 2", "initialize 2", "format 2 ntfs"]);
    await assert.rejects(volumes.repair(first, "ntfs", signal), /can't repair .*Repair-Volume/);
    assert.match(ran.join("; "), /^D:\\ \/D; (.*baton-repair-\w+) \S+\{g1\}\\; \1$/);
    // The code compiles. Only Windows has the library that it calls.
    await assert.rejects(volumes.online("DISK=WinDRBD1", signal), /Exception calling "Online"/);
    const stubs =
      '$global:did = @(); function global:Set-OnlineUntilBoot($Number) { $global:did += "until boot $Number"; $global:off = $false }';
    await shell.run(stubs, {}, signal);
    ran.length = 0;
    for (const device of ["vol-0a", "LABEL=x", "DISK=WinDRBD1"]) await volumes.online(device, signal);
    await shell.run("$global:bare = $true", {}, signal);
    // An administrator has set the disk online permanently.
    await volumes.online("DISK=WinDRBD1", signal);
    await volumes.offline("DISK=WinDRBD1", signal);
    await volumes.offline("vol-0a", signal);
    assert.deepEqual(await shell.run("$global:did", {}, signal), [
      "until boot 2",
      "offline 2",
      "until boot 2",
      "offline 2",
    ]);
    assert.deepEqual(ran, ["C:\\größe /D", "D:\\"]);
    assert.equal(started.length, 1);
    const unwatch = watchPrograms({ begun() {}, ended() {} });
    await assertNoticesStall((own) => activatingFor(undefined, () => volumes.online("DISK=WinDRBD1", own))).finally(
      unwatch,
    );
  } finally {
    const hanging = shell.run("Start-Sleep 600", {}, signal);
    late.abort(new Error("too late"));
    await assert.rejects(hanging, /too late/);
    await Promise.all(started.map(({ status }) => status));
  }
});
