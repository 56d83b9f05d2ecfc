/** The preflight's prediction of whether a group can be paused. */
import assert from "node:assert/strict";
import { pauseFindings } from "../../../core/features/preflight/pause.ts";
import { exampleLoader } from "../config/examples.ts";
import { yaml } from "../config/fakes.ts";
import { fromText } from "../config/from_text.ts";

async function findings(keys: string, troubles = []) {
  const resources = "db: { type: service, service: db }, first: { type: service, service: prepare }";
  const text = yaml({ groups: `groups: { g: { ${keys} resources: { ${resources} } } }` });
  const config = await fromText(text.replace("targets", "addresses"), exampleLoader);
  return await pauseFindings({
    config,
    server: config.servers[0].name,
    os: { whyUnpausable: (service) => Promise.resolve(service === "prepare" ? "it is a oneshot unit" : undefined) },
    bounded: (_ms, work) => work(new AbortController().signal),
    troubles: () => troubles,
  });
}

Deno.test("pause: a unit that can't be paused gets a warning with the shorter time and the fix", async () => {
  const [found, ...rest] = await findings("");
  assert.deepEqual([found.status, found.subject, found.group, rest], ["warning", "first", "g", []]);
  assert.match(found.message, /\(it is a oneshot unit\).* 1\.\d s without quorum/);
  assert.match(found.remedy, /stopTime: 30s/);
  assert.deepEqual(await findings("stopTime: 30s,"), []);
});

Deno.test("pause: the preflight reports what the agent has learned at run time", async () => {
  const [found] = await findings("", [{ kind: "unpausable", group: "g", name: "db", message: "it left no process" }]);
  assert.match(`${found.subject}: ${found.message}`, /^db: .*it left no process/);
});
