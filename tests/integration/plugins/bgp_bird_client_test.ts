/** The files that the type `bgp` writes for BIRD. `tests/interop/bgp` has the real program read them. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { filesOf as filesHelper } from "../../../core/plugin/files.ts";
import { configure } from "../../../plugins/bgp/bird_client.ts";
import { filesOf } from "../../../plugins/bgp/bird_config.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("bgp: a missing directory is created, and BIRD's user can read it and its files", () =>
  inDirectory(async (parent) => {
    const folder = join(parent, "bird"), { signal } = new AbortController();
    const options = { ip: "10.1.0.20", peers: ["10.0.0.253"], socket: "bird.ctl", folder, asn: 65001, peerAsn: 65000 };
    const stdout = "0001 BIRD 2.0.12 ready.\n baton_peer_10_0_0_253 BGP --- up 09:41:20.305 Established\n0000 \n";
    const exec = () => Promise.resolve({ status: 0, stdout });
    await configure({ name: "bgp1", options, signal, exec, files: filesHelper(signal) });
    const names = [...Deno.readDirSync(folder)].map(({ name }) => name);
    const written = Object.fromEntries(names.map((name) => [name, Deno.readTextFileSync(join(folder, name))]));
    assert.deepEqual(written, filesOf(options));
    assert.equal(Deno.statSync(folder).mode & 0o777, 0o755);
    for (const name of names) assert.equal(Deno.statSync(join(folder, name)).mode & 0o777, 0o644);
  }));
