/** A cluster whose `cluster.yaml` the tests edit. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { startSandbox, vipTopology } from "../../../sandbox/mod.ts";
import { Cluster } from "../../kit/cluster.ts";
import { loopback } from "../../kit/loopback.ts";
import { until } from "../../kit/wait.ts";
import { fileDigest } from "../../kit/agents.ts";
import { rejectUnknown } from "../../kit/unknown_options.ts";

export const NAMES = ["server1", "server2"];
export const newPorts = () => Object.fromEntries([...NAMES, "server3", "server4"].map((name) => [name, freePort()]));

/** Two servers and a witness. The service is a directory, so that a second start while it runs elsewhere is seen. */
class Site {
  ports = newPorts();

  constructor(readonly kit) {}

  get machines() {
    return this.kit.hosts;
  }

  file({ group = "web", bucket = "votes-one", ports = this.ports, servers = NAMES, more = "", ...unknown } = {}) {
    rejectUnknown(unknown);
    const sh = (line) => JSON.stringify(["sh", "-c", `cd ${this.kit.directory}; ${line}`]);
    return `cluster: edits
state: state
timing: standard
aws: { region: ap-northeast-1 }
servers: { ${servers.map((name) => `${name}: 127.0.0.1:${ports[name]}`).join(", ")} }
quorum: { witness: { type: s3, bucket: ${bucket} } }
groups:
  ${group}:
    servers: [server1, server2]
    resources:
      app:
        type: script
        start: ${sh("mkdir up 2>/dev/null || touch twice; touch up/$BATON_SERVER; echo >>starts")}
        stop: ${sh("if test -e up/$BATON_SERVER; then rm up/$BATON_SERVER; rmdir up; fi; true")}
${more}`;
  }

  write(text, machines = this.machines, name = "cluster.yaml") {
    return Promise.all(machines.map(({ directory }) => Deno.writeTextFile(join(directory, name), text)));
  }

  get active() {
    return this.machines.find(({ name }) => existsSync(join(this.kit.directory, "up", name)));
  }

  get starts() {
    return Deno.readTextFileSync(join(this.kit.directory, "starts")).length;
  }

  async restart(...machines) {
    await Promise.all(machines.map((machine) => machine.stop()));
    for (const machine of machines) machine.start();
  }

  /** Waits until the statuses of all servers meet a condition. */
  all(what, met, machines = this.machines) {
    return until(
      what,
      async () => (await Promise.all(machines.map((one) => one.status()))).every((seen) => seen && met(seen)),
    );
  }

  /** Waits until all servers run this configuration, have stored it, and its group is online. */
  async runs(text) {
    const digest = fileDigest(text);
    await this.all("all run the file", ({ file, view }) =>
      file.running === digest && file.digest === digest &&
      view.groups.some(({ servers }) =>
        servers.some(({ status }) => status === "online") && servers.every(({ ready }) => ready)
      ));
    await until(
      "it is stored",
      () => this.machines.every(({ directory }) => existsSync(join(directory, "state/committed.json"))),
    );
    assert.ok(this.active);
  }
}

export function editTest(name, work) {
  Deno.test(`edit in place: ${name}`, async () => {
    const kit = await Cluster.on(loopback);
    const sandbox = await startSandbox(vipTopology(), { buckets: ["votes-one", "votes-two"] });
    kit.cleanup.defer(() => sandbox.close());
    const site = new Site(kit);
    await kit.run(async () => {
      for (const name of NAMES) (await kit.add(name, site.file(), { env: sandbox.env(name) })).start();
      await site.runs(site.file());
      await work(site, site.active, site.machines.find((one) => one !== site.active), sandbox);
      assert.equal(existsSync(join(kit.directory, "twice")), false, "the service ran on two servers");
    });
  });
}
