/** A real PowerShell parses every script and command that Baton has for Windows, and finds only the syntax of 5.1. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { powerShellWord } from "../../../core/base/powershell.ts";
import { revokeReadCommand, untrustedWriter } from "../../../core/base/windows_rights.ts";
import { userData } from "../../../core/features/cloudformation/user_data.ts";
import { SCRIPT_TEMPLATES } from "../../../core/features/plugin_kit/script_templates.ts";
import { RECIPES } from "../../../core/features/setup/init/recipes.ts";
import { manualStartCommand, noRecoveryCommand } from "../../../core/base/windows_commands.ts";
import { WINDOWS_SERVICE } from "../../../core/os/windows/service_install.ts";
import * as volumeScripts from "../../../core/os/windows/volume_scripts.ts";
import { BATON } from "../../kit/baton.ts";
import { inDirectory } from "../../kit/directory.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { pages, ROOT } from "../../unit/docs_pages.ts";

/** Prints what is wrong with each text. In 5.1, `sc`, `curl` and `wget` are aliases of other commands. */
const SYNTAX_CHECK = `$found = foreach ($text in ConvertFrom-Json ([Console]::In.ReadToEnd())) {
  $tokens = $errors = $null
  $tree = [Management.Automation.Language.Parser]::ParseInput($text, [ref]$tokens, [ref]$errors)
  $later = $tokens | Where-Object { "$($_.Kind)" -match '^(AndAnd|OrOr|Question.*)$' }
  $odd = $tree.FindAll({ param($node) $node.Background -or
    ($node -is [Management.Automation.Language.CommandAst] -and $node.GetCommandName() -in 'sc', 'curl', 'wget') }, $true)
  (@($errors | ForEach-Object Message) + @($later | ForEach-Object Text) + @($odd | ForEach-Object { "$_" })) -join '; '
}
ConvertTo-Json @($found)`;

const ODD_PATH = "C:\\it's $a (b) \u2019`c";
const hasShell = await succeeds("pwsh", "-Version");

async function pwsh(script: string, input = ""): Promise<string> {
  const env = { POWERSHELL_TELEMETRY_OPTOUT: "1", POWERSHELL_UPDATECHECK: "Off" };
  const args = ["-NoProfile", "-NonInteractive", "-Command", script];
  const child = new Deno.Command("pwsh", { args, env, stdin: "piped", stdout: "piped" }).spawn();
  await new Blob([input]).stream().pipeTo(child.stdin);
  return new TextDecoder().decode((await child.output()).stdout);
}

const syntaxProblems = async (texts: string[]): Promise<string[]> =>
  JSON.parse(await pwsh(SYNTAX_CHECK, JSON.stringify(texts)));

/** Returns the user data as CloudFormation would fill it in. */
function firstBoot(url: string): string {
  const boot = { url, sha256: "ab", file: "größe: eipalloc-1 # '$(x)", name: "a", id: "Server1" };
  const text = userData("windows", { ...boot, services: ["MSSQL$A"], replacements: [["eipalloc-1", "Address"]] })!;
  return text.replaceAll(/\$\{([\w:.]+)\}/g, (_, name) => name.replace("::", "")).replaceAll(/<\/?powershell>/g, "");
}

