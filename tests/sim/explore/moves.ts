/**
 * The moves that the explorer can make on a cluster: faults, operator requests and repairs. Each is one line of a
 * history.
 */
import type { OperatorRequest } from "../../../core/cluster/events.ts";
import { type ClusterName, GROUP, hasService, isMirrored, isWeak, smallCluster } from "./clusters.ts";
import type { Server } from "./server.ts";
import { STOP_KINDS } from "./slow_stop.ts";
import type { SmallWorld } from "./small_world.ts";

/** The kinds of moves, by which a search is restricted. None of these may lead to a violation. */
export const THEMES = [
  "partition",
  "one-way",
  "kill",
  "lose-disk",
  "leave",
  "ask",
  "late",
  "hang",
  "freeze",
  "crash",
  "fence",
  "copy",
  "discard",
  "disk",
  "stuck",
  "witness",
  "service",
] as const;

/**
 * A kind of move. `both-sides`: both sides of a partition reach the tie-breaker, for which Baton guarantees nothing.
 */
export type Theme = typeof THEMES[number] | "both-sides";

/** Returns whether a word is the theme of moves in some cluster. */
export function isTheme(word: string): boolean {
  return [...THEMES, "both-sides", "repair"].includes(word);
}

/** True if one of `words` matches the move: its theme, or a prefix of its text. */
export function isAmong(words: readonly string[], { theme, text }: Move): boolean {
  return words.some((word) => word === theme || `${text} `.startsWith(`${word} `));
}

/** Something that can happen. */
export interface Move {
  text: string;
  theme: Theme | "repair";
  /** 0 for a repair. */
  cost: 0 | 1;
  possible(world: SmallWorld): boolean;
  act(world: SmallWorld): void;
}

type Possible = (server: Server, world: SmallWorld) => boolean;
type Act = (server: Server, world: SmallWorld) => void;
/** Creates one move for each server. */
type PerServer = (theme: Move["theme"], text: string, possible: Possible, act: Act) => Move[];

/** The operator. */
const by = "operator";

/** Returns all moves of a cluster, in the order in which they are made within one instant. */
export function movesOf(small: ClusterName): Move[] {
  const { servers } = smallCluster(small);
  const of: PerServer = (theme, text, possible, act) =>
    servers.map((name, index) => ({
      text: `${text} server=${name}`,
      theme,
      cost: theme === "repair" ? 0 : 1,
      possible: (world) => possible(world.servers[index]!, world),
      act: (world) => act(world.servers[index]!, world),
    }));
  const runs = ({ engine, waiting }: Server) => engine !== null && waiting === null;
  const ask = (request: OperatorRequest) => (server: Server, world: SmallWorld) => world.ask(server, request);
  return [
    ...networkMoves(small, servers),
    ...(small.endsWith("witness")
      ? of("witness", "unanswered", ({ name }, { unanswered }) => !unanswered.includes(name), ({ name }, world) => {
        world.unanswered = [...world.unanswered, name].sort();
      })
      : []),
    ...linksBetween(servers).map(([from, to]): Move => ({
      text: `late from=${from} to=${to}`,
      theme: "late",
      cost: 1,
      possible: ({ late }) => late === null,
      act: (world) => void (world.late = { from, to, heartbeat: null }),
    })),
    ...serviceMoves(small, of),
    ...of("kill", "kill", ({ engine }) => engine !== null, (server, world) => world.kill(server)),
    ...of(
      "kill",
      "kill-and-release",
      ({ engine, active, guarded, downAtMs, slow }) =>
        active && guarded && downAtMs === Infinity && (!slow || (slow.isIdle && slow.stopKind === "members")) &&
        !!engine?.switchRelease(GROUP),
      killAndRelease,
    ),
    ...of("lose-disk", "lose-disk", ({ disk }) => disk !== null, (server, world) => {
      world.powerOff(server);
      server.disk = null;
      world.latest = null;
      world.freezes.recordDiskLoss(server);
    }),
    ...of("leave", "leave", runs, ask({ op: "leave", by })),
    ...of("ask", "stop", runs, ask({ op: "stop", group: GROUP, by })),
    ...of("ask", "ask-start", runs, ask({ op: "start", group: GROUP, by })),
    ...servers.flatMap((to) => of("ask", `move to=${to}`, runs, ask({ op: "move", group: GROUP, to, by })).slice(0, 1)),
    // The operator has verified that it is really off.
    ...of("ask", "confirm-stopped", ({ powered }) => !powered, ({ name }, world) => {
      const asked = world.servers.find(runs);
      if (asked) world.ask(asked, { op: "confirm-stopped", server: name, by });
    }),
    ...of("hang", "hang", runs, (server, world) => world.hang(server)),
    ...of(
      "freeze",
      "freeze",
      (server, { freezes }) => runs(server) && server.active && freezes.holder === null,
      ask({ op: "freeze", group: GROUP, note: {}, by }),
    ),
    // Without mirrored data or a freeze, the other servers can't distinguish this from an agent that dies.
    ...of(
      "crash",
      "crash",
      ({ powered, guarded }, { mirror }) => powered && (mirror !== null || !guarded),
      (server, world) => world.powerOff(server),
    ),
    ...(small.endsWith("fence") ? fenceMoves(of) : []),
    ...(isMirrored(small) ? mirrorMoves(servers, of) : []),
    ...of("disk", "disk-hangs", ({ engine, hanging }) => engine !== null && hanging === null, (server) => {
      server.hanging = true;
    }),
    ...of("stuck", "stuck", ({ engine, stuck, downAtMs, slow }) =>
      // The duration of a stop in flight is already fixed.
      engine !== null && !stuck && !slow && downAtMs === Infinity, (server) => {
      server.stuck = true;
    }),
    {
      text: "arrive",
      theme: "repair",
      cost: 0,
      possible: ({ late }) => late !== null && late.heartbeat !== null,
      act: (world) => world.arrive(),
    },
    ...of("repair", "disk-answers", ({ hanging }) => hanging !== null, (server, world) => world.sync(server)),
    ...of("repair", "resume", ({ waiting }) => waiting !== null, (server, world) => world.resume(server, false)),
    ...of(
      "repair",
      "resume events-first",
      ({ waiting }) => waiting !== null,
      (server, world) => world.resume(server, true),
    ),
    ...of("repair", "thaw", (server) => runs(server) && isFrozen(server), ask({ op: "thaw", group: GROUP, by })),
    ...of("repair", "start", ({ engine }) => engine === null, (server, world) => world.start(server)),
  ];
}

