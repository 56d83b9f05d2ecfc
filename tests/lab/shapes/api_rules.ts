/**
 * The oracle's further rules for a plan on AWS: what faults of the EC2 API may cost. Such a plan has one group and two
 * servers. In doubt, these rules favor Baton.
 *
 * @module
 */
import { isApiFault, LATE_MS } from "./api_faults.ts";
import { EVICTING, mayCombine, RESTARTING } from "./expectations.ts";
import { OUTAGE_MS, type Plan, type Step, timedSteps, type Verb } from "./plan.ts";
import { type EpisodeRecord, longestWaitMs, type Sample, seconds } from "./record.ts";

/**
 * The longest wait of clients while a server could serve them. The address `leads` there: that allows for the detection
 * time, a start that waits for AWS, and a start here. Or it `reaches` AWS, which Baton relies on about 10 s later.
 */
export const CHANCE_MS = { leads: 20_000, reaches: 30_000 } as const;
/** Clients are served within this time after the API has recovered. */
const RECOVERY_MS = 10_000;
/** Any other step has had its effects after this time, a failover or a reboot included. */
const SETTLED_MS = OUTAGE_MS["long-outage"];
/** The status names AWS within this time. A call without an answer takes half of it. */
const UNNAMED_MS = 10_000;
/** A step may move a group away, and Baton may move it back. */
const STARTS_PER_STEP = 2;
/** The rates at which EC2 refills its token buckets. Calls that keep to them in each window could go on for ever. */
const CALLS_PER_SECOND = { reads: 20, changes: 5 } as const;
const RATE_WINDOW_MS = 10_000;

/** The steps that clients never notice. */
const UNNOTICED: readonly Verb[] = ["agent-restart", "baton-restart", "daemon-reload", "daemon-reexec", "heal"];
/** A restart in place has ended after this time. */
const IN_PLACE_MS = 5_000;
const IN_PLACE: readonly Verb[] = ["crash", "service-restart", "resource-restart"];
/** The problems that show an operator's request not to serve, or not to recover. */
const HOLDS = ["group-stopped", "group-frozen", "monitor-suspended"];

/** The rules by their names. Each returns its violations. */
export const API_RULES = {
  /** API faults alone cost clients nothing, and neither does a planned move that they would make fail. */
  "api-gap": (record) => {
    const { plan, samples, api } = record;
    const active = activeBefore(record);
    const steps = timedSteps(plan);
    const isBlind = ({ verb, server, atMs }: Step & { atMs: number }): boolean =>
      (verb === "move" || verb === "drain") &&
      steps.some((fault) => fault.atMs < atMs && blocksChanges(fault, verb === "move" ? server! : otherThan(server!)));
    const first = steps.find((step) => !isHarmless(plan, step, active) && !isBlind(step));
    // A move that waits goes ahead when the API returns.
    const untilMs = Math.min(first?.atMs ?? Infinity, steps.some(isBlind) ? api!.healedMs : Infinity);
    const waitMs = longestWaitMs(samples.filter(({ atMs }) => atMs < untilMs), plan.shapes[0]!);
    return waitMs > 0 ? [`clients waited ${seconds(waitMs)}, although ${active} could have kept serving`] : [];
  },

  /** Clients don't wait for the API while a server could serve them. */
  "api-wait": ({ plan, samples, api }) =>
    ["n1", "n2"].flatMap((server) =>
      (["leads", "reaches"] as const).flatMap((how) => {
        const waits = (sample: Sample): boolean =>
          !isServed(sample) && sample.atMs < api!.healedMs && chancesOf(plan, sample, server).includes(how);
        const sinceMs = beginOfStreak(samples, waits, CHANCE_MS[how]);
        const why = how === "leads" ? "the address led there" : "it could change the address";
        return sinceMs === undefined ? [] : [`${server} did not serve from ${seconds(sinceMs)}, although ${why}`];
      }).slice(0, 1)
    ),

  "api-recovery": ({ plan, samples, api, healedMs }) => {
    const others = timedSteps(plan).filter(({ verb }) => !isApiFault(verb));
    const fromMs = Math.max(
      api!.healedMs + aftermathMs(plan),
      ...others.map(({ verb, atMs }) => atMs + (OUTAGE_MS[verb as keyof typeof OUTAGE_MS] ?? 0) + SETTLED_MS),
      // Until the servers are healed, none may have quorum, or be allowed to run the group.
      mayCombine(plan, "n1") || mayHaveFailed(plan) || others.some(({ verb }) => verb === "drain") && others.length > 1
        ? healedMs + SETTLED_MS
        : 0,
    );
    const waits = (sample: Sample): boolean => sample.atMs >= fromMs && !isServed(sample) && !isHeld(sample);
    const sinceMs = beginOfStreak(samples, waits, RECOVERY_MS);
    return sinceMs === undefined ? [] : [`the API had recovered, but nobody served from ${seconds(sinceMs)}`];
  },

  /** A restart in place does not even try to change anything in EC2. */
  "api-change": (record) => {
    const { plan, api } = record;
    const active = activeBefore(record);
    const staysInPlace = !mayHaveFailed(plan) && !restartsAgentDuringStart(plan) &&
      plan.steps.every((step) => IN_PLACE.includes(step.verb) || isHarmless(plan, step, active));
    return api!.calls.filter(({ kind }) => staysInPlace && kind === "change").slice(0, 1)
      .map(({ server, action, atMs }) =>
        `${server} called ${action} at ${seconds(atMs)}, although nothing had to move`
      );
  },

  "bounce": ({ plan, runs }) => {
    const causes = causesOfStarts(plan);
    const starts = runs.filter(({ role, actsMs }) => role === "app" && actsMs[0]! > 0);
    // Without any cause, a start violates the rule `restart`.
    if (causes.length === 0 || starts.length <= STARTS_PER_STEP * causes.length) return [];
    return [`the service started on ${starts.map(({ server, actsMs }) => `${server} at ${seconds(actsMs[0]!)}`)}`];
  },

  "api-rate": ({ api }) =>
    Object.entries(CALLS_PER_SECOND).flatMap(([bucket, rate]) => {
      const timesMs = api!.calls.filter(({ kind }) => (kind === "read") === (bucket === "reads"))
        .map(({ atMs }) => atMs);
      const most = rate * RATE_WINDOW_MS / 1_000;
      const fromMs = timesMs.find((ms, at) => (timesMs[at + most] ?? Infinity) < ms + RATE_WINDOW_MS);
      return fromMs === undefined ? [] : [`EC2 got more than ${rate} ${bucket} a second from ${seconds(fromMs)}`];
    }),

  /** While a service runs and only its address is missing, each server with quorum says that AWS is the cause. */
  "api-status": ({ plan, samples, runs, api }) =>
    ["n1", "n2"].flatMap((server) => {
      const hidesCause = ({ atMs, agents, leadsTo }: Sample): boolean =>
        atMs < api!.healedMs && hasQuorum(agents[server]) &&
        !agents[server]!.problems.some(({ what }) => /AWS|EC2/.test(what)) &&
        runs.some(({ role, server, actsMs }) =>
          role === "app" && server !== leadsTo && actsMs[0]! < atMs && actsMs.at(-1)! > atMs &&
          hasQuorum(agents[server]) && isBlocked(plan, server, atMs)
        );
      const sinceMs = beginOfStreak(samples, hidesCause, UNNAMED_MS);
      return sinceMs === undefined
        ? []
        : [`clients waited for AWS from ${seconds(sinceMs)}, and ${server} did not say so`];
    }),
} satisfies Record<string, (record: EpisodeRecord) => string[]>;

