import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { bundle } from "../../../packaging/bundle.ts";
import { packRelease } from "../../../packaging/release.ts";
import { fileName, TARGETS } from "../../../packaging/targets.ts";
import { run } from "../../kit/commands.ts";
import { inDirectory } from "../../kit/directory.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));

Deno.test("a release has an archive and packages for each target, with checksums, and names the packages of the bundle", () =>
  inDirectory(async (out) => {
    const there = (line: string) => run(["sh", "-c", `cd "$0" && ${line}`, out]);
    const { packages } = await bundle(root, `${out}/bundle`, {});
    await Deno.mkdir(`${out}/man`);
    await Deno.writeTextFile(`${out}/man/baton.1`, ".TH BATON 1");
    for (const target of TARGETS) {
      await Deno.writeTextFile(`${out}/${fileName(target)}`, `echo ${target.name}`, { mode: 0o755 });
    }
    await packRelease({ root, out, targets: TARGETS, version: "1.2.3", deno: "2.9.6", packages });
    assert.equal((await there("sha256sum --check SHA256SUMS")).match(/: OK/g)?.length, 3 + 3 + 2);
    assert.match(await there("python3 -m zipfile --list *.zip"), /baton-1.2.3-windows-x64\/baton\.exe/);
    assert.equal(await there("tar -xzf *arm64.tar.gz --strip-components=1 && ./baton"), "linux-arm64\n");
    const names = JSON.parse(await there("cat sbom.cdx.json")).components.map(({ name }: { name: string }) => name);
    const found = ["deno", "hono", "@aws-sdk/client-ec2", "@smithy/core", "fast-check"].map((name) =>
      names.includes(name)
    );
    assert.deepEqual(found, [true, true, true, true, false]);
    assert.match(await there("cat THIRD-PARTY-LICENSES.md"), /## hono \S+ \(MIT\)\n\nMIT License/);
  }));
