/**
 * The rules that find the setting in `cluster.yaml` that caused a bad outcome of `baton simulate`. A rule reads the
 * outcome and the engines' reasons, and proposes changes. A proposal becomes advice only after `advice.ts` has tested
 * it.
 *
 * @module
 */
import { duration, measured } from "../../../base/durations.ts";
import { findReason } from "../../../cluster/reasons/find_reason.ts";
import { timingFor } from "../../../cluster/timing.ts";
import { SELF_FENCING_SHARE } from "../../../cluster/stopping/self_fencing.ts";
import { list } from "../../../messages/format.ts";
import type { GroupOutcome, Outcome } from "./outcome.ts";
import type { Scenario } from "./scenario.ts";
import * as remedies from "./remedies.ts";
import type { Remedy } from "./remedies.ts";
import { longestStopMs } from "./simulated_cluster.ts";

/** Advice that has not been tried yet. */
export interface Proposal {
  /** The path of the setting in `cluster.yaml`. */
  keyPath: readonly string[];
  /** The path to point to if the setting is absent. */
  near: readonly string[];
  /** The problem, as the end of a sentence. */
  text: string;
  remedies: Remedy[];
  /**
   * True if the proposal holds even if no remedy improves the outcome, because the outcome does not show the problem.
   */
  certain?: boolean;
}

type Rule = (scenario: Scenario, outcome: Outcome, group: GroupOutcome) => Proposal | undefined;

/** Returns the proposals of every rule for every group, without repetitions. */
export function proposals(scenario: Scenario, outcome: Outcome): Proposal[] {
  const found = outcome.groups.flatMap((group) =>
    RULES.map((rule) => rule(scenario, outcome, group)).filter((proposal) => proposal !== undefined)
  );
  const key = ({ keyPath, text }: Proposal) => JSON.stringify([keyPath, text]);
  return [...new Map(found.map((proposal) => [key(proposal), proposal])).values()];
}

const QUORUM = { keyPath: ["quorum"], near: ["servers"] } as const;

/** Both sides of a partition had the tie-breaker's vote. */
const weakVote: Rule = (scenario, _outcome, { two }) => {
  if (two?.why !== "weak vote") return undefined;
  return {
    ...QUORUM,
    text: "a tie-breaker (a ping, TCP or HTTP check) counts as a vote for every server that passes it, so both " +
      "sides of the partition had quorum",
    remedies: [
      remedies.witness(scenario),
      remedies.anotherServer(scenario),
      ...(scenario.spec.fence ? [] : [remedies.fence(scenario, "auto")]),
    ],
  };
};

/** Too few votes are left. */
const noMajority: Rule = (scenario, _outcome, group) => {
  const { spec } = scenario;
  if (!group.down || group.stopped || !(waitsFor(group, "too-few-agree") || waitsFor(group, "sees-minority"))) {
    return undefined;
  }
  if (spec.servers.length % 2 === 1) {
    return {
      keyPath: ["servers"],
      near: [],
      text: "too many servers failed together, so the remaining servers have no quorum",
      remedies: [...remedies.otherZone(scenario), ...(spec.fence ? [] : [remedies.fence(scenario, "auto")])],
    };
  }
  const alone = !spec.tieBreaker && !spec.witness;
  return {
    ...QUORUM,
    text: alone
      ? `only the ${spec.servers.length} servers vote, so quorum is lost when half of them are unreachable`
      : `the ${
        spec.witness ? "witness (a vote stored in S3, DynamoDB or etcd)" : "tie-breaker (a ping, TCP or HTTP check)"
      } was unreachable when its vote was needed for quorum`,
    remedies: [
      ...(spec.witness ? [] : [remedies.witness(scenario)]),
      ...(alone ? [remedies.tieBreaker(scenario)] : []),
      remedies.anotherServer(scenario),
      ...remedies.otherZone(scenario),
      ...(spec.fence ? [] : [{
        ...remedies.fence(scenario, "auto"),
        label: "with fencing, which lets a server take over after it has powered off the other",
      }]),
    ],
  };
};