/** Returns the ways in which a server could serve while the API faults last. `atMs` counts from the first step. */
export function chancesOf(plan: Plan, sample: Sample, server: string): (keyof typeof CHANCE_MS)[] {
  const isDrained = plan.steps.some((step) => step.verb === "drain" && step.server === server);
  if (!hasQuorum(sample.agents[server]) || isHeld(sample) || isDrained || mayHaveFailed(plan)) return [];
  return [
    ...sample.leadsTo === server ? ["leads" as const] : [],
    ...isBlocked(plan, server, sample.atMs) ? [] : ["reaches" as const],
  ];
}

/** Returns for how long the API faults of a plan still have effects after their end. */
export function aftermathMs({ steps }: Plan): number {
  return steps.some(({ verb }) => verb === "api-late") ? LATE_MS : 0;
}

export function isServed({ served }: Sample): boolean {
  return Object.keys(served).length > 0;
}

function activeBefore({ plan, before }: EpisodeRecord): string {
  return before[plan.shapes[0]!]!;
}

function otherThan(server: string): string {
  return server === "n1" ? "n2" : "n1";
}

function hasQuorum(agent: Sample["agents"][string] | undefined): boolean {
  return agent !== undefined && !agent.problems.some(({ kind }) => kind === "no-majority");
}

function isHeld({ agents }: Sample): boolean {
  return Object.values(agents).some(({ problems }) => problems.some(({ kind }) => HOLDS.includes(kind)));
}

/** Returns whether a step keeps this server from moving the address in time. */
function blocksChanges({ verb, server }: Step, of: string): boolean {
  return isApiFault(verb) && verb !== "api-no-reads" && (server ?? of) === of;
}

function isBlocked(plan: Plan, server: string, atMs: number): boolean {
  return timedSteps(plan).some((step) => step.atMs <= atMs && blocksChanges(step, server));
}

/** Returns whether a step leaves the group serving on its active server. */
function isHarmless(plan: Plan, { verb, server }: Step, active: string): boolean {
  if (isApiFault(verb)) return true;
  if (mayCombine(plan, active)) return false;
  return UNNOTICED.includes(verb) || EVICTING.includes(verb) && server !== active;
}

/** Returns whether an agent may restart while its group is starting, which moves the group (docs/operating.md). */
function restartsAgentDuringStart(plan: Plan): boolean {
  const steps = timedSteps(plan);
  return steps.some(({ verb, atMs }) =>
    verb === "agent-restart" &&
    steps.some((start) => IN_PLACE.includes(start.verb) && start.atMs < atMs && atMs < start.atMs + IN_PLACE_MS)
  );
}

function causesOfStarts({ steps }: Plan): Step[] {
  return steps.filter(({ verb }) => EVICTING.includes(verb) || RESTARTING.includes(verb) || verb in OUTAGE_MS);
}

/** Returns whether Baton may hold a failure of the service against a server: a hang, or a crash soon after a start. */
function mayHaveFailed(plan: Plan): boolean {
  return causesOfStarts(plan).some(({ verb }, at) => verb === "hang" || verb === "crash" && at > 0);
}

/** Returns the time from which a condition held in all samples for more than `limitMs`, if it ever did. */
function beginOfStreak(
  samples: readonly Sample[],
  holds: (sample: Sample) => boolean,
  limitMs: number,
): number | undefined {
  let sinceMs: number | undefined;
  for (const sample of samples) {
    sinceMs = holds(sample) ? sinceMs ?? sample.atMs : undefined;
    if (sinceMs !== undefined && sample.atMs - sinceMs > limitMs) return sinceMs;
  }
  return undefined;
}
