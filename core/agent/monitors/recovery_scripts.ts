/**
 * Runs the user's recovery scripts: a monitor's recovery script, and the scripts that precede its other recovery steps.
 * They run without a shell, each with a timeout. A script is killed with its children when it times out, when its group
 * is self-fenced, and when the agent stops.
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
import { failureDetailsOf } from "../fault_text.ts";

/** An order to run a script. */
export type ScriptOrder = Extract<Command, { do: "script" }>;

/** The fault code for a script that reports a failure. Scripts have their own numbering. */
const SCRIPT_FAILED = 1;

/**
 * The conventions of scripts for NEC EXPRESSCLUSTER: the value of `CLP_ACTION` for each step, and the variable that
 * holds its count.
 */
const ACTIONS: Readonly<Record<ScriptOrder["step"], readonly [action: string, count?: string]>> = {
  script: ["RECOVERY", "CLP_RECOVERYCOUNT"],
  reactivation: ["RESTART", "CLP_RESTARTCOUNT"],
  failover: ["FAILOVER", "CLP_FAILOVERCOUNT"],
  finalAction: ["FINALACTION"],
};

/** The dependencies of {@linkcode RecoveryScripts}. */
export interface ScriptParts {
  server: string;
  /** Returns the monitors as they are configured now. */
  monitors(): readonly MonitorConfig[];
  os: Pick<Os, "exec">;
  /** Returns the ID with which a group's processes are marked; see `marked_processes.ts`. */
  markOf(group: string): string;
  answer(event: Event): void;
}

/** Runs the scripts of the recoveries of one agent. */
export class RecoveryScripts {
  readonly #running = new Set<{ groups: "all" | string | undefined; stop: AbortController }>();
  #closed = false;

  constructor(private readonly parts: ScriptParts) {}

  /**
   * Accepts an order, and returns a function that executes it. Self-fencing between the two cancels the script before
   * it begins. The result is reported exactly once, unless the agent stops.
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

  /** Aborts all scripts that work on a group, because it is being self-fenced. */
  selfFence(group: string): void {
    for (const { groups, stop } of this.#running) {
      if (groups === "all" || groups === group) {
        stop.abort(new DOMException(`aborted by the self-fencing of group ${group}`, "AbortError"));
      }
    }
  }

  /** Aborts all scripts. No more results are reported. */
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
      const lastLine = (result.stderr.trim() || result.stdout.trim()).split("\n").at(-1)?.slice(0, 300) ||
        "no output";
      const plain = plainText(lastLine);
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
  if (thrown instanceof Fault) return failureDetailsOf(thrown);
  if (isTimeout(thrown)) {
    const message = `${command[0]} did not finish within ${duration(timeoutMs)} and was killed`;
    return { code: FAULT_CODES.timeout, symptom: "too-slow", message, timedOut: true };
  }
  return failureDetailsOf(thrown);
}
