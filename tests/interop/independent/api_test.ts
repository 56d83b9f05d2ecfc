/** Checks the OpenAPI document with third-party tools. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { FEATURES } from "../../../core/features/registry.ts";
import { serveStatus } from "../../../core/http/serve.ts";
import { viewOf } from "../../unit/http/agent_view.ts";
import { sampleOutage } from "../../unit/http/sample_outage.ts";
import { agentOf, operationsOf } from "../../unit/http/endpoint.ts";
import { pythonEnv } from "./python_env.ts";
import { inDirectory } from "../../kit/directory.ts";

const DOCUMENT = fileURLToPath(new URL("../../../docs/openapi.json", import.meta.url));
const TOKEN = "f".repeat(64);
/** How long schemathesis generates requests, in seconds. */
const FUZZING = 20;
/** The timeout of a tool. */
const TOOL_MS = 300_000;

async function run(command: string, args: readonly string[], cwd: string): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(command, {
    args: [...args],
    cwd,
    env: { REDOCLY_TELEMETRY: "off" },
    stdin: "null",
    signal: AbortSignal.timeout(TOOL_MS),
  }).output();
  const text = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  assert.ok(success, text.slice(-8_000));
  return text;
}

Deno.test("a linter finds no error or warning in the document", () =>
  inDirectory(async (dir) => {
    const text = await run("npx", ["-y", "@redocly/cli@2.83.0", "lint", "--extends=recommended", DOCUMENT], dir);
    assert.doesNotMatch(text, /You have \d+ warning/, text);
  }));

Deno.test("the endpoint responds as the document specifies to all requests that schemathesis generates", () =>
  inDirectory(async (dir) => {
    const agent = agentOf({
      view: () => viewOf(),
      operations: operationsOf(() => undefined),
      drills: {
        begin: () => Promise.resolve({ carrier: "server1", to: "server2", isolationMs: null, shortened: false }),
        end: () => {},
      },
      engineState: () => ({}),
      history: {
        read: () => Promise.resolve({ server: "server1", nowMs: 0, records: [], missing: [] }),
        why: () => Promise.resolve({ whyReport: sampleOutage(), missing: [] }),
      },
      recoverMirror: () => Promise.resolve("done"),
      apply: () =>
        Promise.resolve({
          generation: 1,
          digest: "d",
          reach: "live",
          order: [],
          late: [],
          warnings: [],
          stops: [],
          raisesVersion: null,
          changed: true,
        }),
      preflight: () => Promise.resolve({ own: null, peers: {}, readiness: [] }),
    });
    const at = { host: "127.0.0.1", port: 0 };
    const server = await serveStatus({
      features: FEATURES,
      at,
      agent,
      token: TOKEN,
      stateDir: dir,
      version: "1",
      names: [],
    });
    try {
      const { directory } = await pythonEnv();
      // The event stream never ends.
      const options = [
        "--exclude-path=/api/v1/events",
        "--phases=coverage,fuzzing",
        `--max-time=${FUZZING}`,
        "--seed=1",
      ];
      const token = ["-H", `Authorization: Bearer ${TOKEN}`];
      await run(join(directory, "bin", "schemathesis"), ["run", DOCUMENT, "-u", server.url, ...token, ...options], dir);
    } finally {
      await server.close();
    }
  }));