/** A machine stalled for longer than the timing tolerates. */
const longStall: Rule = (scenario, _outcome, { two }) => {
  if (two?.why !== "standstill") return undefined;
  const { pauseMs } = scenario.spec.timing;
  const longestMs = Math.max(...scenario.faults.map(({ fault }) => "forMs" in fault ? fault.forMs : 0));
  const longer = scenario.faults.some(({ fault }) => fault.kind === "pause") && 10 * longestMs <= 600_000
    ? [remedies.withTiming(
      scenario,
      timingFor(10 * longestMs),
      `with \`timing: { detection: ${10 * longestMs / 1_000}s }\`, which delays takeover enough for this ` +
        `stall of ${duration(longestMs)}`,
    )]
    : [];
  return {
    keyPath: ["fence"],
    near: ["timing"],
    text: `the current timing tolerates a stall of up to ${duration(pauseMs)}. After a longer stall, a machine ` +
      "resumes with its groups still running, even if a standby has taken over. Only fencing protects against " +
      "stalls of any length",
    remedies: [remedies.fence(scenario, "always"), ...longer],
  };
};

/** Most of the outage was the detection time. */
const slowDetection: Rule = (scenario, outcome, group) => {
  const { detectionMs } = scenario.spec.timing;
  if (group.two || group.down) return undefined;
  const outage = group.outages.find(({ untilMs }) => untilMs !== null);
  const won = outage && findTraceLine(outcome, "won", group, outage.fromMs, outage.untilMs);
  if (!outage || !won || won.ms - outage.fromMs < detectionMs / 2 || fenceMs(outcome, group) > 0) return undefined;
  return {
    keyPath: ["timing"],
    near: ["servers"],
    text: "most of the outage was the wait before a standby may take over; a shorter detection time reduces it, " +
      "but leaves less time to stop groups, and shorter server stalls then cause a failover",
    remedies: remedies.fasterTimings(scenario),
  };
};

/** Most of the outage was waiting for the fence. */
const slowFence: Rule = (scenario, outcome, group) => {
  const { spec } = scenario;
  const waitedMs = fenceMs(outcome, group);
  if (!spec.fence || group.down || waitedMs === 0 || waitedMs < group.outageMs / 2) return undefined;
  return {
    ...(spec.fence.wait === "always" ? { keyPath: ["fence", "wait"], near: ["fence"] } : QUORUM),
    text: "most of the outage was the wait for fencing to confirm that the unreachable server was off",
    remedies: strongVoteRemedies(scenario),
  };
};

/** Fencing never confirmed that the server was off. */
const fenceStuck: Rule = (scenario, _outcome, group) => {
  if (!group.down || !waitsFor(group, "fencing")) return undefined;
  return {
    keyPath: ["fence"],
    near: [],
    text: "the failover waits until fencing confirms that the server is off, or until you run " +
      "`baton confirm-stopped`. This wait is needed only if quorum alone can't rule out a split brain, or if you " +
      "set `fence.wait: always`",
    remedies: strongVoteRemedies(scenario),
  };
};

const manualFailover: Rule = (scenario, _outcome, group) => {
  if (!group.down || !waitsFor(group, "manual-failover")) return undefined;
  return {
    ...keyOf(group, "failover"),
    text: "failover is manual, so the group stays down until an operator starts the group on another server",
    remedies: [remedies.group(scenario, group.group, "with `failover: auto`", { failover: "auto" })],
  };
};

const startedByHand: Rule = (scenario, outcome, group) => {
  if (!outcome.startedByHand.has(group.group)) return undefined;
  return {
    ...keyOf(group, "startup"),
    text: "the group does not start with the cluster; the simulation started it manually before the first fault",
    remedies: [remedies.group(scenario, group.group, "with `startup: auto`", { startup: "auto" })],
    certain: true,
  };
};

