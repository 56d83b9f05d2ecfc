/** The monitor that comes with a `service`, in files that were written before it existed. */
import assert from "node:assert/strict";
import { pluginLoader } from "../../../core/config/context.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { yaml } from "../config/fakes.ts";
import { fromText } from "../config/from_text.ts";

async function monitorsOf(more: string, monitors = "{}"): Promise<string[]> {
  const text = yaml({
    quorum: "quorum: { nat: { type: ping, addresses: [10.0.0.9] } }",
    groups: `groups: { g: { resources: { db: { type: service, service: pg${more} } } } }\nmonitors: ${monitors}`,
  });
  const config = await fromText(text, pluginLoader({ builtIns, dropInDirs: [] }));
  return config.monitors.map(({ name, type, graceless }) => `${name} ${type}${graceless ? " at once" : ""}`);
}

Deno.test("a service is watched, unless the file says no or does it itself", async () => {
  assert.deepEqual(await monitorsOf(""), ["dbw service at once"]);
  assert.deepEqual(await monitorsOf(", monitor: false"), []);
  assert.deepEqual(await monitorsOf("", "{ own: { type: service, service: pg, recovery: { target: db } } }"), [
    "own service",
  ]);
});

Deno.test("the watch of a service leaves its name to a monitor of the file", async () => {
  assert.deepEqual(await monitorsOf("", "{ dbw: { type: ip, addresses: [10.0.0.9] } }"), [
    "dbw ip",
    "dbww service at once",
  ]);
});