/** The agent dies, and its dead man's switch is as fast as it can be: it stops and releases the group at once. */
function killAndRelease(server: Server, world: SmallWorld): void {
  const release = server.engine!.switchRelease(GROUP)!;
  world.kill(server);
  Object.assign(server, { active: false, downAtMs: Infinity });
  server.slow?.end();
  const reached = world.servers.filter(({ name }) => !world.cut.includes(`${server.name}>${name}`));
  for (const to of reached) world.deliver(to, { type: "release", release });
  world.settle();
}

/** Whether an operator has requested a freeze, as far as this server knows. */
function isFrozen({ engine }: Server): boolean {
  return engine?.queries.intent(GROUP)?.frozen !== undefined;
}

/** Any service may be slow to stop. One with a check may also be slow to start, and crash. */
function serviceMoves(small: ClusterName, of: PerServer): Move[] {
  const isQuick = ({ engine, waiting, stuck, slow, downAtMs }: Server) =>
    engine !== null && waiting === null && !stuck && !slow && downAtMs === Infinity;
  const stops = STOP_KINDS.filter((manner) => manner !== "too-long" || hasService(small)).flatMap((manner) =>
    of("service", `slow-stop ${manner}`, isQuick, (server, world) => world.slowDown(server, manner))
  );
  if (!hasService(small)) return stops;
  return [
    ...stops,
    ...of("service", "slow-start", ({ powered, service }) => powered && !service.startsSlowly, (server) => {
      server.service = { ...server.service, startsSlowly: true };
    }),
    ...of(
      "service",
      "service-crashes",
      ({ active, service }) => active && service.answered && service.servesMs !== Infinity,
      (server) => void (server.service = { ...server.service, servesMs: Infinity }),
    ),
  ];
}

function fenceMoves(of: PerServer): Move[] {
  const works = ({ fenceFault, fenced }: Server) => fenceFault === null && fenced === null;
  return [
    ...of("fence", "fence-lost", works, (server) => void (server.fenceFault = "lost")),
    ...of("fence", "fence-late", works, (server) => void (server.fenceFault = "late")),
    ...of("repair", "fence-answers", ({ fenced }) => fenced !== null, (server, world) => world.answer(server)),
  ];
}

