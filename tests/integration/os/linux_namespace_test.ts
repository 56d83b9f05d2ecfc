import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { exec } from "../../../core/os/exec.ts";
import { lacks } from "../../kit/needs.ts";
import { inDirectory } from "../../kit/directory.ts";

/** A network namespace that ends with its only process needs root and util-linux. */
async function canUnshare(): Promise<boolean> {
  try {
    const test = ["unshare", "-n", "ip", "link", "add", "baton0", "type", "bridge"] as const;
    return (await exec(test, { signal: AbortSignal.timeout(5_000) })).status === 0;
  } catch {
    return false;
  }
}

const NAME = "os linux: addresses on a real interface, in a network namespace of its own";

Deno.test({
  name: NAME,
  ignore: Deno.build.os !== "linux" || lacks(NAME, "root, unshare and ip", await canUnshare()),
  fn: async () => {
    const program = fileURLToPath(new URL("./namespace_program.ts", import.meta.url));
    const result = await exec(
      ["unshare", "-n", Deno.execPath(), "run", "-A", program],
      { signal: AbortSignal.timeout(30_000) },
    );
    assert.equal(result.status, 0, result.stderr);
    assert.equal(result.stdout.trim(), "10.99.7.20/32 fd00:99::20/128 gone gone kept gone-by-command");
  },
});

const NETLINK = "os linux: among hundreds of interfaces, only host addresses are dropped, and then restored";

Deno.test({
  name: NETLINK,
  ignore: Deno.build.os !== "linux" || lacks(NETLINK, "root, unshare and ip", await canUnshare()),
  fn: async () => {
    const program = fileURLToPath(new URL("./netlink_program.ts", import.meta.url));
    const result = await exec(
      ["unshare", "-n", Deno.execPath(), "run", "-A", program],
      { signal: AbortSignal.timeout(90_000) },
    );
    assert.equal(result.status, 0, result.stderr);
  },
});

const PROGRAMS = {
  "./second_interface_program.ts": "os linux: the way of replies is found, and a copy of an address is removed",
  "./connections_program.ts": "os linux: clients see the end of their connections when an address leaves",
  "./dns_outage_program.ts": "os linux: the witness, tie-breakers and receivers are reached while DNS is silent",
};

for (const [path, name] of Object.entries(PROGRAMS)) {
  Deno.test({
    name,
    ignore: Deno.build.os !== "linux" || lacks(name, "root, unshare and ip", await canUnshare()),
    fn: () =>
      inDirectory(async (dir) => {
        const program = fileURLToPath(new URL(path, import.meta.url));
        const result = await exec(
          ["unshare", "-nm", Deno.execPath(), "run", "-A", program, dir],
          {
            signal: AbortSignal.timeout(90_000),
            env: { HTTP_PROXY: "", HTTPS_PROXY: "", http_proxy: "", https_proxy: "" },
          },
        );
        assert.equal(result.status, 0, result.stderr);
      }),
  });
}
