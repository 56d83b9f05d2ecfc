/** The names that `baton allow-start` accepts, on a mock machine. `tests/lab/systemd` checks its effect on real units. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { inDirectory } from "../../../kit/directory.ts";
import { baton } from "../../cli/accepting_agent.ts";
import { setEnv } from "../variables.ts";

const CONFIG = `cluster: c
servers: { a: 10.0.0.1, b: 10.0.0.2, c: 10.0.0.3 }
groups:
  main: { resources: { app: { type: service, service: app } } }
  other: { resources: { vip: { type: floating-ip, ip: 10.0.0.100 } } }
`;

Deno.test("allow-start: takes a service or its group, and any other name is a usage error", () =>
  inDirectory(async (directory) => {
    const file = join(directory, "cluster.yaml");
    const restore = setEnv({ BATON_SANDBOX: join(directory, "machine") });
    try {
      await Deno.writeTextFile(file, CONFIG);
      for (const [name, expected] of [["app", 0], ["main", 0], ["other", 2], ["ap", 2]]) {
        const { status, out } = await baton(["allow-start", name, "-c", file, "--json"]);
        assert.deepEqual([status, "error" in JSON.parse(out)], [expected, expected !== 0], out);
      }
    } finally {
      restore();
    }
  }));
