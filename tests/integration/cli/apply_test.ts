/** `baton apply` against a fake agent endpoint. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { ApplyOutcome } from "../../../core/features/apply/coordinator.ts";
import { main } from "../../../core/app/main.ts";
import { writeToken } from "../../../core/http/tokens.ts";
import { inDirectory } from "../../kit/directory.ts";
import { wordingOf } from "../../kit/wording.ts";

const wording = wordingOf(import.meta);
const EXAMPLE = await Deno.readTextFile(fileURLToPath(new URL("../../../examples/vip.yaml", import.meta.url)));
const VIP = `state: state\n${EXAMPLE}`;
const OTHER_TIE_BREAKER = VIP.replace("addresses: [10.0.10.100,", "addresses: [10.0.10.101,");
const BOTH_TIE_BREAKERS =
  "quorum: until all servers have the new configuration, some probe the old tie-breakers and some the new ones";

/** Applies a configuration with another tie-breaker. The agent returns this outcome. Resolves with the output. */
async function applied(more: Partial<ApplyOutcome>, oldKeys = "", newKeys = ""): Promise<{ out: string; err: string }> {
  assert.notEqual(OTHER_TIE_BREAKER, VIP);
  return await inDirectory(async (directory) => {
    const outcome: ApplyOutcome = {
      generation: 3,
      digest: "d",
      reach: "agent",
      order: [],
      late: [],
      warnings: [],
      ...more,
    };
    const agent = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, async (request) => {
      await request.text();
      return Response.json(request.method === "POST" ? { outcome } : { file: null, view: { groups: [] } });
    });
    const { log, error } = console;
    const [out, err]: [string[], string[]] = [[], []];
    try {
      const [path, wanted] = [join(directory, "cluster.yaml"), join(directory, "wanted.yaml")];
      await Deno.writeTextFile(path, oldKeys + VIP);
      await Deno.writeTextFile(wanted, newKeys + OTHER_TIE_BREAKER);
      await Deno.writeTextFile(join(directory, "baton.key"), "ab".repeat(32), { mode: 0o600 });
      await Deno.mkdir(join(directory, "state"));
      await writeToken(join(directory, "state"));
      console.log = (text: string) => void out.push(text);
      console.error = (text: string) => void err.push(text);
      const url = `http://127.0.0.1:${agent.addr.port}`;
      const status = await main(["apply", wanted, "-c", path, "--url", url, "--wait", "0"]);
      assert.equal(status, 0, err.join("\n"));
      return { out: out.join("\n"), err: err.join("\n") };
    } finally {
      Object.assign(console, { log, error });
      await agent.shutdown();
    }
  });
}

Deno.test("apply prints a warning about the change once, and also one that only the agent has", async () => {
  const shown =
    `${BOTH_TIE_BREAKERS}; in a network partition during that time, both sides could get a tie-breaker's vote`;
  const { out, err } = await applied({ warnings: [shown, "only the agent knows"] });
  assert.equal(`${out}\n${err}`.split(BOTH_TIE_BREAKERS).length - 1, 1, `${out}\n${err}`);
  assert.match(err, /^warning: only the agent knows$/m);
});

Deno.test("apply prints why a server has not confirmed the configuration, and what happens next", async (t) => {
  const { out } = await applied({
    late: [{ server: "server2", why: "it did not answer within 10 s" }, { server: "server3", why: "its disk is full" }],
  });
  await wording(t, out);
  await wording(t, (await applied({})).out);
});

Deno.test("apply warns of a setting when it is added, and not with each later change", async () => {
  const open = "status: 0.0.0.0:7711\n";
  assert.match((await applied({}, "", open)).err, /^warning: .*\sstatus: /m);
  assert.doesNotMatch((await applied({}, open, open)).err, /\sstatus: /);
});
