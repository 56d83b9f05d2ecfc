import type { PackageParts } from "../../../packaging/packages/contents.ts";
import { packMsi } from "../../../packaging/packages/msi.ts";

/** Writes a package into `out` whose executable is a line of `sh`. Returns its name. */
export async function packed(
  packer: (parts: PackageParts) => Promise<string>,
  out: string,
  version: string,
  line: string,
): Promise<string> {
  const [directory, scratch] = [await Deno.makeTempDir({ dir: out }), await Deno.makeTempDir({ dir: out })];
  await Deno.writeTextFile(`${directory}/baton${packer === packMsi ? ".exe" : ""}`, `#!/bin/sh\n${line}\n`);
  await Deno.writeTextFile(`${directory}/LICENSE`, "a licence");
  if (packer !== packMsi) {
    await Deno.mkdir(`${directory}/man`);
    await Deno.writeTextFile(`${directory}/man/baton.1`, ".TH BATON 1");
  }
  return await packer({ directory, version, target: "linux-x64", scratch, out });
}
