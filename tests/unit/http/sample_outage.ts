import type { WhyReport } from "../../../core/features/history/outage/report.ts";

/** When the outage of {@linkcode sampleOutage} began, in milliseconds since 1970. */
export const BEGAN_MS: number = Date.parse("2026-01-01T14:02:03.400Z");

/** Returns a sample outage report: the agent on server1 was killed, and server2 took over web. */
export function sampleOutage(): WhyReport {
  return {
    reference: "server2",
    story: {
      group: "web",
      from: { server: "server1", epoch: 1 },
      to: { server: "server2", epoch: 2 },
      drill: { by: "ann", how: "agent", result: null },
      without: [],
      began: { ms: BEGAN_MS, how: "agent-ended", laterMs: 0, cutOffMs: 0 },
      servedMs: BEGAN_MS + 3_000,
      onlineMs: BEGAN_MS + 3_010,
      outageMs: 3_000,
      phases: [
        { kind: "detection", server: "server2", fromMs: BEGAN_MS, toMs: BEGAN_MS + 2_810 },
        { kind: "start", server: "server2", resource: "app1", fromMs: BEGAN_MS + 2_810, toMs: BEGAN_MS + 3_000 },
      ],
      because: [],
    },
    now: [{ group: "web", server: "server2", epoch: 2, sinceMs: BEGAN_MS + 3_000 }],
    earlier: [],
    clocks: [
      { server: "server1", aheadMs: -3_600_000, measured: true },
      { server: "server3", aheadMs: 0, measured: false },
    ],
  };
}