function mirrorMoves(servers: readonly string[], of: PerServer): Move[] {
  const link = (text: string, cut: boolean): Move => ({
    text,
    theme: cut ? "copy" : "repair",
    cost: cut ? 1 : 0,
    possible: ({ mirror }) => mirror !== null && mirror.cut !== cut,
    act: ({ mirror }) => void (mirror!.cut = cut),
  });
  const failed = ({ name }: Server, { mirror }: SmallWorld) => mirror!.replicas[name]!.failed;
  const settled = (world: SmallWorld, act: () => void) => {
    act();
    world.settle();
  };
  return [
    link("mirror-link cut", true),
    ...of(
      "copy",
      "copy-fails",
      (server, world) => !failed(server, world),
      ({ name }, world) => settled(world, () => world.mirror!.fail(world, name, true)),
    ),
    ...of(
      "copy",
      "copy-replaced",
      ({ name }, { mirror }) => mirror!.isReplaceable(name),
      ({ name }, world) => settled(world, () => world.mirror!.replace(world, name)),
    ),
    ...of(
      "discard",
      "discard",
      ({ engine, waiting }) => engine !== null && waiting === null,
      (asked, world) =>
        world.ask(asked, { op: "discard", group: GROUP, server: servers.find((name) => name !== asked.name)!, by }),
    ),
    link("mirror-link", false),
    ...of(
      "repair",
      "copy-works",
      failed,
      ({ name }, world) => settled(world, () => world.mirror!.fail(world, name, false)),
    ),
  ];
}

function themeOf(small: ClusterName, cut: readonly string[], reach: readonly string[]): Theme {
  const both = cut.every((link) => cut.includes(link.split(">").reverse().join(">")));
  if (!both) return "one-way";
  return isWeak(small) && cut.length > 0 && reach.length > 1 ? "both-sides" : "partition";
}

/** Whether all servers run, and have received each other's heartbeats since they started. */
function haveAllMet({ servers }: SmallWorld): boolean {
  return servers.every(({ engine }) =>
    engine && [...engine.state().peers.values()].every(({ heartbeat }) => heartbeat)
  );
}

function linksBetween(servers: readonly string[]): [string, string][] {
  return servers.flatMap((from) => servers.filter((to) => to !== from).map((to): [string, string] => [from, to]));
}

/**
 * The network is set as a whole. With a tie-breaker at most one side of a partition reaches it, which is what a weak
 * vote assumes. A link that lets something through in one direction is a partition as well, unless both ends run and
 * have been in contact: then both may reach it.
 */
function networkMoves(small: ClusterName, servers: readonly string[]): Move[] {
  const links = linksBetween(servers);
  const names = (some: [string, string][]) => some.map((link) => link.join(">"));
  const cuts = new Map<string, string[]>();
  const add = (some: [string, string][]) => cuts.set(names(some).join(), names(some));
  add(links);
  for (const link of links) add([link]);
  for (const server of servers) {
    add(links.filter((link) => link.includes(server)));
    add(links.filter(([from]) => from === server));
    add(links.filter(([, to]) => to === server));
    if (servers.length > 2) add(links.filter((link) => !link.includes(server)));
  }
  const arbiter = small.includes("tie-breaker") || small.endsWith("witness");
  const sides = arbiter ? [...servers.map((server) => [server]), []] : [[...servers]];
  const states: { cut: readonly string[]; reach: readonly string[] }[] = [];
  if (arbiter) { for (const reach of sides) states.push({ cut: [], reach }); }
  for (const cut of cuts.values()) {
    for (const reach of sides) states.push({ cut, reach });
    if (arbiter) states.push({ cut, reach: servers });
  }
  const same = (a: readonly string[], b: readonly string[]) =>
    a.length === b.length && a.every((one, i) => one === b[i]);
  const heal: Move = {
    text: "heal",
    theme: "repair",
    cost: 0,
    possible: ({ cut, reach, unanswered }) => cut.length > 0 || reach.length < servers.length || unanswered.length > 0,
    act: (world) => Object.assign(world, { cut: [], reach: servers, unanswered: [] }),
  };
  return [
    heal,
    ...states.map(({ cut, reach }): Move => ({
      text: `network cut=${cut.join() || "none"}${arbiter ? ` reach=${reach.join() || "none"}` : ""}`,
      theme: themeOf(small, cut, reach),
      cost: 1,
      possible: (world) =>
        (!same(world.cut, cut) || !same(world.reach, reach)) &&
        (!isWeak(small) || cut.length !== 1 || reach.length < 2 || haveAllMet(world)),
      act: (world) => Object.assign(world, { cut, reach }),
    })),
  ];
}
