/**
 * Simulates the operator after the last step of a plan: ends the operator's own requests and fixes their mistakes, as
 * the manual says. Everything else is up to Baton.
 *
 * @module
 */
import { nowMs } from "../../kit/commands.ts";
import type { Cluster } from "./cluster.ts";
import { CONFIGURATION } from "./linux.ts";
import { type Plan, type Step, UNDO, type Verb } from "./plan.ts";
import { commandOf, type Steps } from "./steps.ts";

/** The time that a command gets to take effect before it is run again. */
const REPEAT_MS = 6_000;
/** The time that the status gets to show an edit that was not applied. The agent scans its files every 10 s. */
const EDIT_SHOWN_MS = 13_000;

/** The problem that shows a request in the status. */
const SHOWN_AS: Readonly<Partial<Record<Verb, string>>> = {
  freeze: "group-frozen",
  drain: "server-drained",
  suspend: "monitor-suspended",
  stop: "group-stopped",
};

/** A command, and the problems that call for it. Without any, it is repeated until it has succeeded once. */
interface Chore {
  on: string;
  line: string;
  problems?: readonly string[];
  typedMs?: number;
}

/** The operator. */
export class Operator {
  readonly #chores: Set<Chore>;

  constructor(private readonly cluster: Cluster, plan: Plan, private readonly steps: Steps) {
    const hasFailed = (step: Step): boolean => steps.commands.some((one) => one.step === step && one.status !== 0);
    const choresOf = (step: Step): Chore[] => {
      const { verb, on = "n1" } = step;
      if (verb === "typo") {
        // The status takes seconds to show an edit that was refused together with the typo.
        const hasEdit = plan.steps.some((one) => one.verb === "edit" && one.on === step.on && hasFailed(one));
        return [{ on, line: `sed -i /^grops/d ${CONFIGURATION}${hasEdit ? "; baton reload --wait 20" : ""}` }];
      }
      if (verb === "edit" && hasFailed(step)) {
        return [{ on, line: "baton reload --wait 20", problems: ["file-differs"] }];
      }
      // The error message of an interrupted restart asks for this.
      if (verb === "baton-restart" && hasFailed(step)) {
        return [{ on, line: "baton thaw --all", problems: ["group-frozen"] }];
      }
      const undo = UNDO[verb === "manual-start" ? "suspend" : verb];
      if (undo === undefined) return [];
      return [{ on, line: commandOf({ ...step, verb: undo }), problems: [SHOWN_AS[verb] ?? SHOWN_AS.suspend!] }];
    };
    // A failed start counts against its server until an operator resets it.
    const resets = cluster.groups.filter(({ shape }) => shape.failsOnce)
      .map(({ name }) => ({ on: "n1", line: `baton reset ${name}`, problems: ["no-reserve", "server-not-ready"] }));
    // So does a crash or hang during a start, which Baton can't tell from a start that fails by itself.
    const crashes = plan.steps.filter(({ verb }) => verb === "crash" || verb === "hang").map(({ group }) => ({
      on: "n1",
      line: `baton status --json | grep -q 'failed its last start of ${group}' && baton reset ${group}`,
      problems: ["no-reserve", "server-not-ready"],
    }));
    this.#chores = new Set([...plan.steps.flatMap(choresOf), ...resets, ...crashes]);
  }

  /** True while the status may not show a refused edit yet, so that the cluster only seems healthy. */
  get awaitsStatus(): boolean {
    return this.steps.commands.some(({ step, status, toMs }) =>
      step.verb === "edit" && status !== 0 && nowMs() < toMs + EDIT_SHOWN_MS
    );
  }

  /** Runs the commands that are due. Returns whether there were any. */
  async cleanUp(): Promise<boolean> {
    const shown = Object.values(this.cluster.watch.samples.at(-1)!.agents).flatMap(({ problems }) => problems);
    const due = [...this.#chores].filter(({ problems, typedMs = 0 }) =>
      nowMs() > typedMs + REPEAT_MS && (problems === undefined || shown.some(({ kind }) => problems.includes(kind)))
    );
    await Promise.all(due.map(async (chore) => {
      const { status } = await this.steps.type(chore.on, chore.line);
      if (status === 0 && chore.problems === undefined) this.#chores.delete(chore);
      chore.typedMs = nowMs();
    }));
    return due.length > 0;
  }
}
