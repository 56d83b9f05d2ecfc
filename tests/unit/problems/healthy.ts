/** A healthy cluster as the agent of server1 sees it: the view of a simulated engine, and all that an agent adds. */
import type { ObservedState } from "../../../core/problems/observed_state.ts";
import { describeView } from "../../../core/messages/view.ts";
import type { World } from "../../../core/simulation/world.ts";
import { ScenarioRunner } from "../../sim/scenarios/scenario_runner.ts";

const FILE = { generation: 3, digest: "a", running: "a" };

/** Returns what server1 sees after these commands of `tests/sim/scenarios`. */
export function viewAfter(...commands: string[]): ObservedState["view"] {
  let world: World | undefined;
  const stage = new ScenarioRunner((last) => world = last);
  for (const command of commands) stage.perform(command);
  return describeView(world!.machine("server1").engine!.view());
}

/** Returns two servers with every feature that can have a problem. server1 runs failover1. */
export function healthy(): Required<ObservedState> {
  const view = viewAfter(
    "cluster servers=server1,server2 witness fence=auto",
    "group failover1",
    "monitor tcp1 target=failover1",
    "start all",
    "run 5s",
    "verdict server1 tcp1 normal",
  );
  return {
    view,
    paths: [0, 1].map((path) => ({
      server: "server2",
      path,
      address: `10.0.${path}.2:7710`,
      silentMs: 20,
      down: false,
    })),
    troubles: [],
    tieBreakers: [],
    witness: { name: "votes", reached: true, message: "" },
    fence: { type: "aws-stop", targets: [{ target: "server2", ready: "normal", code: null, message: "it runs" }] },
    preflight: {
      own: {
        version: "1",
        findings: [{ status: "ok", code: null, subject: "server2", message: "its clock is right" }],
      },
      peers: { server2: { version: "1" } },
      readiness: ["server1", "server2"].map((server) => ({
        group: "failover1",
        server,
        ready: true,
        message: "ready",
      })),
    },
    file: { ...FILE, waits: null, others: [{ ...FILE, server: "server2" }] },
    keys: { accepted: 1, waiting: [] },
    dropIns: [{ type: "port443", outdated: null }],
    noPower: null,
    instances: null,
    stateFolder: null,
    history: null,
    lasting: { problems: {} },
  };
}