const serverNotListed: Rule = (scenario, outcome, group) => {
  const spec = scenario.spec.groups.find(({ name }) => name === group.group);
  const left = scenario.spec.servers.filter((server) => !outcome.off.includes(server));
  const others = scenario.spec.servers.filter((server) => !spec?.servers.includes(server));
  const could = left.filter((server) => others.includes(server));
  if (!spec || !group.down || group.stopped || could.length === 0) return undefined;
  return {
    ...keyOf(group, "servers"),
    text: `${list(could)} could take over but ${could.length === 1 ? "is" : "are"} not among the group's servers`,
    remedies: [remedies.group(scenario, group.group, `with ${list(others)} among the group's servers`, {
      servers: [...spec.servers, ...others],
    })],
  };
};

const excluded: Rule = (scenario, _outcome, group) => {
  const rule = waitsFor(group, "excluded")?.rule;
  if (!group.down || rule === undefined) return undefined;
  return {
    keyPath: ["exclusions", rule, "kind"],
    near: ["exclusions", rule],
    text: `the groups in exclusion rule "${rule}" must never share a server (\`kind: absolute\`), and there are ` +
      "too few servers left to keep them apart",
    remedies: [remedies.normalExclusion(scenario, rule)],
  };
};

const unhealthy: Rule = (scenario, _outcome, group) => {
  const monitor = waitsFor(group, "unwell")?.monitor;
  const healthy = scenario.spec.groups.find(({ name }) => name === group.group)?.healthy;
  if (!group.down || monitor === undefined || !healthy) return undefined;
  return {
    ...keyOf(group, "healthy"),
    text: `the group may run only where the monitor "${monitor}" passes, but that monitor is failing on every ` +
      "remaining server",
    remedies: [
      remedies.group(scenario, group.group, "with `otherwise: any`, which starts the group anyway", {
        healthy: { ...healthy, otherwise: "any" },
      }),
    ],
  };
};

const noSurvivor: Rule = (scenario, _outcome, group) => {
  const [first] = scenario.spec.servers;
  if (!group.down || first === undefined || !waitsFor(group, "dual-active")) return undefined;
  return {
    keyPath: ["survivor"],
    near: ["quorum"],
    text: "after a split brain, the group stays down until an operator starts it. The setting `survivor` names a " +
      "server on which the group restarts automatically",
    remedies: [{ label: `with \`survivor: ${first}\``, scenario: remedies.withSpec(scenario, { survivor: first }) }],
  };
};

/** A monitor has switched a server off. */
const switchedOff: Rule = (scenario, { trace }, group) => {
  const monitor = trace.map(({ reason }) => reason.kind === "final-action" ? reason.monitor : undefined)
    .find((name) => name !== undefined);
  if (!group.down || monitor === undefined) return undefined;
  return {
    keyPath: ["monitors", monitor, "recovery", "finalAction"],
    near: ["monitors", monitor],
    text: "the monitor's last recovery step (`finalAction`) took a server down, and no remaining server could run " +
      "the group",
    remedies: [remedies.noFinalAction(scenario, monitor)],
  };
};

/** Stopping took longer than self-fencing allows. */
const slowStop: Rule = (scenario, { trace }, group) => {
  const { spec, times } = scenario;
  const failed = trace.some(({ reason }) => reason.code === "emergency-stop-failed" && reason.group === group.group);
  if (!failed || times.deactivationMs === null) return undefined;
  const needMs = longestStopMs(spec, times.deactivationMs);
  // Four tenths of the detection time are for stopping.
  const detectionMs = Math.ceil(1.1 * needMs / SELF_FENCING_SHARE / 0.39 / 1_000) * 1_000;
  return {
    keyPath: ["timing"],
    near: ["emergencyStop"],
    text:
      `stopping the groups takes ${measured(needMs)}, but a server that has lost its lease has only ${
        measured(spec.timing.stopMs * SELF_FENCING_SHARE)
      } to stop them. After that, the server takes the configured action (\`emergencyStop: ${spec.emergencyStop}\`). ` +
      "A longer detection time leaves more time to stop the groups",
    remedies: [
      remedies.withTiming(scenario, timingFor(detectionMs), `with \`timing: { detection: ${detectionMs / 1_000}s }\``),
    ],
    certain: true,
  };
};

