/** How an agent removes a mirror that is no longer configured. DRBD and its configuration directory are fakes. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { clearRemoved, type RemovedMirrors } from "../../../core/features/mirror/mirrors.ts";
import type { Reason } from "../../../core/cluster/reasons.ts";
import { createOs } from "../../../core/os/mod.ts";
import type { PluginContext } from "../../../core/plugin/contract.ts";
import { filesOf } from "../../../core/plugin/files.ts";
import type { MirrorDiskOptions } from "../../../plugins/mirror-disk/options.ts";
import { WRITTEN_BY_BATON } from "../../../plugins/mirror-disk/resource_file.ts";
import { REMOVAL, REMOVAL_FILE, RESOURCE_DIRECTORY, writeRemoval } from "../../../plugins/mirror-disk/linux/mod.ts";

/** A server with mirrors in its state directory, which records the commands to its fake DRBD. */
class Server implements AsyncDisposable {
  readonly reported: Reason[] = [];
  readonly #stop = new AbortController();

  private constructor(readonly directory: string) {}

  /** `state` is the state that DRBD reports for each mirror. */
  static async start(state: string): Promise<Server> {
    const server = new Server(await Deno.makeTempDir({ prefix: "baton-removal-" }));
    const { directory } = server;
    await Deno.mkdir(join(directory, "drbd.d"));
    await Deno.writeTextFile(join(directory, "state"), state);
    const program =
      `#!/bin/sh\nif [ "$1" = events2 ]; then cat '${directory}/state'; else echo "$*" >>'${directory}/did'; fi\n`;
    await Deno.writeTextFile(join(directory, "drbdsetup"), program, { mode: 0o700 });
    return server;
  }

  /** Adds a mirror whose DRBD resource file begins with `first` and names the handler in `home`. */
  async mirror(name: string, first = WRITTEN_BY_BATON, home = join(this.directory, "mirrors", name)): Promise<void> {
    const own = join(this.directory, "mirrors", name);
    await Deno.mkdir(own, { recursive: true });
    await Deno.writeTextFile(join(own, "created"), "");
    const script = REMOVAL.replaceAll(RESOURCE_DIRECTORY, `${this.directory}/drbd.d`)
      .replaceAll(/drbd(?:setup|adm) /g, `'${this.directory}/drbdsetup' `);
    await Deno.writeTextFile(join(own, REMOVAL_FILE), script);
    await Deno.writeTextFile(this.file(name), `${first}\nfence-peer "/bin/sh '${home}/handler' fence-peer 10";\n`);
  }

  file(name: string): string {
    return join(this.directory, "drbd.d", `baton-${name}.res`);
  }

  /** Removes all mirrors but `named`. */
  remove(...named: string[]): Promise<void> {
    const parts: RemovedMirrors = {
      directory: join(this.directory, "mirrors"),
      isConfigured: (name) => named.includes(name),
      exec: async (command, signal) => await (await createOs()).exec(command, { signal }),
      record: (reasons) => {
        this.reported.push(...reasons);
        if (reasons.some(({ kind }) => kind === "mirror-not-removed")) this.#stop.abort();
      },
      signal: this.#stop.signal,
    };
    return clearRemoved(parts);
  }

  async did(): Promise<string> {
    return (await Deno.readTextFile(join(this.directory, "did")).catch(() => "")).trim();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.directory, { recursive: true });
  }
}

/** Returns the context of the mirror `name` in a directory, whose replica is on `dataPartition`. */
function contextOf(directory: string, name: string, dataPartition: string): PluginContext<MirrorDiskOptions> {
  const { signal } = new AbortController();
  return {
    files: filesOf(signal),
    exec: async (command: [string, ...string[]]) => await (await createOs()).exec(command, { signal }),
    options: { dataPartition },
    mirror: { folder: join(directory, "mirrors", name) },
  } as unknown as PluginContext<MirrorDiskOptions>;
}

const exists = (path: string) => Deno.stat(path).then(() => true, () => false);
const IDLE = "exists resource name:old role:Secondary suspended:no\n" +
  "exists connection name:old peer-node-id:0 conn-name:peer connection:Connected role:Primary\n";

Deno.test("a mirror that is no longer configured is taken down, and others are not", async () => {
  await using server = await Server.start(IDLE);
  for (const name of ["old", "md"]) await server.mirror(name);
  await server.remove("md");
  assert.equal(await server.did(), `-c ${server.file("old")} disconnect --force old\ndown old`);
  assert.equal(await exists(server.file("old")), false);
  assert.equal(await exists(server.file("md")), true);
  assert.deepEqual(server.reported.map(({ kind }) => kind), ["mirror-removed"]);
  assert.equal(await exists(join(server.directory, "mirrors/old/created")), true, "what is known of its copy is kept");
  await server.remove("md");
  assert.equal(server.reported.length, 1);
});

Deno.test("a mirror whose data is in use stays, and the journal says so", async () => {
  await using server = await Server.start(IDLE.replace("Secondary", "Primary"));
  await server.mirror("old");
  await server.remove();
  assert.equal(await server.did(), "");
  assert.equal(await exists(server.file("old")), true);
  assert.deepEqual(server.reported.map(({ kind }) => kind), ["mirror-not-removed"]);
  assert.match(JSON.stringify(server.reported), /still using/);
});

Deno.test("files of DRBD that this agent has not written are left alone", async () => {
  await using server = await Server.start(IDLE);
  await server.mirror("old", "# Written by hand.");
  await server.mirror("twin", WRITTEN_BY_BATON, "/var/lib/another/mirrors/twin");
  await server.remove();
  assert.equal(await server.did(), "");
  for (const name of ["old", "twin"]) assert.equal(await exists(server.file(name)), true, name);
});

Deno.test("a replica whose disk has failed stays untrusted when its mirror is renamed", async () => {
  await using server = await Server.start("exists -\n");
  const { directory } = server;
  const home = (name: string) => join(directory, "mirrors", name);
  for (const name of ["old", "data", "other"]) await Deno.mkdir(home(name), { recursive: true });
  await writeRemoval(contextOf(directory, "old", "/dev/vdb"));
  await Deno.writeTextFile(join(home("old"), "disk-failed"), "");
  await Deno.remove(join(home("old"), REMOVAL_FILE));
  await writeRemoval(contextOf(directory, "other", "/dev/vdc"));
  assert.equal(await exists(join(home("other"), "disk-failed")), false);
  await writeRemoval(contextOf(directory, "data", "/dev/vdb"));
  assert.equal(await exists(join(home("data"), "disk-failed")), true);
});
