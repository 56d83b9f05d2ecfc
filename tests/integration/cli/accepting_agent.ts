/** Runs commands in this process, against a fake agent that accepts every request. */
import { join } from "node:path";
import { defined } from "../../../core/base/defined.ts";
import { main } from "../../../core/app/main.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { writeToken } from "../../../core/http/tokens.ts";
import { serveStatus } from "../../../core/http/serve.ts";
import { inDirectory } from "../../kit/directory.ts";
import { sleep } from "../../kit/wait.ts";
import { statusOf } from "../../unit/cli/healthy_status.ts";
import { agentOf, operationsOf } from "../../unit/http/endpoint.ts";
import { sampleOutage } from "../../unit/http/sample_outage.ts";

/** The output of a command, and its exit status. */
export interface Printed {
  status: number;
  out: string;
  err: string;
}

/** Runs the command line in this process. */
export async function baton(args: readonly string[]): Promise<Printed> {
  const [out, err]: [string[], string[]] = [[], []];
  const { log, error } = console;
  console.log = (text: string) => void out.push(text);
  console.error = (text: string) => void err.push(text);
  try {
    return { status: await main([...args]), out: out.join("\n"), err: err.join("\n") };
  } finally {
    Object.assign(console, { log, error });
  }
}

const RECORD = {
  server: "server1",
  incarnation: "life",
  number: 1,
  atMs: 1,
  wallMs: Date.now(),
  event: { type: "reason", reason: { code: "history", level: "info", kind: "history-back" } },
} as const;

/**
 * Runs `work` with a fake agent of server1 that accepts everything, and with its configuration file. Requests that
 * involve other servers take `slowMs`.
 */
export async function withAgent(work: (file: string, dir: string) => Promise<void>, slowMs = 0): Promise<void> {
  const slowly = async <Answer>(answer: Answer) => {
    await sleep(slowMs);
    return answer;
  };
  await inDirectory(async (dir) => {
    const stateDir = join(dir, "state");
    await Deno.mkdir(stateDir);
    const file = join(dir, "cluster.yaml");
    const report = {
      server: "server1",
      version: "1",
      digest: "d",
      run: 1,
      at: new Date().toISOString(),
      elapsedMs: 5,
      findings: [],
    };
    const agent = agentOf({
      view: () => statusOf(),
      operations: operationsOf(() => undefined),
      drills: {
        end: () => {},
        begin: () => Promise.resolve({ carrier: "server1", to: "server2", isolationMs: null, shortened: false }),
      },
      engineState: () => ({ me: "server1" }),
      history: {
        read: () => slowly({ server: "server1", nowMs: Date.now(), records: [RECORD], missing: [] }),
        why: () => slowly({ whyReport: sampleOutage(), missing: [] }),
      },
      apply: () =>
        slowly({
          generation: 3,
          digest: "a",
          reach: "live" as const,
          order: ["server1"],
          late: [],
          warnings: [],
          stops: [],
        }),
      preflight: (all) => slowly({ own: report, peers: defined({ server2: all ? report : undefined }), readiness: [] }),
    });
    const token = await writeToken(stateDir);
    const at = { host: "127.0.0.1", port: 0 };
    const server = await serveStatus({ features: FEATURES, at, agent, token, stateDir, version: "1", names: [] });
    try {
      await Deno.writeTextFile(
        file,
        `cluster: demo
state: state
status: ${new URL(server.url).host}
servers: { server1: { interconnect: 10.0.110.100 }, server2: { interconnect: 10.0.120.100 } }
groups:
  failover1:
    resources:
      vip:
        type: aws-vip
        ip: 10.1.0.20
        vpc: vpc-0123456789abcdef0
        eni: eni-0123456789abcdef0
        individually: { server2: { eni: eni-0123456789abcdef1 } }
monitors: { tcp1: { type: tcp, host: 127.0.0.1, port: 9, recovery: { target: failover1 } } }
`,
      );
      await work(file, dir);
    } finally {
      await server.close();
    }
  });
}
