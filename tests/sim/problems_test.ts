/**
 * Runs every scenario and a few random histories, and continually queries every server for its problems. If a group is
 * online nowhere, a problem must suggest a valid next step. If the cluster is healthy, there must be no problem.
 */
import { strict as assert } from "node:assert";
import type { OperatorRequest } from "../../core/cluster/events.ts";
import type { View } from "../../core/cluster/view.ts";
import { problemsAbout, problemsOf } from "../../core/problems/problems.ts";
import { type DescribedProblem, describeProblem } from "../../core/messages/problems/describe.ts";
import type { World } from "../../core/simulation/world.ts";
import { planOf } from "./faults.ts";
import { play } from "./history.ts";
import { KINDS } from "./kinds.ts";
import { ScenarioRunner } from "./scenarios/scenario_runner.ts";
import { parse } from "./scenarios/transcript.ts";

const here = new URL("./scenarios/", import.meta.url);
const files = [...Deno.readDirSync(here)].map(({ name }) => name).filter((name) => name.endsWith(".txt")).sort();

/** The interval at which a world is inspected, in simulated milliseconds. */
const POLL_INTERVAL_MS = 100;

/** Words that no message may contain. */
const NONSENSE =
  /undefined|null|NaN|Infinity|\[object|: $|\(\)| {2}|\.\.|this version of Baton|this Baton version can't display|nobody/;

const told = (view: View): DescribedProblem[] => problemsOf({ view }).map(describeProblem);

/** Inspects a world, and adds a line to `wrong` for each outage without a valid next step. */
class Observer {
  readonly wrong = new Set<string>();
  inspections = 0;
  /** The messages so far, with numbers left out. */
  readonly messages = new Set<string>();
  #nextMs = 0;

  /** Resets the clock for another world. */
  reset(): void {
    this.#nextMs = 0;
  }

  inspect(world: World): void {
    if (world.nowMs < this.#nextMs) return;
    this.#nextMs = world.nowMs + POLL_INTERVAL_MS;
    for (const { engine, name } of world.machines) if (engine) this.#check(world, name, engine.view());
  }

  #check(world: World, server: string, view: View): void {
    const problems = told(view);
    for (const { kind, what, why, todo } of problems) {
      for (const text of [what, why, ...todo]) {
        this.messages.add(text.replace(/\d+/g, "N"));
        if (NONSENSE.test(text)) this.wrong.add(`${server}: ${kind} says: ${text}`);
      }
      if (todo.length === 0) this.wrong.add(`${server}: nothing to do about ${kind}`);
    }
    for (const group of view.groups) {
      const about = problemsAbout(problems, group.name).map(({ kind }) => kind);
      const online = group.servers.filter(({ status }) => status === "online");
      if (online.length === 0) {
        this.inspections += 1;
        if (!about.some((kind) => /^(?:group-(?:down|unknown|stopped|frozen|blocked)|agent-restarting)$/.test(kind))) {
          this.wrong.add(`${server}: ${group.name} is ${group.status}, and the problems are ${about.join()}`);
        }
      }
      const activeServers = world.machines.filter((machine) => machine.active(group.name)).length;
      if (about.includes("dual-active") && activeServers < 2) {
        this.wrong.add(`${server}: ${group.name} is up on ${activeServers} servers, not on two`);
      }
    }
  }
}

/** The requests that the next steps of a server suggest. */
function requests(view: View): { step: string; request: OperatorRequest }[] {
  const found: { step: string; request: OperatorRequest }[] = [];
  for (const { todo } of told(view)) {
    for (const step of todo) {
      const by = "alice";
      const [, server] = /baton confirm-stopped (\S+) --yes/.exec(step) ?? [];
      if (server !== undefined) found.push({ step, request: { op: "confirm-stopped", server, by } });
      const [, frozen] = /baton thaw (\S+)/.exec(step) ?? [];
      if (frozen !== undefined) found.push({ step, request: { op: "thaw", group: frozen, by } });
      const [, group] = /baton start ([^\s`]+)/.exec(step) ?? [];
      if (group !== undefined) found.push({ step, request: { op: "start", group: group.replace(",", ""), by } });
    }
  }
  return found;
}

const allMessages = new Set<string>();

for (const file of files) {
  Deno.test(`problems: ${file.slice(0, -".txt".length).replaceAll("_", " ")}`, () => {
    const observer = new Observer();
    let last: World | undefined;
    const stage = new ScenarioRunner((world) => observer.inspect(last = world));
    for (const { command } of parse(Deno.readTextFileSync(new URL(file, here))).blocks) stage.perform(command);
    assert.deepEqual([...observer.wrong], []);
    // The requests that are suggested at the end must not be refused.
    for (const machine of last?.machines ?? []) {
      for (const { step, request } of machine.engine === null ? [] : requests(machine.engine.view())) {
        // An operator who checks would see that this server is not off.
        const named = request.op === "confirm-stopped" && last?.machine(request.server);
        if (named && named.upResources.size > 0) continue;
        const refused = machine.deliver({ type: "operator", request })?.refused;
        assert.equal(refused, undefined, `${machine.name}: ${step}`);
      }
    }
    for (const step of observer.messages) allMessages.add(step);
  });
}
for (const kind of KINDS) {
  Deno.test(`problems: random histories of ${kind}`, () => {
    const observer = new Observer();
    for (let seed = 1; seed <= 4; seed++) {
      observer.reset();
      const plan = planOf(seed, { kind });
      play(plan, { observer: (world) => observer.inspect(world) });
      // The final loss of power would leave a server off.
      const { world } = play({ ...plan, blackout: false });
      // All faults are over, and every group is where it can stay.
      for (const { engine, name } of world.machines) {
        if (!engine) continue;
        const left = told(engine.view()).map(({ what, why }) => `${name}: ${what}. ${why}`);
        // Of two servers without a third vote, neither can take over.
        const warnings = kind === "two" ? left.filter((text) => text.includes("needs 2 of 2 quorum votes")) : [];
        assert.deepEqual(left, warnings, `seed ${seed}`);
        assert.equal(warnings.length > 0, kind === "two", `seed ${seed}: ${name}`);
      }
    }
    assert.deepEqual([...observer.wrong], []);
    assert.ok(observer.inspections > 20, `${observer.inspections} outages were seen`);
  });
}
