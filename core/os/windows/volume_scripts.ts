/**
 * The PowerShell scripts that manage Windows disks and volumes, and the persistent process that runs them.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { until } from "../../base/deadline.ts";
import { catchUp } from "../../base/stalls.ts";
import { commonEnvironment } from "../environment.ts";
import { killProgram } from "./jobs.ts";
import { linesOf } from "../lines.ts";
import { mustHoldProgram } from "../programs.ts";
import { type Child, spawn } from "./spawn.ts";
import { INTERPRETERS } from "../../win32/command_line.ts";
import { systemFile } from "../../win32/library.ts";

/** Outputs the drive letters and directories, with the volumes that are mounted there. */
export const LIST_MOUNTS = `foreach ($partition in Get-Partition) {
  $volume = $partition | Get-Volume -ErrorAction SilentlyContinue
  foreach ($path in $partition.AccessPaths) {
    if ($volume -and $path -and -not $path.StartsWith('\\\\?\\')) {
      @{
        path = $path; device = [string]$volume.UniqueId; fsType = [string]$volume.FileSystem
        number = "$($partition.DiskNumber):$($partition.PartitionNumber)"; readOnly = [bool]$partition.IsReadOnly
      }
    }
  }
}`;

/** True if a volume of `$disk` has a drive letter or a mount directory. */
const MOUNTED =
  `($disk | Get-Partition -ErrorAction SilentlyContinue).AccessPaths | Where-Object { $_ -match '^[a-z]:' }`;

/**
 * Sets `$disks` to the disks that `device` may be on. `device` can name a disk by the id of its EBS volume, with which
 * the serial number begins, or as `DISK=` followed by the serial number or the end of the device instance id.
 */
const DISKS = `$disks = @(Get-Disk)
$namesDisk = $given.device -match '^(vol-[0-9a-f]+|DISK=\\w+)$'
if ($namesDisk) {
  $id = $given.device -replace '^DISK=|-'
  $disks = @($disks | Where-Object { ([string]$_.SerialNumber).Trim() -match "^$id(_|$)" -or $_.Path -match "[#&]$id#" })
}`;

/**
 * Brings that disk online until the next boot, and outputs its number if it has done so. `Set-Disk` is persistent, so
 * after a crash the disk would come back online here while another server has it. Only IOCTL_DISK_SET_DISK_ATTRIBUTES
 * can make a temporary change. A disk with a mounted volume is left as it is.
 */
export const SET_ONLINE = `${DISKS}
if (-not (Test-Path function:Set-OnlineUntilBoot)) {
  Add-Type -Namespace Baton -Name Disk -MemberDefinition '
    [DllImport("kernel32", CharSet = CharSet.Unicode, SetLastError = true)]
    static extern Microsoft.Win32.SafeHandles.SafeFileHandle CreateFileW(
      string path, uint access, uint share, IntPtr security, uint disposition, uint flags, IntPtr template);
    [DllImport("kernel32", SetLastError = true)]
    static extern bool DeviceIoControl(Microsoft.Win32.SafeHandles.SafeFileHandle disk, uint code,
      byte[] input, int inputBytes, IntPtr output, int outputBytes, out int returned, IntPtr overlapped);
    public static int Online(string path) {
      using (var disk = CreateFileW(path, 0xC0000000, 3, IntPtr.Zero, 3, 0, IntPtr.Zero)) {
        if (disk.IsInvalid) return Marshal.GetLastWin32Error();
        // SET_DISK_ATTRIBUTES: its size, Persist = false, no attributes, and the mask for offline and read-only.
        var wish = new byte[40]; wish[0] = 40; wish[16] = 3;
        int returned;
        bool done = DeviceIoControl(disk, 0x7C0F4, wish, 40, IntPtr.Zero, 0, out returned, IntPtr.Zero);
        return done ? 0 : Marshal.GetLastWin32Error();
      }
    }'
  function global:Set-OnlineUntilBoot($Number) {
    $failure = [Baton.Disk]::Online("\\\\.\\PhysicalDrive$Number")
    if ($failure) { throw "the disk $Number stays offline: Windows error $failure" }
    Update-Disk -Number $Number
  }
}
foreach ($disk in $(if ($namesDisk) { $disks })) {
  if (-not $disk.IsOffline) {
    if (${MOUNTED}) { continue }
    $disk | Set-Disk -IsOffline $true
  }
  Set-OnlineUntilBoot -Number $disk.Number
  $disk.Number
}`;

/** Takes that disk offline persistently, unless one of its volumes is mounted. */
export const SET_OFFLINE = `${DISKS}
foreach ($disk in $(if ($namesDisk) { $disks })) {
  if (-not $disk.IsOffline -and -not (${MOUNTED})) { $disk | Set-Disk -IsOffline $true }
}`;

/**
 * Outputs the volumes of that disk, the largest first, or the one with that name, GUID, label or drive letter. An
 * offline disk has no visible volumes, so the disk itself is output instead.
 */
