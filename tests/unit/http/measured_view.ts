import type { AgentView } from "../../../core/agent/agent.ts";
import type { DropInState } from "../../../core/drop_ins/drop_in.ts";
import { viewOf } from "./agent_view.ts";

/** Returns a status with every field that the metrics read. */
export function measuredView(): AgentView {
  const agent = viewOf();
  const [group] = agent.view.groups;
  return {
    ...agent,
    cluster: 'c"1',
    view: {
      ...agent.view,
      disk: { lastMs: 1_600, waitingMs: 2_500, slow: { kind: "disk-waits", forMs: 2_500, text: "" } },
      servers: [{
        name: "server2",
        silentMs: 250,
        status: "online",
        left: false,
        unclear: null,
        votes: [],
        noPower: false,
      }],
      groups: [{
        ...group!,
        leaseLeftMs: 3_800,
        resources: [{ name: "app1", status: "offline", failure: null, optional: false }],
        servers: [...group!.servers, { name: "server2", status: "offline", ready: true, why: null, errors: 0 }],
      }],
      monitors: [{
        name: "httpw1",
        status: "warning",
        code: 1,
        symptom: null,
        message: "slow",
        failures: 1,
        of: 2,
        group: "failover1",
        scripts: 0,
        reactivations: 1,
        failovers: 0,
        begun: 1,
        recoveries: 4,
        forcedBy: null,
      }],
    },
    lateBy: [{ source: "a packet", worstMs: 90, count: 2, sumMs: 100, within: [{ ms: 25, count: 1 }] }],
    lateness: { count: 100, sumMs: 2_500, within: [{ ms: 5, count: 90 }, { ms: 250, count: 99 }] },
    writes: { count: 8, sumMs: 1_700, within: [{ ms: 5, count: 6 }, { ms: 250, count: 7 }] },
    changes: {
      failover1: {
        latest: {
          from: "server2",
          to: "server1",
          agoMs: 60_000,
          outageMs: 3_020,
          laterMs: 0,
          cutOffMs: 0,
          drill: null,
          how: "agent-ended",
        },
        outages: 2,
        outagesMs: 7_500,
        failovers: 3,
      },
    },
    tieBreakers: [{ name: "nat", type: "ping", reached: null, message: "", failure: null }],
    checks: {
      httpw1: {
        time: "2026-01-01T00:00:00.000Z",
        elapsedMs: 12,
        verdict: { status: "warning", code: 1, message: "slow", measurements: { answerMs: 11.5, 'queue"s': 3 } },
      },
      idlew1: null,
    },
    modules: [{ name: "httpw1", kind: "monitor", type: "http", description: "" }],
    dropIns: [{ type: "port443", memoryMb: 64, failures: 2, outdated: null } as DropInState],
  };
}
