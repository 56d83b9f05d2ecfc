/** How preflight maps the exit status of an OCF agent's validate-all to findings. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { createOs } from "../../../core/os/mod.ts";
import { loadPlugin } from "../../../core/plugin/registry.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { ocfFamily } from "../../../plugins/ocf/family.ts";
import { createBench } from "../conformance/bench.ts";

const META_DATA = `<?xml version="1.0"?>
<resource-agent name="Door" version="1.0">
<shortdesc lang="en">A door</shortdesc>
<parameters><parameter name="answer" required="1"><content type="string"/></parameter></parameters>
<actions>
<action name="start" timeout="5s"/><action name="stop" timeout="5s"/>
<action name="monitor" timeout="5s" interval="5s"/><action name="validate-all" timeout="5s"/>
</actions>
</resource-agent>`;

const AGENT = `#!/bin/sh
case "$1" in
  meta-data) cat "$OCF_ROOT/door.xml" ;;
  validate-all) exit "$OCF_RESKEY_answer" ;;
  *) exit 3 ;;
esac
`;

Deno.test("preflight of an OCF agent: not running is fine, a rejection is not, and a failure to validate is inconclusive", async () => {
  await using bench = await createBench();
  const root = join(bench.folder, "ocf");
  await Deno.mkdir(join(root, "resource.d", "own"), { recursive: true });
  await Deno.writeTextFile(join(root, "door.xml"), META_DATA);
  await Deno.writeTextFile(join(root, "resource.d", "own", "Door"), AGENT, { mode: 0o755 });
  const families = { ocf: ocfFamily(await createOs(), root) };
  const plugin = await loadPlugin("ocf:own:Door", "resource", { builtIns, dropInDirs: [], families });
  const findingFor = async (answer: number) => {
    const [program, validated] = await plugin.preflight!(bench.context({ answer: String(answer) }) as never);
    assert.equal(program!.status, "ok");
    return `${validated!.status}: ${validated!.message}`;
  };
  for (const well of [0, 7]) assert.match(await findingFor(well), /^ok: the OCF agent \S*Door accepts its parameters$/);
  // 137 means that the OOM killer has killed it.
  for (const exitStatus of [3, 127, 137]) {
    assert.match(
      await findingFor(exitStatus),
      /^(?:warning|unknown): .*not checked.*Door .*validate/,
      `${exitStatus}`,
    );
  }
  for (const refused of [2, 5, 6]) assert.match(await findingFor(refused), /^error: /);
});
