import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { readOptions } from "../../../core/cli/options.ts";
import { loopbackPortIn, quickStatus } from "../../../core/cli/quick_status.ts";
import { inDirectory } from "../../kit/directory.ts";

Deno.test("quick status: it guesses the port only if the configuration text plainly puts it on loopback", () => {
  assert.equal(loopbackPortIn("cluster: a # status: elsewhere\n"), 7711);
  assert.equal(loopbackPortIn('cluster: a\r\nstatus: "0.0.0.0:81" # for curl\r\n'), 81);
  for (
    const text of ["status: 10.0.0.1:81", "{ status: 127.0.0.1:81 }", '"status": *port', "status:\n  127.0.0.1:81"]
  ) {
    assert.equal(loopbackPortIn(text), undefined, text);
  }
});

Deno.test("quick status: it accepts a response only from an agent that runs exactly this configuration", () =>
  inDirectory(async (dir) => {
    let answer;
    await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => answer);
    const [path, text] = [join(dir, "cluster.yaml"), `status: 127.0.0.1:${server.addr.port}\n`];
    const status = { server: "é", file: { running: createHash("sha256").update(text).digest("hex") } };
    const ask = async (written, code = 200) => {
      await Deno.writeTextFile(path, written);
      answer = Response.json(status, { status: code });
      return await quickStatus(readOptions("status", ["-c", path], { string: ["config", "url"] }));
    };
    // A stall of this machine makes it give up, as it should.
    let seen;
    for (let attempt = 0; attempt < 100 && !seen; attempt++) seen = await ask(text);
    assert.deepEqual(seen, status);
    assert.equal(await ask(`${text}grops: 1\n`), undefined);
    assert.equal(await ask(text, 401), undefined);
  }));
