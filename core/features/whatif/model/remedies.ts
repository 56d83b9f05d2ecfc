/**
 * Configuration changes that could improve the outcome of a simulated fault. Each returns a modified scenario, so that
 * `advice.ts` can simulate it again.
 *
 * @module
 */
import type { ClusterSpec, GroupSpec, MonitorSpec } from "../../../cluster/spec.ts";
import { type Timing, TIMING_PRESETS } from "../../../cluster/timing.ts";
import { withServers } from "../../../simulation/with_servers.ts";
import type { Question } from "./question.ts";

/** A modified scenario, and its label: `with a witness`. */
export interface Remedy {
  label: string;
  question: Question;
}

/** Returns the scenario with a changed configuration. */
export function withSpec(question: Question, change: Partial<ClusterSpec>): Question {
  return { ...question, spec: { ...question.spec, ...change } };
}

/** Adds a witness, in place of any tie-breaker. */
export function witness(question: Question): Remedy {
  return {
    label: "with a witness (a vote stored in S3, DynamoDB or etcd)",
    question: withSpec(question, { tieBreaker: false, witness: true }),
  };
}

/** Adds a tie-breaker. */
export function tieBreaker(question: Question): Remedy {
  return {
    label: "with a tie-breaker (a ping, TCP or HTTP check; unlike a witness, it can allow split brain)",
    question: withSpec(question, { tieBreaker: true }),
  };
}

/** Adds a server, so that their number is odd and no witness or tie-breaker is needed. */
export function anotherServer(question: Question): Remedy {
  const { spec } = question;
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
    question: { ...question, spec: { ...grown, groups, tieBreaker: false, witness: false } },
  };
}

/** Adds a second server that can take over, and a vote that decides between the two. */
export function secondServer(question: Question): Remedy {
  const servers = [...question.spec.servers, `${question.spec.servers[0]}-2`];
  const spec = { ...withServers(question.spec, servers), tieBreaker: false, witness: true };
  return {
    label: "with a second server and a witness (a vote stored in S3, DynamoDB or etcd)",
    question: { ...question, spec },
  };
}

/** Adds a fence. */
export function fence(question: Question, wait: "auto" | "always"): Remedy {
  const label = wait === "auto" ? "with fencing" : "with fencing and `fence.wait: always`";
  return { label, question: withSpec(question, { fence: { wait } }) };
}

/** Returns the presets with a shorter detection time. */
export function fasterTimings(question: Question): Remedy[] {
  return (["standard", "fast"] as const)
    .filter((name) => TIMING_PRESETS[name].detectionMs < question.spec.timing.detectionMs)
    .map((name) => withTiming(question, TIMING_PRESETS[name], `with \`timing: ${name}\``));
}

/** Changes the timing settings. */
export function withTiming(question: Question, timing: Timing, label: string): Remedy {
  return { label, question: withSpec(question, { timing }) };
}

/** Changes one group. */
export function group(question: Question, name: string, label: string, change: Partial<GroupSpec>): Remedy {
  const groups = question.spec.groups.map((each) => each.name === name ? { ...each, ...change } : each);
  return { label, question: withSpec(question, { groups }) };
}

/** Sets the final recovery action of one monitor to `none`. */
export function harmless(question: Question, name: string): Remedy {
  const monitors = question.spec.monitors.map((each): MonitorSpec =>
    each.name === name ? { ...each, recovery: { ...each.recovery, finalAction: "none" } } : each
  );
  return { label: "with `finalAction: none`", question: withSpec(question, { monitors }) };
}

/** Makes an exclusion rule give way if there is no other server. */
export function normalExclusion(question: Question, rule: string): Remedy {
  const exclusions = (question.spec.exclusions ?? []).map((each) =>
    each.name === rule ? { ...each, kind: "normal" as const } : each
  );
  return {
    label: "with `kind: normal`, which lets the groups share a server as a last resort",
    question: withSpec(question, { exclusions }),
  };
}

/** Moves one server of a zone to another zone. Only for zones with more than one server. */
export function elsewhere(question: Question): Remedy[] {
  const server =
    question.faults.flatMap(({ fault }) =>
      fault.kind === "crash" && fault.zone !== undefined && fault.servers.length > 1 ? fault.servers.slice(-1) : []
    )[0];
  if (server === undefined) return [];
  const faults = question.faults.map(({ atMs, fault }) => ({
    atMs,
    fault: fault.kind === "crash" && fault.zone !== undefined
      ? { ...fault, servers: fault.servers.filter((each) => each !== server) }
      : fault,
  }));
  return [{ label: `with ${server} in another zone`, question: { ...question, faults } }];
}