/** A server shut down after failed self-fencing, did not return, and is needed. */
const staysOff: Rule = (scenario, { trace }, group) => {
  const failed = trace.some(({ reason }) => reason.code === "emergency-stop-failed");
  if (!failed || !group.down || scenario.spec.emergencyStop === "reboot") return undefined;
  return {
    keyPath: ["emergencyStop"],
    near: ["timing"],
    text: "a server could not stop its groups in time, so Baton shut down the machine (or only the agent, " +
      "depending on `emergencyStop`). The server stays out of the cluster until an operator starts it again",
    remedies: [{
      label: "with `emergencyStop: reboot`",
      scenario: remedies.withSpec(scenario, { emergencyStop: "reboot" }),
    }],
  };
};

/** There is no other server that could take over. */
const alone: Rule = (scenario, _outcome, group) => {
  if (scenario.spec.servers.length > 1 || group.stopped || group.outages.length === 0) return undefined;
  return {
    keyPath: ["servers"],
    near: [],
    text: "there is no other server that could take over",
    remedies: [remedies.secondServer(scenario)],
  };
};

const RULES: readonly Rule[] = [
  alone,
  weakVote,
  longStall,
  noMajority,
  fenceStuck,
  manualFailover,
  startedByHand,
  serverNotListed,
  excluded,
  unhealthy,
  noSurvivor,
  switchedOff,
  slowStop,
  staysOff,
  slowFence,
  slowDetection,
];

/** Returns the remedies that rule out split brain with strong votes, so that a failover need not wait for fencing. */
function strongVoteRemedies(scenario: Scenario): Remedy[] {
  const { spec } = scenario;
  const auto = (remedy: Remedy): Remedy => ({
    ...remedy,
    scenario: remedies.withSpec(remedy.scenario, { fence: { wait: "auto" } }),
  });
  const hasStrongVotes = spec.witness || spec.servers.length % 2 === 1;
  if (hasStrongVotes) {
    return spec.fence?.wait === "always" ? [auto({ label: "with `fence.wait: auto`", scenario })] : [];
  }
  return [auto(remedies.witness(scenario)), auto(remedies.anotherServer(scenario))];
}

/**
 * Returns the time from the first fence request in the group's first outage to the confirmation that let it end, in
 * milliseconds.
 */
function fenceMs(outcome: Outcome, group: GroupOutcome): number {
  const outage = group.outages.find(({ untilMs }) => untilMs !== null);
  if (!outage) return 0;
  const ordered = findTraceLine(outcome, "fencing", undefined, outage.fromMs, outage.untilMs);
  const won = findTraceLine(outcome, "won", group, outage.fromMs, outage.untilMs);
  const confirmed = won &&
    outcome.trace.findLast(({ ms, reason }) => reason.code === "fence-confirmed" && ms <= won.ms);
  // Fencing that followed the failover did not delay it.
  return ordered && confirmed && ordered.ms < confirmed.ms ? confirmed.ms - ordered.ms : 0;
}

function findTraceLine(
  { trace }: Outcome,
  code: string,
  group: GroupOutcome | undefined,
  fromMs: number,
  untilMs: number | null,
) {
  return trace.find(({ ms, reason }) =>
    ms >= fromMs && ms <= (untilMs ?? Infinity) && reason.code === code &&
    (group === undefined || reason.group === group.group)
  );
}

/** Returns the first reason of this kind why a server does not run the group at the end. */
function waitsFor<Kind extends Parameters<typeof findReason>[1]>({ waits }: GroupOutcome, kind: Kind) {
  return findReason(waits, kind);
}

function keyOf({ group }: GroupOutcome, key: string) {
  return { keyPath: ["groups", group, key], near: ["groups", group] };
}
