/**
 * Detects problems of groups, such as an outage, split brain, a failed stop, or no eligible standby. `problem.ts`
 * describes each kind. Some public names differ from the usual terms: `carrier` is the active server, `dual-active` is
 * split brain, and `no-reserve` means no eligible standby. In the facts of a problem, `is` is a server's condition, and
 * `away` describes a server that is not online.
 */
import { reportsBlock } from "../cluster/stopping/failed_stops.ts";
import { type GroupView, witnessedActiveServer } from "../cluster/view.ts";
import { offlineServer } from "./offline.ts";
import { outageOf } from "./outage.ts";
import { authorOf } from "./location.ts";
import { type Problem, problem, type Subject } from "./problem.ts";
import { eligibleStandbysOf, unreadyServers } from "./standbys.ts";
import type { ObservedState } from "./observed_state.ts";
import { missingVotes } from "./votes.ts";

/** Returns the problems of all groups. */
export function groupProblems(observed: ObservedState): Problem[] {
  return observed.view.groups.flatMap((group) => {
    const subject: Subject = { kind: "group", name: group.name };
    const online = group.servers.filter(({ status }) => status === "online").map(({ name }) => name);
    const [activeServer] = online;
    if (group.restarting) return [problem("agent-restarting", subject, group.restarting)];
    const blockedOn = group.blocked?.server ?? group.servers.find(({ why }) => reportsBlock(why))?.name;
    if (blockedOn !== undefined && activeServer === undefined) {
      return [blockedProblem(observed, group, subject, blockedOn)];
    }
    return [
      ...(online.length > 1 ? [problem("dual-active", subject, { servers: online })] : []),
      ...group.servers.filter(({ status }) => status === "offline-failure").map(({ name }) =>
        problem("group-stuck", subject, { server: name }, { forMs: name === observed.view.me ? group.forMs : null })
      ),
      ...frozenProblems(observed, group),
      ...(group.failback ? [problem("failback-waits", subject, group.failback)] : []),
      ...(group.preexisting ? [problem("service-unmanaged", subject, { servers: group.preexisting })] : []),
      ...(activeServer === undefined
        ? mayRunOnOfflineServer(observed, group) ? [] : [downProblem(observed, group, subject)]
        : [
          ...standbyProblems(observed, group, subject, activeServer),
          ...resourceProblems(observed, group),
          ...exclusionProblems(observed, group, subject, activeServer),
        ]),
    ];
  });
}

function blockedProblem(observed: ObservedState, { servers }: GroupView, subject: Subject, server: string): Problem {
  const is = servers.find(({ name }) => name === server)?.why;
  return problem("group-blocked", subject, {
    server,
    why: is?.kind === "stuck" ? is.why : null,
    away: offlineServer(observed, server),
  });
}

function downProblem(observed: ObservedState, group: GroupView, subject: Subject): Problem {
  const { intent: { run, version }, carrier: activeServer, known, lastKnown, voteRecord } = group;
  const by = authorOf(group);
  if (!run && typeof by === "string") return problem("group-stopped", subject, { by: version === 0 ? null : by });
  if (activeServer === null && !known && run) {
    const { holder, won, released } = voteRecord;
    return problem("group-unknown", subject, {
      lastKnown: lastKnown?.server ?? (won && !released ? holder : null),
      agoMs: lastKnown?.agoMs ?? null,
      votes: missingVotes(observed),
      witnessed: witnessedActiveServer(group.waiting),
    });
  }
  return problem("group-down", subject, { cause: outageOf(observed, group) });
}

/**
 * Warns if the group has no eligible standby. If it has one, warns about each other server that could not take over.
 */
function standbyProblems(observed: ObservedState, group: GroupView, subject: Subject, activeServer: string): Problem[] {
  const standbys = eligibleStandbysOf(observed, group, activeServer);
  const others = group.servers.filter(({ name }) => name !== activeServer && !standbys.includes(name));
  // A server that an exclusion rule keeps the group off is configured that way, and is no problem.
  const unready = unreadyServers(observed, group, others.map(({ name }) => name)).filter(({ is }) =>
    is?.kind !== "excluded"
  );
  if (unready.length === 0) return [];
  if (standbys.length === 0) return [problem("no-reserve", subject, { carrier: activeServer, servers: unready })];
  // An offline or drained server is reported once, not for each group.
  return unready.filter(({ is, away }) => away === null && is?.kind !== "drained").map((one) =>
    problem("server-not-ready", { kind: "server", name: one.server, group: group.name }, { unready: one })
  );
}

/**
 * Warns while groups of an exclusion rule share a server. The problem is reported for the last of them in the
 * configuration.
 */
function exclusionProblems(observed: ObservedState, group: GroupView, subject: Subject, server: string): Problem[] {
  const { groups } = observed.view;
  for (const { rule, groups: names } of group.apartFrom ?? []) {
    const apart = groups.filter(({ name }) => names.includes(name));
    const here = apart.filter(({ servers }) =>
      servers.some(({ name, status }) => name === server && status === "online")
    );
    if (here.length === 0 || groups.indexOf(here.at(-1)!) > groups.indexOf(group)) continue;
    const free = eligibleStandbysOf({ ...observed, isSwitchover: true }, group, server).find((name) =>
      apart.every(({ carrier: activeServer }) =>
        activeServer !== name
      )
    ) ?? null;
    return [problem("groups-together", subject, { server, rule, others: here.map(({ name }) => name), free })];
  }
  return [];
}

/** Reports the resources that are down although their group is online on this server. */
function resourceProblems({ view: { me } }: ObservedState, { name, status, resources }: GroupView): Problem[] {
  if (status !== "online") return [];
  return resources.filter((resource) => resource.status !== "online").map((resource) =>
    problem(
      "resource-down",
      { kind: "resource", name: resource.name, group: name },
      { server: me, failure: resource.failure, optional: resource.optional },
      resource.optional ? { severity: "warning" } : {},
    )
  );
}

// Problems of frozen groups.

/**
 * Reports a group in maintenance mode (frozen by `baton freeze`). This is only a notice if the freeze is confirmed and
 * not ending, the group's agent is online, and the planned duration has not passed.
 */
function frozenProblems(observed: ObservedState, group: GroupView): Problem[] {
  const { name, frozen, intent } = group;
  if (frozen === undefined) return [];
  const { server, confirmed, ending, missing, leftMs } = frozen;
  const away = server === null ? null : offlineServer(observed, server);
  const facts = { ...frozen, by: authorOf(group), reason: intent.frozen?.reason ?? null, away };
  const isNotice = confirmed && !ending && missing.length === 0 && away === null && (leftMs ?? 1) > 0;
  return [problem("group-frozen", { kind: "group", name }, facts, isNotice ? { severity: "notice" } : {})];
}

/** Returns whether the group may still be running, because it is frozen on a server that is now offline. */
function mayRunOnOfflineServer(observed: ObservedState, { frozen }: GroupView): boolean {
  const server = frozen?.server ?? null;
  return server !== null && offlineServer(observed, server) !== null;
}
