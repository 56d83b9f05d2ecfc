/** Tests the monitor that Baton adds for a `service` or an `exec`, in configurations that predate it. */
import assert from "node:assert/strict";
import { pluginLoader } from "../../../core/config/context.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { yaml } from "../config/fakes.ts";
import { fromText } from "../config/from_text.ts";

function configOf(resource: string, monitors = "{}"): ReturnType<typeof fromText> {
  const text = yaml({
    quorum: "quorum: { nat: { type: ping, addresses: [10.0.0.9] } }",
    groups: `groups: { g: { resources: { db: { ${resource} } } } }\nmonitors: ${monitors}`,
  });
  return fromText(text, pluginLoader({ builtIns, dropInDirs: [] }));
}

async function monitorsOf(more: string, monitors?: string): Promise<string[]> {
  const config = await configOf(`type: service, service: pg${more}`, monitors);
  return config.monitors.map(({ name, type, graceless }) => `${name} ${type}${graceless ? " at once" : ""}`);
}

Deno.test("a service is watched, unless the configuration turns that off or has its own monitor", async () => {
  assert.deepEqual(await monitorsOf(""), ["dbw service at once"]);
  assert.deepEqual(await monitorsOf(", monitor: false"), []);
  assert.deepEqual(await monitorsOf("", "{ own: { type: service, service: pg, recovery: { target: db } } }"), [
    "own service",
  ]);
});

Deno.test("the watch of a service yields its name to a configured monitor", async () => {
  assert.deepEqual(await monitorsOf("", "{ dbw: { type: ip, addresses: [10.0.0.9] } }"), [
    "dbw ip",
    "dbww service at once",
  ]);
});

Deno.test("an exec is watched by its own monitor, unless the configuration sets the interval or monitors it itself", async () => {
  const exec = "type: exec, command: [/opt/db]";
  const watching = async (more: string, monitors?: string) =>
    (await configOf(exec + more, monitors)).monitors.map(({ name, watches }) => watches ? `${name} watches` : name);
  assert.deepEqual(await watching(""), ["dbw watches"]);
  assert.deepEqual(await watching(", monitor: { timeout: 5s }"), ["dbw watches"]);
  assert.deepEqual(await watching(", monitor: { interval: 60s }"), ["dbw"]);
  assert.deepEqual(await watching(", monitor: { retries: 3 }"), ["dbw"]);
  assert.deepEqual(await watching(", monitor: false"), []);
  assert.deepEqual(await watching("", `{ own: { ${exec} } }`), ["own", "dbw"]);
  assert.deepEqual(await watching("", "{ own: { type: exec, command: [/opt/lag] } }"), ["own", "dbw watches"]);
});