export const FIND_VOLUME = `${DISKS}
foreach ($disk in $disks) {
  if ($disk.IsOffline) {
    if ($namesDisk) { @{ name = "disk $($disk.Number), offline"; number = "$($disk.Number):0"; offline = $true } }
    continue
  }
  foreach ($partition in ($disk | Get-Partition -ErrorAction SilentlyContinue | Sort-Object Size -Descending)) {
    $volume = $partition | Get-Volume -ErrorAction SilentlyContinue
    $name = [string]$volume.UniqueId
    $names = @($name, ($name -replace '.*\\{|\\}.*'), "LABEL=$($volume.FileSystemLabel)", "$($partition.DriveLetter):")
    if ($volume -and ($namesDisk -or $names -contains $given.device)) {
      @{
        name = $name; number = "$($partition.DiskNumber):$($partition.PartitionNumber)"
        fsType = [string]$volume.FileSystem
        shared = -not $namesDisk -and [string]$disk.BusType -match '^(iSCSI|Fibre Channel|6|9)$'
        serial = ([string]$disk.SerialNumber).Trim(); sizeKiB = [long][Math]::Floor($partition.Size / 1024)
      }
    }
  }
}`;

/** Erases the one disk that `device` names, makes a volume of `fsType` on it, and outputs its number. */
export const FORMAT_DISK = `${DISKS}
if ($namesDisk -and $disks.Count -eq 1) {
  $number = $disks[0].Number
  $disks | Where-Object { $_.IsOffline } | Set-Disk -IsOffline $false
  $disks | Where-Object { $_.IsReadOnly } | Set-Disk -IsReadOnly $false
  if ($disks[0].PartitionStyle -ne 'RAW') { Clear-Disk -Number $number -RemoveData -Confirm:$false }
  Initialize-Disk -Number $number -PartitionStyle GPT
  New-Partition -DiskNumber $number -UseMaximumSize | Format-Volume -FileSystem $given.fsType -Confirm:$false | Out-Null
  $number
}`;

/** Checks the unused volume `name`, and repairs it. */
export const REPAIR_VOLUME = "Repair-Volume -Path $given.name -OfflineScanAndFix | Out-Null";

/** Reads the directory `path`. */
export const READ_DIRECTORY = "Get-ChildItem -LiteralPath $given.path -Force | Select-Object -First 1 | Out-Null";

// A persistent PowerShell process, because a start takes up to a second, and loading the storage module as long again.
// It runs fixed scripts. Values are passed as data (`$given.device`), so PowerShell never parses them.

/** Requests and responses are lines of base64-encoded JSON, which no code page can alter. */
export const LOOP = `$ErrorActionPreference = 'Stop'; $ProgressPreference = 'SilentlyContinue'
$utf8 = [System.Text.Encoding]::UTF8
while ($line = [Console]::In.ReadLine()) {
  $call = ConvertFrom-Json $utf8.GetString([Convert]::FromBase64String($line))
  $given = $call.given
  try { $answer = @{ found = @(& ([scriptblock]::Create($call.text))) } } catch { $answer = @{ error = "$_" } }
  $json = ConvertTo-Json -Compress -Depth 4 $answer
  [Console]::Out.WriteLine('answer ' + [Convert]::ToBase64String($utf8.GetBytes($json)))
}`;

/** Starts PowerShell with these arguments. */
type StartShell = (args: string[]) => Promise<Pick<Child, "stdin" | "stdout"> & { kill(): void }>;

/** A PowerShell process that waits for a script. */
interface Session {
  input: WritableStreamDefaultWriter<Uint8Array>;
  lines: AsyncGenerator<string, undefined>;
  kill(): void;
}

/** Runs scripts. A concurrent call gets its own process, so a disk that hangs does not block calls for other disks. */
export class PowerShell {
  #idle: Session | undefined;

  constructor(private readonly start: StartShell = startOnWindows) {}

  /**
   * Returns the objects that the script `text` outputs. Throws its error. An abort kills it, and throws the signal's
   * reason.
   */
  async run<Found>(text: string, given: Record<string, string>, signal: AbortSignal): Promise<Found[]> {
    if (mustHoldProgram()) catchUp();
    signal.throwIfAborted();
    const idle = this.#idle;
    this.#idle = undefined;
    const session = idle ?? await this.#open();
    const answer = await until(sendRequest(session, { text, given }), signal).catch((thrown) => {
      closeSession(session);
      throw thrown;
    });
    const other = this.#idle;
    this.#idle = session;
    if (other) closeSession(other);
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer.found as Found[];
  }

  async #open(): Promise<Session> {
    const options = ["-NoLogo", "-NoProfile", "-NonInteractive", "-EncodedCommand"];
    const child = await this.start([...options, Buffer.from(LOOP, "utf16le").toString("base64")]);
    const killed = new AbortController();
    const kill = (): void => {
      child.kill();
      killed.abort();
    };
    return { input: child.stdin.getWriter(), lines: linesOf(child.stdout, killed.signal), kill };
  }
}

async function sendRequest({ input, lines }: Session, call: object): Promise<{ found?: unknown[]; error?: string }> {
  await input.write(Buffer.from(`${Buffer.from(JSON.stringify(call)).toString("base64")}\n`));
  for (let line = await lines.next(); !line.done; line = await lines.next()) {
    // Other lines are warnings.
    const answer = /\banswer (\S+)$/.exec(line.value)?.[1];
    if (answer !== undefined) return JSON.parse(Buffer.from(answer, "base64").toString());
  }
  throw new Error("PowerShell exited without returning a result");
}

function closeSession({ input, lines, kill }: Session): void {
  kill();
  // A process that hangs in the kernel closes its pipes late.
  void Promise.allSettled([input.abort(), lines.return(undefined)]);
}

async function startOnWindows(args: string[]): ReturnType<StartShell> {
  const child = await spawn([systemFile(INTERPRETERS.powershell), ...args], { env: commonEnvironment() });
  await child.stderr.cancel();
  let runs = true;
  void child.status.finally(() => runs = false);
  return { ...child, kill: () => runs && killProgram(child.pid) };
}
