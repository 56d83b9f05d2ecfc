import assert from "node:assert/strict";
import { join } from "node:path";
import { dropInsPath } from "../../../core/cli/config_file.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("drop-ins are searched for next to the configuration, or where only a plugins directory exists", () =>
  inDirectory(async (directory) => {
    const paths = [join(directory, "here", "cluster.yaml"), join(directory, "etc", "cluster.yaml")];
    const [here, etc] = paths as [string, string];
    assert.equal(await dropInsPath("named.yaml", paths), "named.yaml");
    assert.equal(await dropInsPath(undefined, paths), here, "there is nothing anywhere");
    await Deno.mkdir(join(directory, "etc"));
    await Deno.writeTextFile(etc, "");
    assert.equal(await dropInsPath(undefined, paths), etc);
    await Deno.mkdir(join(directory, "here", "plugins"), { recursive: true });
    assert.equal(await dropInsPath(undefined, paths), here);
  }));
