import assert from "node:assert/strict";
import { join } from "node:path";
import type { AgentView } from "../../../core/agent/agent.ts";
import { exists } from "../../kit/waiting.ts";
import { askToStop } from "../../../sandbox/demo/ask_to_stop.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { removeDirectory } from "../../../sandbox/demo/remove_directory.ts";
import { eventually } from "./drop_in_agent.ts";
import { batonCommand } from "../../kit/baton.ts";

/** A service as a drop-in: an address and a file. */
const RESOURCE = `export default {
  kind: "resource", description: "Carries.", options: { ip: { type: "address", required: true, description: "which" } },
  async activate({ os, options, signal }) { await os.addAddress("eth0", options.ip, signal); },
  async deactivate({ os, options, signal }) { await os.removeAddress(options.ip, signal); },
  async guard({ os, options }) { return [os.removeAddressCommand("eth0", options.ip)]; },
};
`;
const SPINNER = `export default {
  kind: "monitor", description: "Spins.", options: {}, defaults: { intervalMs: 300, timeoutMs: 300 },
  async check() { for (;;); },
};
`;
const FINE = `export default {
  kind: "monitor", description: "Is fine.", options: {}, defaults: { intervalMs: 300, timeoutMs: 3_000 },
  async check() { return { status: "normal", message: "fine", measurements: { answer: 42 } }; },
};
`;

interface Server {
  directory: string;
  port: number;
  process: Deno.ChildProcess;
}

/** Runs one server whose group is a drop-in, beside one drop-in that spins and one that does not. */
async function withServer(work: (server: Server) => Promise<void>): Promise<void> {
  const directory = await Deno.makeTempDir({ prefix: "baton-test-" });
  const port = freePort();
  const files: Record<string, string> = {
    "plugins/carry.js": RESOURCE,
    "plugins/spinner.js": SPINNER,
    "plugins/fine.ts": FINE,
    "machine/hostname": "server1",
    "machine/nics/eth0/mac": "02:00:00:00:00:01",
    "baton.key": crypto.randomUUID(),
    "cluster.yaml": `cluster: drop-ins
key: baton.key
state: state
status: 127.0.0.1:${port}
timing: fast
servers:
  server1: { interconnect: 127.0.0.1:${freePort()} }
groups:
  failover1: { resources: { carry1: { type: carry, ip: 10.0.0.8 } } }
monitors:
  spinner1: { type: spinner }
  fine1: { type: fine }
`,
  };
  for (const [name, text] of Object.entries(files)) {
    await Deno.mkdir(join(directory, name, ".."), { recursive: true });
    await Deno.writeTextFile(join(directory, name), text, { mode: 0o600 });
  }
  const process = batonCommand(["run", "--server", "server1"], {
    cwd: directory,
    env: { BATON_SANDBOX: join(directory, "machine") },
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  try {
    await work({ directory, port, process });
  } finally {
    try {
      process.kill("SIGKILL");
    } catch {
      // It has already exited.
    }
    await process.status;
    await removeDirectory(directory);
  }
}

const viewOf = async ({ port }: Server): Promise<AgentView | undefined> => {
  try {
    return await (await fetch(`http://127.0.0.1:${port}/api/v1/status`)).json();
  } catch {
    return undefined;
  }
};

/** Waits until the group is online and both monitors have a result. Returns the PIDs of the drop-in hosts. */
async function settled(server: Server): Promise<number[]> {
  let view: AgentView | undefined;
  await eventually("the group is online, and both monitors were asked", async () => {
    view = await viewOf(server);
    return view?.view.groups[0]?.status === "online" && view.checks.fine1?.verdict.status === "normal" &&
      view.checks.spinner1?.verdict.status === "unknown";
  }, 20_000);
  assert.deepEqual(view!.checks.fine1?.verdict.measurements, { answer: 42 });
  assert.match(view!.checks.spinner1!.verdict.message, /no response within 300 ms|was killed/);
  const pids = view!.dropIns!.map(({ pid }) => pid).filter((pid): pid is number => pid !== null);
  assert.ok(pids.length >= 2 && !pids.includes(server.process.pid));
  return pids;
}

const addresses = async ({ directory }: Server) =>
  (await Array.fromAsync(Deno.readDir(join(directory, "machine", "nics", "eth0", "addresses")))).map(({ name }) =>
    name
  );
const gone = (pids: number[]) => !pids.some(exists);

Deno.test("a group that is a drop-in starts and stops gracefully, whatever another drop-in does", async () => {
  await withServer(async (server) => {
    const pids = await settled(server);
    assert.deepEqual(await addresses(server), ["10.0.0.8"]);
    await eventually("the journal tells of the spinner", async () => {
      const view = await viewOf(server);
      return view!.reasons.some(({ code, text }) => code === "plugin" && text.includes("spinner"));
    });
    askToStop(server.process.pid);
    assert.equal((await server.process.status).code, 0);
    assert.deepEqual(await addresses(server), []);
    assert.ok(gone(pids), "a host has outlived its agent");
  });
});

Deno.test("after kill -9 of the agent the dead man's switch removes a drop-in's address, and no host is left", async () => {
  await withServer(async (server) => {
    const pids = await settled(server);
    server.process.kill("SIGKILL");
    await server.process.status;
    await eventually("the address is off", async () => (await addresses(server)).length === 0);
    await eventually("the hosts are gone", () => gone(pids));
  });
});
