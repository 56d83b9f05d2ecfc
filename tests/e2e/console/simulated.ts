/** Serves the real HTTP endpoint for a simulated cluster, so that every run shows the same state. */
import { findOutageReport } from "../../../core/features/history/find_outage.ts";
import { simulateWhatIf } from "../../../core/features/whatif/hidden_command.ts";
import { buildWhyReport } from "../../../core/features/history/outage/report.ts";
import { FEATURES } from "../../../core/features/registry.ts";
import { serveStatus } from "../../../core/http/serve.ts";
import type { StatusSource } from "../../../core/http/source.ts";
import { type DescribedView, describeView } from "../../../core/messages/view.ts";
import { DEFAULT_TIMES } from "../../../core/features/whatif/model/scenario.ts";
import { statusOf } from "../../unit/cli/healthy_status.ts";
import { BEGIN_MS, RecordedCluster } from "../../unit/history/recorded.ts";
import { agentOf, TOKEN } from "../../unit/http/endpoint.ts";

/**
 * Runs the commands of a scenario, and serves server1's resulting view. `more` adds parts to its status, `changed`
 * transforms the view, and `others` is the console of the other servers.
 */
export async function serveSimulated(
  commands: readonly string[],
  more: Parameters<typeof statusOf>[0] = {},
  changed = (view: DescribedView) => view,
  { others = null as string | null, ...own }: Partial<StatusSource> & { others?: string | null } = {},
) {
  const cluster = new RecordedCluster();
  cluster.play(...commands);
  const world = cluster.world!;
  const view = changed(describeView(world.machine("server1").engine!.view()));
  const servers = view.servers.map(({ name }) => name);
  const reached = {
    name: "bucket1",
    type: "s3",
    latencyMs: 20,
    failure: null,
    ...view.witness,
    message: view.witness?.reached ? "responded" : "no response",
  };
  const status = statusOf({
    ...{ cluster: "shop", view, fence: null, tieBreakers: [], paths: [], witness: view.witness && reached },
    ...{ configDigest: "5d41402abc4b", changes: {}, lasting: undefined },
    file: {
      generation: 1,
      waits: null,
      digest: "5d41402abc4b",
      running: "5d41402abc4b",
      others: servers.slice(1).map((server) => ({
        server,
        generation: 1,
        digest: "5d41402abc4b",
        running: "5d41402abc4b",
      })),
    },
    preflight: {
      own: null,
      readiness: [],
      peers: Object.fromEntries(servers.slice(1).map((name) => [name, { version: "1.2.3", findings: [] }])),
    },
    ...more,
  });
  const read: StatusSource["history"]["read"] = () =>
    Promise.resolve({ server: "server1", nowMs: BEGIN_MS + world.nowMs, records: cluster.records, missing: [] });
  const agent = agentOf({
    view: () => status,
    layout: () => ({
      statusPort: 7711,
      checks: [{ monitor: "dbw", resource: "db" }],
      servers: servers.map((name, at) => ({
        name,
        host: `10.0.${at + 1}.10`,
        zone: `ap-northeast-1${"ac"[at % 2]}`,
        console: others,
      })),
    }),
    whatIf: ({ faults, group }) => {
      const asked = { faults: faults.map((fault) => ({ atMs: 0, fault })), seed: 1, monitorIntervals: new Map() };
      return Promise.resolve(
        simulateWhatIf({ spec: world.spec, times: DEFAULT_TIMES, ...asked }, group),
      );
    },
    history: { read, why: (wanted) => findOutageReport(read, wanted, buildWhyReport) },
    ...own,
  });
  const at = { host: "127.0.0.1", port: 0 };
  const server = await serveStatus({
    features: FEATURES,
    at,
    agent,
    token: TOKEN,
    stateDir: import.meta.dirname!,
    version: "1.2.3",
    names: [],
  });
  return { url: server.url, journal: agent.journal, close: server.close, [Symbol.asyncDispose]: server.close };
}
