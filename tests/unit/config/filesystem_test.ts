/** The messages of `baton check` about a `filesystem` before anything is mounted. */
import assert from "node:assert/strict";
import { pluginLoader } from "../../../core/config/context.ts";
import { ConfigError } from "../../../core/config/problem.ts";
import { builtIns } from "../../../plugins/mod.ts";
import { unnumbered, yaml } from "./fakes.ts";
import { fromText } from "./from_text.ts";

const load = pluginLoader({ builtIns, dropInDirs: [] });

async function optionsOf(more: string) {
  const groups = `groups:
  g1:
    resources:
      data1: { type: filesystem, device: /dev/sdb1, ${more} }`;
  const quorum = "quorum: { nat: { type: ping, addresses: [10.0.0.9] } }";
  const { groups: [group] } = await fromText(yaml({ quorum, groups }), load);
  return group?.resources[0]?.options.get("server1");
}

async function problemsOf(more: string): Promise<string[]> {
  try {
    await optionsOf(more);
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.problems.map(unnumbered);
    throw error;
  }
}

Deno.test("filesystem: the deactivation timeout must leave time to kill the processes that use it", async () => {
  assert.deepEqual(await problemsOf("path: /srv/data, patience: 54s"), []);
  assert.deepEqual(await problemsOf("path: /srv/data, patience: 2m, deactivation: { timeout: 3m }"), []);
  for (const more of ["patience: 55s", "patience: 10s, deactivation: { timeout: 12s }"]) {
    const [problem, ...others] = await problemsOf(`path: /srv/data, ${more}`);
    assert.match(problem ?? "", /data1\.patience: .* 5 s .*`deactivation\.timeout` \(/);
    assert.deepEqual(others, []);
  }
});

Deno.test("filesystem: a password is refused where every account of the server could read it, and not repeated", async () => {
  for (const option of ["password=hunter2", "pass=hunter2", "secret=hunter2"]) {
    const [problem, ...others] = await problemsOf(`path: /srv/data, mountOptions: [ro, "${option}"]`);
    assert.match(problem ?? "", /mountOptions contains a password/);
    assert.doesNotMatch(problem ?? "", /hunter2/);
    assert.deepEqual(others, []);
  }
  assert.deepEqual(await problemsOf("path: /srv/data, mountOptions: [credentials=/etc/share.key]"), []);
});

Deno.test("filesystem: a trailing slash is removed from the path, as in the kernel's mount table", async () => {
  assert.equal((await optionsOf("path: /srv//data/"))?.path, "/srv/data");
});
