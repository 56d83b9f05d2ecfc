import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { without } from "../../../core/base/defined.ts";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { PluginKind } from "../../../core/plugin/contract.ts";
import { Fault, FAULT_CODES } from "../../../core/base/fault.ts";
import { loadPlugin } from "../../../core/plugin/registry.ts";
import { checkShape } from "../../../core/plugin/shape.ts";
import awsAz from "../../../plugins/aws-az.ts";
import port443 from "../../../examples/plugins/port443.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { createBench, ZONE } from "../../integration/conformance/bench.ts";
import { inDirectory } from "../../kit/directory.ts";

const PLUGINS = fileURLToPath(new URL("../../../plugins/", import.meta.url));
const KINDS: PluginKind[] = ["resource", "monitor", "quorum", "fence"];

Deno.test("every file below plugins that exports a type is in the table, and the reverse", async () => {
  const files = readdirSync(PLUGINS, { recursive: true }).map((file) => String(file).replaceAll("\\", "/"))
    .filter((file) => file.endsWith(".ts") && /^export default /m.test(Deno.readTextFileSync(join(PLUGINS, file))));
  const listed = [...(await Deno.readTextFile(join(PLUGINS, "mod.ts"))).matchAll(/import\("\.\/(.*?)"\)/g)];
  assert.ok(files.length > 30);
  assert.deepEqual(listed.map(([, file]) => file).filter((file) => files.includes(file)).sort(), files.sort());
  assert.equal(KINDS.flatMap((kind) => Object.keys(builtIns[kind])).length, files.length);
});

Deno.test("every built-in passes the checks of a drop-in and describes itself and its options in sentences", async () => {
  for (const kind of KINDS) {
    for (const [type, load] of Object.entries(builtIns[kind])) {
      const plugin = (await load()).default;
      // Only built-in types have these members.
      checkShape(
        type,
        kind,
        without(plugin, [
          "mirrored",
          "stopTraits",
          "stopPlan",
          "obstruction",
          "standbyFault",
          "repair",
          "leadsHere",
          "probeCloud",
          "preactivate",
          "events",
        ]),
        type,
      );
      assert.match(plugin.description, /^[A-Z].*\.$/, type);
      for (const spec of Object.values(plugin.options)) assert.match(spec.description, /^[a-zA-Z].*[^.]$/, type);
    }
  }
});

Deno.test("the example loads as a drop-in without any other file", () =>
  inDirectory(async (directory) => {
    await Deno.copyFile(join(PLUGINS, "../examples/plugins/port443.ts"), join(directory, "port443.ts"));
    const loaded = await loadPlugin("port443", "monitor", { builtIns, dropInDirs: [directory] });
    assert.equal(loaded.description, port443.description);
  }));

Deno.test("the example asks the region's endpoint: normal, error and unknown", async () => {
  await using bench = await createBench();
  const asked: string[] = [];
  const check = (answer: number | Fault, region?: string) => {
    const context = bench.context({ port: 443, connectTimeout: 1_000, ...(region ? { region } : {}) });
    const connect = (host: string, port: number) => {
      asked.push(`${host}:${port}`);
      return answer instanceof Fault ? Promise.reject(answer) : Promise.resolve(answer);
    };
    return port443.check({ ...context, tcp: { connect } });
  };
  assert.equal((await check(12)).status, "normal");
  assert.equal((await check(new Fault(FAULT_CODES.timeout, "silent"), "cn-north-1")).status, "error");
  await assert.rejects(check(new Fault(FAULT_CODES.requestFailed, "no name service", { uncertain: true })));
  assert.deepEqual(asked.slice(0, 2), ["ec2.ap-northeast-1.amazonaws.com:443", "ec2.cn-north-1.amazonaws.com.cn:443"]);
});

for (
  const [state, status, code] of [["information", "warning", 5], ["impaired", "warning", 5], ["new", "unknown", 5]]
) {
  Deno.test(`aws-az: a zone that AWS calls ${state} is ${status}`, async () => {
    await using bench = await createBench();
    bench.ec2.zones.set(ZONE, { name: ZONE, state: String(state), messages: ["planned work"] });
    const verdict = await awsAz.check(bench.context({}));
    assert.deepEqual([verdict.status, verdict.code], [status, code]);
    assert.match(verdict.message, /planned work/);
  });
}
