/**
 * Runs the scripts of recoveries: the recovery script of a monitor, and those before its other steps. They run without
 * a shell, each with its deadline. A script is killed with its children when its deadline passes, when its group has an
 * emergency stop, and when the agent stops.
 *
 * @module
 */
import { duration } from "../../base/durations.ts";
import type { Command, Event, Failure } from "../../cluster/events.ts";
import type { MonitorConfig, RecoveryScript } from "../../config/config.ts";
import type { Os } from "../../os/os.ts";
import { MARK_VARIABLE } from "../../os/marked_processes.ts";
import { Fault, FAULT_CODES } from "../../base/fault.ts";
import { plainText } from "../../base/plain_text.ts";
import { bounded, isTimeout } from "../../base/deadline.ts";
import { saidOf } from "../fault_text.ts";

/** An order to run a script. */
export type ScriptOrder = Extract<Command, { do: "script" }>;

/** The number for a script that reports a failure. Scripts have numbers of their own. */
const SCRIPT_FAILED = 1;

/**
 * The values that scripts written for the guide's product read: the word for the step, and the variable of its count.
 */
const ACTIONS: Readonly<Record<ScriptOrder["step"], readonly [action: string, count?: string]>> = {
  script: ["RECOVERY", "CLP_RECOVERYCOUNT"],
  reactivation: ["RESTART", "CLP_RESTARTCOUNT"],
  failover: ["FAILOVER", "CLP_FAILOVERCOUNT"],
  finalAction: ["FINALACTION"],
};

/** The parts of a runner of scripts. */
export interface ScriptParts {
  server: string;
  /** Returns the monitors as they are configured now. */
  monitors(): readonly MonitorConfig[];
  os: Pick<Os, "exec">;
  /** Returns the mark of the processes of a group, see `marked_processes.ts`. */
  markOf(group: string): string;
  answer(event: Event): void;
}

/** Runs the scripts of the recoveries of one agent. */
export class RecoveryScripts {
  readonly #running = new Set<{ groups: "all" | string | undefined; stop: AbortController }>();
  #closed = false;

  constructor(private readonly parts: ScriptParts) {}

  /**
   * Takes an order. Returns a function that carries it out. An emergency stop between the two ends the script before it
   * begins. The order is answered exactly once, unless the agent stops.
   */
  order(order: ScriptOrder): () => Promise<void> {
    const config = this.parts.monitors().find(({ name }) => name === order.monitor);
    const target = config?.recovery.target;
    const groups = target?.kind === "all-groups" ? "all" : target && "group" in target ? target.group : undefined;
    const running = { groups, stop: new AbortController() };
    this.#running.add(running);
    return async () => {
      const failure = await this.#run(order, config, running.stop.signal);
      this.#running.delete(running);
      if (this.#closed) return;
      const { monitor, request } = order;
      this.parts.answer({ type: "script-done", monitor, request, ...(failure ? { failure } : {}) });
    };
  }

  /** Ends all scripts that work on a group, because it goes down at once. */
  emergencyStop(group: string): void {
    for (const { groups, stop } of this.#running) {
      if (groups === "all" || groups === group) {
        stop.abort(new DOMException(`aborted by the emergency stop of group ${group}`, "AbortError"));
      }
    }
  }

  /** Ends all scripts. No order is answered any more. */
  close(): void {
    this.#closed = true;
    for (const { stop } of this.#running) stop.abort(new DOMException("the agent is stopping", "AbortError"));
  }

  async #run(order: ScriptOrder, config: MonitorConfig | undefined, signal: AbortSignal): Promise<Failure | undefined> {
    const script = config?.scripts?.[order.step];
    if (config === undefined || script === undefined) {
      const message = `${order.monitor} has no script for this recovery step in cluster.yaml`;
      return { code: FAULT_CODES.internal, symptom: "baton-failed", message };
    }
    try {
      const env = this.#environment(order, config);
      const result = await bounded(
        signal,
        script.timeoutMs,
        (within) => this.parts.os.exec(script.command, { env, signal: within }),
      );
      if (result.status === 0) return undefined;
      const said = (result.stderr.trim() || result.stdout.trim()).split("\n").at(-1)?.slice(0, 300) ||
        "no output";
      const plain = plainText(said);
      const message = `${script.command[0]} exited with status ${result.status}: ${plain}`;
      return { code: SCRIPT_FAILED, symptom: "program-failed", message };
    } catch (thrown) {
      return failureOf(thrown, script);
    }
  }

  #environment({ monitor, step, count }: ScriptOrder, config: MonitorConfig): Record<string, string> {
    const { server, markOf } = this.parts;
    const { target } = config.recovery;
    const group = "group" in target ? target.group : "";
    const resource = target.kind === "resource" ? target.resource : "";
    const [action, counter] = ACTIONS[step];
    return {
      BATON_ACTION: step,
      BATON_COUNT: String(count),
      BATON_GROUP: group,
      BATON_MONITOR: monitor,
      BATON_RESOURCE: resource,
      BATON_SERVER: server,
      CLP_ACTION: action,
      ...(counter === undefined ? {} : { [counter]: String(count) }),
      CLP_GROUPNAME: group,
      CLP_MONITORNAME: monitor,
      CLP_RESOURCENAME: resource,
      CLP_SERVER_LOCAL: server,
      ...(group === "" ? {} : { [MARK_VARIABLE]: markOf(group) }),
    };
  }
}

function failureOf(thrown: unknown, { command, timeoutMs }: RecoveryScript): Failure {
  if (thrown instanceof Fault) return saidOf(thrown);
  if (isTimeout(thrown)) {
    const message = `${command[0]} did not finish within ${duration(timeoutMs)} and was killed`;
    return { code: FAULT_CODES.timeout, symptom: "too-slow", message, timedOut: true };
  }
  return saidOf(thrown);
}