const parses = "powershell: scripts, remedies, recipes and the manual keep to 5.1";
Deno.test(parses, { ignore: lacks(parses, "PowerShell", hasShell) }, async () => {
  const rights = { owner: "S-1-5-18", allowed: [{ account: "S-1-1-0", mask: 0x1000_0000 }] };
  const manual = await Promise.all((await pages(join(ROOT, "docs"))).map((page) => Deno.readTextFile(page)));
  const texts = [
    ...Object.values(volumeScripts).filter((one) => typeof one === "string"),
    SCRIPT_TEMPLATES[".ps1"],
    ...["s3://b/baton.exe", "https://example.com/baton.exe"].map(firstBoot),
    manualStartCommand(["W3SVC", "MSSQL$A"]),
    noRecoveryCommand("MSSQL$A"),
    WINDOWS_SERVICE.startCommand,
    `& ${powerShellWord(ODD_PATH)} status`,
    revokeReadCommand(ODD_PATH, rights, "S-1-5-18")!,
    untrustedWriter(ODD_PATH, { ...rights, owner: "S-1-1-0" }, "itself", "S-1-5-18")!.remedy,
    ...[RECIPES.iis!, RECIPES["sql-server"]!].flatMap((text) => text.match(/(?<=^# {3}).*/gm)!),
    ...manual.flatMap((text) => text.match(/(?<=```powershell\n)[^]*?(?=```)/g) ?? []),
  ];
  assert.ok(texts.length >= 25, `${texts.length} texts`);
  assert.deepEqual((await syntaxProblems(texts)).flatMap((wrong, at) => wrong ? `${wrong}: ${texts[at]}` : []), []);
  for (const wrong of await syntaxProblems(["a && b", "a & b", "sc config a", "$a ?? 1", "$a ? 1 : 2", "if ("])) {
    assert.ok(wrong);
  }
  assert.equal((await pwsh(`Write-Output ${powerShellWord(ODD_PATH)}`)).trim(), ODD_PATH);
});

const boots = "powershell: the user data writes the file and reports success, or the reason of a failure or a hang";
Deno.test(boots, { ignore: lacks(boots, "PowerShell", hasShell) }, async () => {
  for (const [status, hangs] of [[0, false], [2, false], [0, true]] as const) {
    await inDirectory(async (directory) => {
      const signal = Promise.withResolvers<Request & { said: Record<string, string> }>();
      await using stack = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
        signal.resolve({ headers: new Headers(request.headers), said: await request.json() } as never);
        await Deno.writeTextFile(`${directory}/go`, "");
        return new Response();
      });
      const program = `#!/bin/sh\necho "$@" >>${directory}/did; cp cluster.yaml ${directory}
[ "$1" != check ] || { echo 'error: no route' >&2; exit ${status}; }\n`;
      await Deno.writeTextFile(`${directory}/baton`, program, { mode: 0o755 });
      // Stubs for the commands that only Windows and AWS have.
      const stubs = `$env:SystemRoot = $env:ProgramData = '${directory}'
function Install-WindowsFeature { while (${hangs ? `-not (Test-Path ${directory}/go)` : "$false"}) { Start-Sleep 1 } }
function New-NetFirewallRule {}
function Set-Service($Name) { $Name | Add-Content ${directory}/did }
function Read-S3Object($File) { Copy-Item ${directory}/baton $File }
function Get-FileHash { @{ Hash = 'AB' } }; function Get-SECSecretValue { @{ SecretString = 'key' } }\n`;
      const script = firstBoot("s3://b/baton.exe").replaceAll("$folder\\", "$folder/")
        .replace(/\\System32\\config\\/, "/").replace("Server1Signal", `http://127.0.0.1:${stack.addr.port}/`);
      await Deno.writeTextFile(
        `${directory}/boot.ps1`,
        stubs + (hangs ? script.replace("Sleep 2700", "Sleep 2") : script),
      );
      await pwsh(`${directory}/boot.ps1`);
      const { headers, said } = await signal.promise;
      assert.deepEqual(
        [said.Status, headers.get("content-type")],
        [status === 0 && !hangs ? "SUCCESS" : "FAILURE", null],
        said.Reason,
      );
      if (hangs) assert.match(said.Reason, /timed out after: installing Windows features$/);
      if (status > 0) assert.match(said.Reason, /check --here ended with 2: error: no route/);
      assert.equal(await Deno.readTextFile(`${directory}/cluster.yaml`), "größe: Address # '$(x)");
      assert.match(await Deno.readTextFile(`${directory}/did`), /^MSSQL\$A\ninstall --now --server a\nhealth/);
    });
  }
});

const generates = "powershell: the quick start generates the template for a virtual IP and for an Elastic IP";
Deno.test(generates, { ignore: lacks(generates, "PowerShell", hasShell) }, async () => {
  const page = await Deno.readTextFile(join(ROOT, "docs", "quick-start.md"));
  const [upload, vip, eip, deploy] = page.match(/(?<=```powershell\n)[^]*?(?=```)/g)!;
  for (
    const [init, expected] of [[vip, /DestinationCidrBlock: "10\.1\.0\.20\/32"/], [eip, /"10\.0\.2\.11"/]] as const
  ) {
    await inDirectory(async (directory) => {
      const program = `#!/bin/sh\nAWS_EC2_METADATA_DISABLED=true exec ${
        BATON.map((word) => `'${word}'`).join(" ")
      } "$@"\n`;
      await Deno.writeTextFile(`${directory}/baton.exe`, program, { mode: 0o755 });
      const aws = `function aws { "$args" | Add-Content calls; '123456789012' }`;
      await Deno.writeTextFile(
        `${directory}/steps.ps1`,
        [`Set-Location ${directory}`, aws, upload, init, deploy].join("\n"),
      );
      await pwsh(`${directory}/steps.ps1`);
      const template = await Deno.readTextFile(`${directory}/stack.yaml`);
      assert.match(template, expected);
      assert.match(template, /Read-S3Object .* -BucketName 'baton-123456789012' -Key 'baton\.exe'/);
      // PowerShell 5.1 writes the ANSI code page.
      assert.doesNotMatch(template, /[^\n -~]/);
      assert.match(await Deno.readTextFile(`${directory}/calls`), /deploy .* Packages=Web-Server$/m);
    });
  }
});
