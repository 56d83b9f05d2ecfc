import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { ConfigStore } from "../../../../core/features/apply/config_store.ts";
import { installDropIns, setDropInsAside, stageDropIns } from "../../../../core/features/apply/drop_in_files.ts";
import { inDirectory } from "../../../kit/directory.ts";

Deno.test("distributed drop-ins: they are installed only by the commit, and other files stay", () =>
  inDirectory(async (directory) => {
    const path = join(directory, "cluster.yaml");
    await Deno.mkdir(join(directory, "plugins"));
    await Deno.writeTextFile(join(directory, "plugins", "other.ts"), "other");
    await stageDropIns(path, { "well.ts": "well", "lib/part.ts": "part" });
    assert.equal(existsSync(join(directory, "plugins", "well.ts")), false);
    await installDropIns(path);
    const read = (name) => Deno.readTextFileSync(join(directory, "plugins", name));
    assert.deepEqual(["well.ts", "lib/part.ts", "other.ts"].map(read), ["well", "part", "other"]);
    assert.equal(existsSync(join(directory, "plugins.next")), false);
  }));

Deno.test("distributed drop-ins: no path may leave the plugins directory", () =>
  inDirectory(async (directory) => {
    for (const name of ["../baton.key", "/etc/x", "a/../../x", "a\\..\\x", "C:x"]) {
      await assert.rejects(stageDropIns(join(directory, "cluster.yaml"), { [name]: "x" }), /outside .*plugins/);
    }
  }));

Deno.test("distributed drop-ins: a replaced file is set aside byte for byte, whatever its encoding", () =>
  inDirectory(async (directory) => {
    const utf16 = Uint8Array.of(0xff, 0xfe, 0x23, 0x00, 0x42, 0x30);
    await Deno.mkdir(join(directory, "plugins"));
    await Deno.writeFile(join(directory, "plugins", "well.ps1"), utf16);
    await setDropInsAside(join(directory, "cluster.yaml"), { "well.ps1": "exit 0" }, join(directory, "aside"));
    assert.deepEqual(await Deno.readFile(join(directory, "aside", "well.ps1")), utf16);
  }));

Deno.test("discarding a prepared configuration leaves the next one intact", () =>
  inDirectory(async (directory) => {
    const store = new ConfigStore(join(directory, "cluster.yaml"), directory);
    await Deno.writeTextFile(store.path, "old");
    const dropIns = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`p${index}.ts`, "x"]));
    await store.stage(dropIns);
    await Promise.all([store.dropPrepared(), store.prepare({}, { text: "won", dropIns: {} })]);
    assert.equal(await Deno.readTextFile(`${store.path}.next`), "won");
  }));
