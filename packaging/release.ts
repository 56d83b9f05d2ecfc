/**
 * Packs executables for a release: an archive and packages for each target, with the licences and a bill of materials (CycloneDX
 * 1.5) of what is inside, and one file of checksums.
 *
 * @module
 */
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { BuildError } from "./build_error.ts";
import { packDeb } from "./packages/deb.ts";
import { packMsi } from "./packages/msi.ts";
import { packRpm } from "./packages/rpm.ts";
import { pack } from "./program.ts";
import { sha256Of } from "./registries.ts";
import { fileName, type Target } from "./targets.ts";

/** A finished build. */
export interface Release {
  /** The repository, and the directory with the executables and `man`. */
  root: string;
  out: string;
  targets: readonly Target[];
  version: string;
  /** The version of the runtime. */
  deno: string;
  /** The directories of the npm packages in the bundle. */
  packages: readonly string[];
}

/** A third-party component of the executable. */
interface Component {
  name: string;
  version: string;
  /** An SPDX licence expression. */
  license: string;
  purl: string;
  text: string;
}

/** Writes the archives, the packages and `SHA256SUMS` next to the executables. Returns the text of that file. */
export async function packRelease(release: Release): Promise<string> {
  const { root, out, targets, version } = release;
  const components = [runtimeOf(release), ...await Promise.all(release.packages.map(componentIn))];
  const scratch = await Deno.makeTempDir({ prefix: "baton-release-" });
  let sums = "";
  try {
    for (const target of targets) {
      const name = `baton-${version}-${target.name}`;
      const [directory, executable] = [join(scratch, name), join(out, fileName(target))];
      await cp(executable, join(directory, `baton${target.extension}`));
      for (const file of ["LICENSE", "README.md"]) await cp(join(root, file), join(directory, file));
      await Deno.writeTextFile(join(directory, "THIRD-PARTY-LICENSES.md"), licencesText(components));
      await Deno.writeTextFile(
        join(directory, "sbom.cdx.json"),
        billOf(version, await sha256Of(executable), components),
      );
      const zips = target.extension === ".exe";
      if (!zips) await cp(join(out, "man"), join(directory, "man"), { recursive: true });
      const archive = `${name}.${zips ? "zip" : "tar.gz"}`;
      // The agent refuses files of another account, and `tar` as root would restore that of the builder.
      const how = zips ? ["-m", "zipfile", "--create"] : ["--owner=0", "--group=0", "-czf"];
      await pack(archive, [zips ? "python3" : "tar", ...how, join(out, archive), name], scratch);
      const files = [archive];
      for (const packer of zips ? [packMsi] : [packDeb, packRpm]) {
        files.push(
          await packer({
            directory,
            version,
            target: target.name,
            scratch: await Deno.makeTempDir({ dir: scratch }),
            out,
          }),
        );
      }
      for (const file of files) sums += `${await sha256Of(join(out, file))}  ${file}\n`;
    }
  } finally {
    await Deno.remove(scratch, { recursive: true });
  }
  await Deno.writeTextFile(join(out, "SHA256SUMS"), sums);
  return sums;
}

function runtimeOf({ deno: version }: Release): Component {
  const text = `Copyright the Deno authors. The runtime contains V8 and the crates of its Cargo.lock, each under its own
licence: https://github.com/denoland/deno/tree/v${version}`;
  return { name: "deno", version, license: "MIT", purl: `pkg:github/denoland/deno@v${version}`, text };
}

/** Returns the licences as one document. */
export function licencesText(components: readonly Component[]): string {
  return components.map(({ name, version, license, text }) => `## ${name} ${version} (${license})\n\n${text}\n`)
    .join("\n");
}

/** Reads the npm package in `directory`. */
export async function componentIn(directory: string): Promise<Component> {
  const { name, version, license } = JSON.parse(await Deno.readTextFile(join(directory, "package.json")));
  if (typeof license !== "string") {
    throw new BuildError(`the package ${name} declares no licence, so it can't be released`);
  }
  const files = [...Deno.readDirSync(directory)].filter((file) =>
    file.isFile && /^(?:licen[cs]e|notice)/i.test(file.name)
  );
  const text = files.map((file) => Deno.readTextFileSync(join(directory, file.name)).trim()).join("\n\n") ||
    `The package does not include its licence text; see https://spdx.org/licenses/${license}`;
  return { name, version, license, purl: `pkg:npm/${name.replace("@", "%40")}@${version}`, text };
}

function billOf(version: string, sha256: string, parts: readonly Component[]): string {
  const component = { type: "application", name: "baton", version, hashes: [{ alg: "SHA-256", content: sha256 }] };
  const components = parts.map(({ name, version, purl, license }) => ({
    type: "library",
    name,
    version,
    purl,
    licenses: [{ expression: license }],
  }));
  return JSON.stringify({ bomFormat: "CycloneDX", specVersion: "1.5", metadata: { component }, components }, null, 2);
}
