/**
 * Simulates external fencing: a cloud API that powers off a server. A request that was sent is executed, whatever
 * happens to its sender, so two servers that fence each other can both go down.
 *
 * @module
 */
import type { Command } from "../cluster/events.ts";
import type { Random } from "./random.ts";
import { ExternalService } from "./network.ts";
import type { Server, WorldView } from "./world_view.ts";
import { sealedOptions } from "./options.ts";

/** The latency and fault rates of fence requests. */
export interface FenceConditions {
  /** The time from the engine's command until the request leaves the server, and from then until the target is off. */
  sendMs: [number, number];
  stopMs: [number, number];
  /** The probability that a request is refused. */
  fails: number;
  /**
   * The probability that a request stops the target only after the sender has given up, and how long after the command
   * it does.
   */
  slow: number;
  slowMs: [number, number];
  /** The probability that the answer is lost after the target was stopped. */
  answerLost: number;
  /** The time from the stop of the target until the sender gets the answer. By then the target may run again. */
  answerMs: [number, number];
  /** The time after which the sender gives up. */
  deadlineMs: number;
  /**
   * True to refuse requests from a server that is itself being stopped, as `aws-stop` does based on the state in EC2.
   * Default: only a server that is already off can't fence.
   */
  spares?: boolean;
}

/** A fence that works. */
export const HEALTHY_FENCE: FenceConditions = {
  sendMs: [1, 10],
  stopMs: [200, 1_500],
  fails: 0,
  slow: 0,
  slowMs: [0, 0],
  answerLost: 0,
  answerMs: [0, 0],
  deadlineMs: 10_000,
};

function checkedConditions(conditions: FenceConditions): FenceConditions {
  return sealedOptions("the conditions of the fence", conditions, { ...HEALTHY_FENCE, spares: true });
}

/** The simulated fence device of all servers. */
export class Fence extends ExternalService {
  #conditions = checkedConditions(HEALTHY_FENCE);
  /** The number of servers that the fence has really stopped so far. */
  stopped = 0;
  /** The number of requests that have yet to take effect. */
  pending = 0;
  /** Server -> the number of pending requests that stop it. */
  readonly #stopping = new Map<string, number>();
  readonly #randoms = new Map<string, Random>();

  constructor(private readonly world: WorldView) {
    super();
  }

  get conditions(): FenceConditions {
    return this.#conditions;
  }

  set conditions(conditions: FenceConditions) {
    this.#conditions = checkedConditions(conditions);
  }

  /** Executes a fence command of `machine`. */
  fence(machine: Server, { server, request }: Extract<Command, { do: "fence" }>): void {
    const { world, conditions } = this;
    let random = this.#randoms.get(machine.name);
    if (!random) this.#randoms.set(machine.name, random = world.streams(`fence ${machine.name}`));
    const faultRoll = random.next();
    const sendMs = random.between(...conditions.sendMs);
    const stopMs = random.between(...conditions.stopMs);
    const slowMs = random.between(...conditions.slowMs);
    const answerMs = random.between(...conditions.answerMs);
    const { runId } = machine;
    const answer = (inMs: number, stopped: boolean, message: string) => {
      world.after(inMs, () => {
        if (machine.runId === runId) machine.deliver({ type: "fenced", server, request, stopped, message });
      });
    };
    const giveUp = () => answer(conditions.deadlineMs - sendMs, false, `${server} was not off in time`);
    world.after(sendMs, () => {
      // A server that has been stopped meanwhile does not fence any more.
      if (machine.runId !== runId) return;
      const { fails: refusalRate, slow: slowRate, answerLost: lostAnswerRate } = conditions;
      if (!this.reachedBy(machine.name)) return giveUp();
      if (conditions.spares && (this.#stopping.get(machine.name) ?? 0) > 0) {
        return answer(0, false, `${machine.name} is itself being stopped: it must not stop others`);
      }
      if (faultRoll < refusalRate) return answer(stopMs, false, "the request was refused");
      if (faultRoll < refusalRate + slowRate) {
        this.#stopLater(server, Math.max(conditions.deadlineMs, slowMs) - sendMs);
        return giveUp();
      }
      this.#stopLater(server, stopMs);
      if (faultRoll < refusalRate + slowRate + lostAnswerRate) return giveUp();
      answer(stopMs + answerMs, true, `${server} is stopped`);
    });
  }

  #stopLater(server: string, inMs: number): void {
    this.pending += 1;
    this.#stopping.set(server, (this.#stopping.get(server) ?? 0) + 1);
    this.world.after(inMs, () => {
      this.pending -= 1;
      this.#stopping.set(server, (this.#stopping.get(server) ?? 1) - 1);
      this.#stop(server);
    });
  }

  #stop(server: string): void {
    const target = this.world.machines.find(({ name }) => name === server);
    if (!target) return;
    if (target.powered) this.world.note(target, "The machine is stopped from outside.");
    this.stopped += 1;
    target.crash();
    this.world.restartLater(target);
  }
}
