import assert from "node:assert/strict";
import { join } from "node:path";
import { findRelativeFile, openConfig } from "../../../core/cli/config_file.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("install: only a relative path ties a configuration to its directory", () =>
  inDirectory(async (dir) => {
    await Deno.mkdir(join(dir, "plugins"));
    const neighbourWith = async (caFile) => {
      const app = {
        type: "script",
        start: ["true"],
        stop: ["true"],
        check: { type: "http", url: "https://127.0.0.1/", caFile },
      };
      const values = { cluster: "c", servers: { a: "10.0.0.1" }, groups: { main: { resources: { app } } } };
      await Deno.writeTextFile(join(dir, "cluster.yaml"), JSON.stringify(values));
      return await findRelativeFile(await openConfig(join(dir, "cluster.yaml")));
    };
    assert.equal(await neighbourWith("ca.pem"), join(dir, "ca.pem"));
    assert.equal(await neighbourWith(join(dir, "ca.pem")), undefined);
  }));
