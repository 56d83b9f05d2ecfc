/**
 * Configuration changes that could improve the outcome of a simulated fault. Each returns a modified scenario, so that
 * `advice.ts` can simulate it again.
 *
 * @module
 */
import type { ClusterSpec, GroupSpec, MonitorSpec } from "../../../cluster/spec.ts";
import { type Timing, TIMING_PRESETS } from "../../../cluster/timing.ts";
import { withServers } from "../../../simulation/with_servers.ts";
import type { Scenario } from "./scenario.ts";

/** A modified scenario, and its label: `with a witness`. */
export interface Remedy {
  label: string;
  scenario: Scenario;
}

/** Returns the scenario with a changed configuration. */
export function withSpec(scenario: Scenario, change: Partial<ClusterSpec>): Scenario {
  return { ...scenario, spec: { ...scenario.spec, ...change } };
}

/** Adds a witness, in place of any tie-breaker. */
export function witness(scenario: Scenario): Remedy {
  return {
    label: "with a witness (a vote stored in S3, DynamoDB or etcd)",
    scenario: withSpec(scenario, { tieBreaker: false, witness: true }),
  };
}

/** Adds a tie-breaker. */
export function tieBreaker(scenario: Scenario): Remedy {
  return {
    label: "with a tie-breaker (a ping, TCP or HTTP check; unlike a witness, it can allow split brain)",
    scenario: withSpec(scenario, { tieBreaker: true }),
  };
}

/** Adds a server, so that their number is odd and no witness or tie-breaker is needed. */
export function anotherServer(scenario: Scenario): Remedy {
  const { spec } = scenario;
  let number = spec.servers.length + 1;
  while (spec.servers.includes(`server${number}`)) number += 1;
  const grown = withServers(spec, [...spec.servers, `server${number}`]);
  // A mirror disk has two replicas, so the new server only votes for a mirrored group.
  const groups = spec.groups.map((group, index) => group.mirrored ? group : grown.groups[index]!);
  const more = spec.servers.length === 2 ? "with a third server" : "with one more server";
  return {
    label: spec.tieBreaker || spec.witness
      ? `${more} instead of the quorum ${spec.witness ? "witness" : "tie-breaker"}`
      : more,
    scenario: { ...scenario, spec: { ...grown, groups, tieBreaker: false, witness: false } },
  };
}

/** Adds a second server that can take over, and a vote that decides between the two. */
export function secondServer(scenario: Scenario): Remedy {
  const servers = [...scenario.spec.servers, `${scenario.spec.servers[0]}-2`];
  const spec = { ...withServers(scenario.spec, servers), tieBreaker: false, witness: true };
  return {
    label: "with a second server and a witness (a vote stored in S3, DynamoDB or etcd)",
    scenario: { ...scenario, spec },
  };
}

/** Adds a fence. */
export function fence(scenario: Scenario, wait: "auto" | "always"): Remedy {
  const label = wait === "auto" ? "with fencing" : "with fencing and `fence.wait: always`";
  return { label, scenario: withSpec(scenario, { fence: { wait } }) };
}

/** Returns the presets with a shorter detection time. */
export function fasterTimings(scenario: Scenario): Remedy[] {
  return (["standard", "fast"] as const)
    .filter((name) => TIMING_PRESETS[name].detectionMs < scenario.spec.timing.detectionMs)
    .map((name) => withTiming(scenario, TIMING_PRESETS[name], `with \`timing: ${name}\``));
}

/** Changes the timing settings. */
export function withTiming(scenario: Scenario, timing: Timing, label: string): Remedy {
  return { label, scenario: withSpec(scenario, { timing }) };
}

/** Changes one group. */
export function group(scenario: Scenario, name: string, label: string, change: Partial<GroupSpec>): Remedy {
  const groups = scenario.spec.groups.map((each) => each.name === name ? { ...each, ...change } : each);
  return { label, scenario: withSpec(scenario, { groups }) };
}

/** Sets the final recovery action of one monitor to `none`. */
export function noFinalAction(scenario: Scenario, name: string): Remedy {
  const monitors = scenario.spec.monitors.map((each): MonitorSpec =>
    each.name === name ? { ...each, recovery: { ...each.recovery, finalAction: "none" } } : each
  );
  return { label: "with `finalAction: none`", scenario: withSpec(scenario, { monitors }) };
}

/** Makes an exclusion rule give way if there is no other server. */
export function normalExclusion(scenario: Scenario, rule: string): Remedy {
  const exclusions = (scenario.spec.exclusions ?? []).map((each) =>
    each.name === rule ? { ...each, kind: "normal" as const } : each
  );
  return {
    label: "with `kind: normal`, which lets the groups share a server as a last resort",
    scenario: withSpec(scenario, { exclusions }),
  };
}

/** Moves one server of a zone to another zone. Only for zones with more than one server. */
export function otherZone(scenario: Scenario): Remedy[] {
  const server =
    scenario.faults.flatMap(({ fault }) =>
      fault.kind === "crash" && fault.zone !== undefined && fault.servers.length > 1 ? fault.servers.slice(-1) : []
    )[0];
  if (server === undefined) return [];
  const faults = scenario.faults.map(({ atMs, fault }) => ({
    atMs,
    fault: fault.kind === "crash" && fault.zone !== undefined
      ? { ...fault, servers: fault.servers.filter((each) => each !== server) }
      : fault,
  }));
  return [{ label: `with ${server} in another zone`, scenario: { ...scenario, faults } }];
}
