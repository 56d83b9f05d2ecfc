/**
 * The installer for Windows. `wixl` of msitools packs it. It only copies the files, because the service needs a
 * `cluster.yaml` first.
 *
 * @module
 */
import { join } from "node:path";
import { pack } from "../program.ts";
import type { PackageParts } from "./contents.ts";

/** Windows uses this code to recognize that a later version replaces this one. It must never change. */
const UPGRADE_CODE = "6B0D6C5E-3F0A-4C59-9C1B-7B6A1E52D8A4";
/**
 * The sequence number of DeleteServices in Microsoft's "Suggested InstallExecuteSequence", before the files are
 * removed. With `Before` instead of a number, `wixl` may put an action first of all, where a deferred one fails.
 */
const DELETE_SERVICES = 2_000;

/** Writes the installer. Returns its name. */
export async function packMsi({ directory, version, scratch, out }: PackageParts): Promise<string> {
  const files = [...Deno.readDirSync(directory)].map(({ name }) => ({ name, id: name.replaceAll(/\W/g, "_") }));
  const components = files.map(({ name, id }) =>
    `<Component Id="${id}" Guid="*" Win64="yes"><File Id="${id}" Source="${name}" KeyPath="yes"/></Component>`
  );
  const [source, name] = [join(scratch, "baton.wxs"), `baton-${version}-windows-x64.msi`];
  await Deno.writeTextFile(
    source,
    `<?xml version="1.0" encoding="utf-8"?>
<Wix xmlns="http://schemas.microsoft.com/wix/2006/wi">
  <Product Id="*" UpgradeCode="${UPGRADE_CODE}" Name="Baton" Version="${version}" Manufacturer="Baton" Language="1033">
    <Package InstallerVersion="500" Compressed="yes" InstallScope="perMachine"/>
    <MajorUpgrade DowngradeErrorMessage="A later version of Baton is installed. Remove it first."/>
    <Media Id="1" Cabinet="baton.cab" EmbedCab="yes"/>
    <Directory Id="TARGETDIR" Name="SourceDir">
      <Directory Id="ProgramFiles64Folder">
        <Directory Id="INSTALLDIR" Name="Baton">${components.join("")}</Directory>
      </Directory>
    </Directory>
    <Feature Id="All" Level="1">${files.map(({ id }) => `<ComponentRef Id="${id}"/>`).join("")}</Feature>
    <CustomAction Id="RemoveService" FileKey="baton_exe" ExeCommand="uninstall" Execute="deferred" Impersonate="no"/>
    <InstallExecuteSequence>
      <Custom Action="RemoveService" Sequence="${DELETE_SERVICES}">REMOVE="ALL" AND NOT UPGRADINGPRODUCTCODE</Custom>
    </InstallExecuteSequence>
  </Product>
</Wix>
`,
  );
  await pack(name, ["wixl", "--arch", "x64", "--output", join(out, name), source], directory);
  return name;
}
