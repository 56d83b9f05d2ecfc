/**
 * Checks Baton's DRBD configuration files and its metadata parser against the tools of DRBD 9, without a kernel module.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { newReplicaId, parseMetadata } from "../../../plugins/mirror-disk/metadata.ts";
import { resourceFile } from "../../../plugins/mirror-disk/resource_file.ts";
import { lacks, succeeds } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";
import { FakeMirrorServer } from "../../unit/plugins/drbd/fake_server.ts";

const name = "drbd 9: its tools take the file of two volumes and Baton's commands, and Baton reads what they write";

Deno.test(
  name,
  { ignore: lacks(name, "drbd-utils", await succeeds("drbdadm", "--version")) },
  () =>
    inDirectory(async (directory) => {
      const disks = ["data", "log"].map((disk) => join(directory, disk));
      const { mirror: home } = new FakeMirrorServer({ dataPartition: disks, mountPoint: ["/data", "/log"] }).context();
      const parts = { hostname: "server1", version: 9, handler: "/bin/true", authenticates: true, nodeId: 1 };
      await Deno.writeTextFile(
        join(directory, "md.res"),
        resourceFile({ name: "md", server: "server1", home, ...parts }),
      );
      const run = async (program: string, ...args: string[]) => {
        const env = { __DRBD_NODE__: "server1", DRBD_DRIVER_VERSION_OVERRIDE: "9.2.4" };
        const { code, stdout, stderr } = await new Deno.Command(program, { args, env, stdin: "null" }).output();
        assert.equal(code, 0, `${args}: ${new TextDecoder().decode(stderr)}`);
        return new TextDecoder().decode(stdout);
      };
      const would = (...args: string[]) => run("drbdadm", "--dry-run", "-c", join(directory, "md.res"), ...args);
      assert.match(
        await would("up", "md"),
        /new-resource md 1 [^]*new-minor md 0 0[^]*new-minor md 1 1[^]*new-peer md 0 /,
      );
      assert.match(
        await would("invalidate-remote", "--reset-bitmap=no", "md"),
        /invalidate-remote md 0 1 --reset-bitmap=no/,
      );

      const id = newReplicaId();
      await Deno.writeFile(disks[1]!, new Uint8Array(8 * 2 ** 20));
      const read = async () => parseMetadata((await Deno.readFile(disks[1]!)).slice(-4_096));
      const meta = (...args: string[]) => run("drbdmeta", "--force", "-", "v09", disks[1]!, "internal", ...args);
      await meta("create-md", "1");
      await meta("write-dev-uuid", id);
      assert.deepEqual(await read(), { version: 9, isUsed: false, replicaId: id });
      const [, ...setting] = (await would("--", "--force", `${id.slice(0, -1)}0:0:0:0:1:1`, "set-gi", "md/1")).trim()
        .split(" ");
      await meta(...setting.slice(setting.indexOf("internal") + 1));
      assert.equal((await read())?.isUsed, true);
      assert.match(await meta("show-gi", "--node-id=0"), /flags:.*|Data consistency/);
      assert.match(await meta("get-gi", "--node-id=0"), /^\w{16}:0+:0+:0+:1:1:/);
      await meta("apply-al");
      assert.equal((await read())?.nodeId, undefined);
    }),
);
