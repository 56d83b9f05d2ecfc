/**
 * Simulates configurations that are applied faster than the servers load them: for a while one server runs the first,
 * another the second and a third neither, while links are cut and agents exit. As with `baton apply`, a configuration
 * is applied only if its voter set differs by at most one vote from that of each configuration that is running or on
 * disk. The simulator throws if a group ever has two active servers.
 */
import assert from "node:assert/strict";
import { voterSetOf } from "../../../core/cluster/votes/voter_set.ts";
import type { ClusterSpec } from "../../../core/cluster/spec.ts";
import { Random } from "../../../core/simulation/random.ts";
import { addGroup, applyLatestConfig } from "../../sim/rolling.ts";
import { withServers } from "../../../core/simulation/with_servers.ts";
import { World } from "../../../core/simulation/world.ts";
import { clusterOf, type Kind } from "../../sim/kinds.ts";

const STEPS = 60;

/** Counts how often each interesting situation occurred. */
interface Coverage {
  /** A configuration was applied while another one was being loaded. */
  overtook: number;
  /** An engine loaded a configuration without having loaded its predecessor. */
  skipped: number;
  /** A configuration restored the voter set from two configurations earlier. */
  undone: number;
  online: number;
}

function votesApart(one: ClusterSpec, other: ClusterSpec): number {
  const [a, b] = [voterSetOf(one), voterSetOf(other)];
  return a.filter((vote) => !b.includes(vote)).length + b.filter((vote) => !a.includes(vote)).length;
}

/** One random run. */
class Chain {
  readonly #random: Random;
  readonly #world: World;
  readonly #files: ClusterSpec[];
  private readonly witness: boolean;

  constructor(kind: Kind, seed: number, private readonly seen: Coverage) {
    this.#random = new Random(seed);
    const spec = clusterOf(kind, 1);
    this.witness = spec.witness;
    this.#world = new World(spec, seed);
    this.#files = [spec];
  }

  run(): void {
    const world = this.#world;
    world.startAll();
    world.run(world.spec.timing.detectionMs);
    for (let step = 0; step < STEPS; step++) {
      this.#act();
      world.run(this.#random.between(20, this.#random.chance(0.3) ? 4_000 : 500));
    }
    world.heal();
    for (const machine of world.machines) applyLatestConfig(world, machine);
    world.run(6 * world.spec.timing.detectionMs);
    for (const { name } of world.spec.groups) if (world.online(name).length === 1) this.seen.online++;
  }

  #act(): void {
    const [world, random] = [this.#world, this.#random];
    const machine = random.pick(world.machines);
    const what = random.next();
    if (what < 0.3) this.#applyNext();
    else if (what < 0.6) this.#take();
    else if (what < 0.72) this.#partition();
    else if (what < 0.8) world.heal();
    else if (what < 0.88) machine.kill();
    else if (what < 0.92) machine.crash();
    else for (const one of world.machines) if (random.chance(0.7)) one.start();
  }

  /** Splits the network in two. */
  #partition(): void {
    const sides = this.#world.machines.map(({ name }) => [name, this.#random.chance(0.5)] as const);
    for (const [from, here] of sides) for (const [to, there] of sides) if (here !== there) this.#world.cut(from, to);
  }

  #take(): void {
    const [world, machine] = [this.#world, this.#random.pick(this.#world.machines)];
    const behind = this.#files.indexOf(world.spec) - this.#files.indexOf(machine.spec);
    if (behind > 1 && machine.running) this.seen.skipped++;
    applyLatestConfig(world, machine);
  }

  /** Applies the next configuration, if that is allowed. All disks get it at once, as after a commit. */
  #applyNext(): void {
    const world = this.#world;
    const before = world.spec;
    const next = this.#another(before);
    if (!this.#allowed(next)) return;
    const staying = world.machines.filter(({ name }) => next.servers.includes(name));
    if (staying.some(({ spec, file }) => votesApart(spec, next) > 1 || votesApart(file, next) > 1)) return;
    if (staying.some(({ spec }) => spec !== before)) this.seen.overtook++;
    const last = this.#files.at(-2);
    if (last && votesApart(last, next) === 0 && votesApart(before, next) === 1) this.seen.undone++;
    for (const { name } of world.machines) if (!staying.some((one) => one.name === name)) world.retire(name);
    world.spec = next;
    if (this.#random.chance(0.2)) addGroup(world, `late${this.#files.length}`);
    this.#files.push(world.spec);
    for (const machine of world.machines) machine.file = world.spec;
    for (const name of next.servers) if (!before.servers.includes(name)) world.addMachine(name).start();
  }

  /**
   * The preconditions of `baton apply` on a random server: it has quorum, every server that stays is reachable, and
   * every removed server is not.
   */
  #allowed(next: ClusterSpec): boolean {
    const view = this.#random.pick(this.#world.machines).engine?.view();
    return view !== undefined && view.votes.quorum &&
      view.servers.every(({ name, status }) =>
        name === view.me || (status === "online") === next.servers.includes(name)
      ) &&
      next.servers.includes(view.me);
  }

  /** Returns a configuration with one vote more or fewer, or with another rule. */
  #another(before: ClusterSpec): ClusterSpec {
    const random = this.#random;
    const { servers, groups } = before;
    const what = random.next();
    if (what < 0.3) {
      return { ...before, groups: groups.map((group) => ({ ...group, failback: random.pick(["auto", "manual"]) })) };
    }
    if (this.witness && what < 0.5) return { ...before, witness: !before.witness };
    const leaver = random.pick(servers);
    if (servers.length > 4 || (servers.length > 2 && random.chance(0.3))) {
      return withServers(before, servers.filter((one) => one !== leaver));
    }
    return withServers(before, [...servers, `server${10 + this.#files.length}`]);
  }
}

for (const kind of ["two", "three", "two-and-witness"] as const) {
  Deno.test(`overlapping configuration changes on ${kind}: never two active servers, and one in the end`, () => {
    const seen: Coverage = { overtook: 0, skipped: 0, undone: 0, online: 0 };
    for (let seed = 1; seed <= 60; seed++) new Chain(kind, seed, seen).run();
    const { overtook, skipped, undone, online } = seen;
    assert.ok(overtook > 50 && skipped > 20 && undone > 2 && online >= 60, JSON.stringify(seen));
  });
}
