/** Real Ansible runs `examples/ansible.yaml` against three agents on loopback. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { until } from "../../kit/wait.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";

const source = (path) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));

Deno.test("the playbook applies a change to all servers once, and a bad file changes nothing", async () => {
  const kit = await Cluster.on(loopback);
  const names = ["a", "b", "c"];
  const file = `cluster: played
state: state
timing: standard
servers: { ${names.map((name) => `${name}: 127.0.0.1:${freePort()}`).join(", ")} }
groups: { web: { resources: { app: { type: script, start: [sh, -c, "echo >>${kit.directory}/starts"], stop: ["true"] } } } }
`;
  const control = join(kit.directory, "control");
  const play = async (text) => {
    await Deno.writeTextFile(join(control, "cluster.yaml"), text);
    // Extra variables win over those of the play. Each server has its own directory, and a `baton` for its own port.
    const extra = { ansible_become: false, folder: "{{ home }}", baton: "{{ home }}/baton" };
    const args = ["-i", "inventory", "-c", "local", "-e", JSON.stringify(extra), "ansible.yaml"];
    const env = { ANSIBLE_HOME: control, ANSIBLE_REMOTE_TMP: join(control, "tmp"), LC_ALL: "C.UTF-8" };
    const { code, stdout, stderr } = await new Deno.Command("ansible-playbook", {
      args,
      env,
      cwd: control,
      stdin: "null",
    }).output();
    const output = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
    return {
      code,
      said: output,
      changed: [...output.matchAll(/ changed=(\d+)/g)].reduce((sum, [, count]) => sum + Number(count), 0),
    };
  };
  const all = (what, met) =>
    until(
      what,
      async () => (await Promise.all(kit.hosts.map((one) => one.status()))).every((seen) => seen && met(seen)),
    );

  await kit.run(async () => {
    await Deno.mkdir(join(control, "plugins"), { recursive: true });
    await Deno.copyFile(source("examples/ansible.yaml"), join(control, "ansible.yaml"));
    await Deno.writeTextFile(join(control, "plugins", "hello.sh"), "echo hello\n");
    for (const name of names) {
      const machine = await kit.add(name, file);
      const command = `${Deno.execPath()} run -A -q ${source("main.ts")} "$@" --url ${machine.statusUrl}`;
      const wrapper =
        `#!/bin/sh\nBATON_SANDBOX=${machine.directory}/machine AWS_EC2_METADATA_DISABLED=true exec ${command}\n`;
      await Deno.writeTextFile(join(machine.directory, "baton"), wrapper, { mode: 0o755 });
      machine.start();
    }
    await Deno.writeTextFile(
      join(control, "inventory"),
      `[baton]\n${kit.hosts.map(({ name, directory }) => `${name} home=${directory}\n`).join("")}`,
    );
    await all(
      "the group is online",
      ({ view }) =>
        view.groups[0].servers.some(({ status }) => status === "online") &&
        view.servers.every(({ status }) => status === "online"),
    );

    const next = `${file}monitors: { greeting: { type: hello, interval: 1s } }\n`;
    const first = await play(next);
    // Two copies for each server, and one reload that changes something.
    assert.deepEqual([first.code, first.changed], [0, 7], first.said);
    await all("the script runs", ({ checks }) => checks.greeting?.verdict.message === "hello");
    const second = await play(next);
    assert.deepEqual([second.code, second.changed], [0, 0], second.said);
    const bad = await play(next.replace("timing: standard", "timing: standart"));
    assert.notEqual(bad.code, 0);
    assert.match(bad.said, /cluster\.yaml:3:/);
    await all("nothing has changed", ({ file }) => file.generation === 1);
    assert.equal(await Deno.readTextFile(join(kit.directory, "starts")), "\n");
  });
});
