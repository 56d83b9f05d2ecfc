/** Adds random configuration changes and instance replacements to a history, on top of its faults. */
import type { ClusterSpec } from "../../core/cluster/spec.ts";
import { Random } from "../../core/simulation/random.ts";
import type { ActionParams, Draft } from "./draft.ts";

const OF_GROUPS = ["move-resource", "move-resource", "swap", "drop", "restore", "split", "join", "rename", "rename"];
/**
 * Detection times, in milliseconds. None tolerates a shorter stall than the first, for which the faults are generated.
 */
const DETECTIONS = [3_000, 3_000, 6_000, 9_000];
/** The first edit comes when the groups run, in milliseconds. */
const FIRST_MS = 3_500;

/**
 * Adds changes to a plan. A `steady` history restarts no agent. Faults around a tie-breaker are generated for fixed
 * servers, and `mirrored` data stays on its servers.
 */
export function drawChanges(seed: number, spec: ClusterSpec, steady: boolean, draft: Draft, mirrored = false): void {
  const random = new Random(seed ^ 0x510e527f);
  const servers = [...spec.servers];
  const edits = [...OF_GROUPS, "timing", "timing", "stop-time", "stop-time", "nothing"];
  if (spec.witness) edits.push("witness");
  // A server without stored state has to hear all others, and one of them may be gone for good.
  const grows = !mirrored && !spec.tieBreaker && !draft.has("lose-disk") && random.chance(0.6);
  if (grows) edits.push("add-server", "add-server", "remove-server", "remove-server", "remove-server");
  draft.wait(FIRST_MS);
  const times = Array.from({ length: 3 + Math.floor(random.next() * 8) }, () => random.between(FIRST_MS, draft.nowMs));
  for (const atMs of times.sort((a, b) => a - b)) {
    const inMs = Math.round(atMs - draft.nowMs);
    const edit = random.pick(edits);
    const away = random.pick(servers);
    const words: ActionParams = {
      edit,
      pick: Math.floor(random.next() * 1_000),
      name: edit === "add-server" ? `server${servers.length + 1}` : edit === "remove-server" ? away : undefined,
      detection: edit === "timing" ? random.pick(DETECTIONS) : undefined,
      for: edit === "stop-time" ? random.pick([0, 2_000, 6_000]) : undefined,
      without: true,
      gone: random.chance(spec.witness ? 0.1 : 0.7) || undefined,
      lost: random.pick([undefined, undefined, 0.5, 1]),
    };
    const server = random.pick(servers.filter((one) => one !== away));
    if (!spec.tieBreaker && random.chance(0.5)) leaveOut(away, inMs, random, draft);
    draft.act("apply", { server, ...words }, inMs);
    // The other side of a partition applies a different change.
    if (random.chance(0.15)) {
      draft.act("apply", { ...words, server: away, edit: random.pick(OF_GROUPS) }, inMs + random.pick([0, 50, 2_000]));
    }
    if (!steady && random.chance(0.2)) {
      const victim = random.pick([server, away]), afterMs = inMs + Math.round(random.between(0, 600));
      draft.act(random.pick(["kill", "crash"]), { server: victim }, afterMs);
      draft.act("start", { server: victim }, afterMs + Math.round(random.between(50, 5_000)));
    }
    if (edit === "add-server") servers.push(String(words.name));
  }
  if (grows || mirrored || spec.tieBreaker || spec.fence || draft.has("lose-disk") || !random.chance(0.5)) return;
  const inMs = -Math.round(random.between(0, draft.nowMs - FIRST_MS));
  const old = random.pick(servers);
  leaveOut(old, inMs, random, draft);
  draft.act("launch", { server: old }, inMs);
  draft.act("terminate", {}, inMs + Math.round(random.between(0, 12_000)));
}

/**
 * Adds manual edits: the configuration is copied to most servers, and their agents or machines restart in any order.
 */
export function drawHandEdits(seed: number, spec: ClusterSpec, draft: Draft, mirrored: boolean): void {
  const random = new Random(seed ^ 0x9b05688c);
  const hasFixedServers = mirrored || spec.tieBreaker || draft.has("lose-disk") || draft.has("wipe") ||
    draft.has("launch");
  const edits = [...OF_GROUPS, "timing", "witness", ...hasFixedServers ? [] : ["add-server", "add-server"]];
  for (let count = random.pick([1, 1, 2]); count > 0; count--) {
    const inMs = -Math.round(random.between(0, draft.nowMs - FIRST_MS));
    const edit = random.pick(edits);
    draft.act("edit", {
      server: "all",
      except: random.chance(0.2) ? random.pick(spec.servers) : undefined,
      edit,
      pick: Math.floor(random.next() * 1_000),
      name: edit === "add-server" ? `server${10 + count}` : undefined,
      also: edit === "add-server" ? random.pick([undefined, "add-server", "witness"]) : undefined,
      detection: edit === "timing" ? random.pick(DETECTIONS) : undefined,
    }, inMs);
    const spreadMs = random.pick([100, 6_000]);
    for (const server of spec.servers) {
      const atMs = inMs + Math.round(random.between(1, spreadMs)), awayMs = Math.round(random.between(50, 2_000));
      const how = random.pick(["upgrade", "restart-agent", "crash"]);
      draft.act(how, { server, for: how === "crash" ? undefined : awayMs }, atMs);
      if (how === "crash") draft.act("start", { server }, atMs + awayMs);
    }
  }
}

/** Adds changes that the agents watch and may undo: most have a typo, and the others fail only by chance. */
export function drawWatchedChanges(seed: number, spec: ClusterSpec, draft: Draft): void {
  const random = new Random(seed ^ 0x1f83d9ab);
  for (let count = random.pick([0, 1, 2]); count > 0; count--) {
    draft.act("apply", {
      server: random.pick(spec.servers),
      edit: random.pick(["typo", "typo", "typo", "restore", "move-resource", "swap"]),
      pick: Math.floor(random.next() * 1_000),
      without: true,
      watched: true,
      lost: random.pick([undefined, undefined, 0.5]),
    }, -Math.round(random.between(0, draft.nowMs - FIRST_MS)));
  }
}

/** Makes a server unreachable before a change, and brings it back later: with the others, or first by itself. */
function leaveOut(server: string, inMs: number, random: Random, draft: Draft): void {
  const fromMs = inMs - Math.round(random.between(1_300, 3_400));
  const backMs = inMs + Math.round(random.between(100, 6_000));
  const cut = (what: string, ms: number) => {
    draft.act(what, { from: server, to: "all" }, ms);
    draft.act(what, { from: "all", to: server }, ms);
  };
  if (random.chance(0.5)) {
    draft.act("crash", { server }, fromMs);
    draft.act("start", { server }, backMs);
  }
  cut("cut", fromMs);
  cut("mend", backMs + Math.round(random.pick([0, random.between(0, 8_000)])));
}
