/**
 * Simulates the store behind a witness, and the tie-breaker. The store has one record for each group, which a client
 * can replace only if it knows the current version. Every operation is atomic, and versions never repeat. Requests and
 * responses can be lost or late.
 *
 * @module
 */
import type { Command, WitnessOutcome, WitnessRecord } from "../cluster/events.ts";
import { ExternalService } from "./network.ts";
import type { Random } from "./random.ts";
import type { Server, WorldView } from "./world_view.ts";
import { sealedOptions } from "./options.ts";

/** The latency and fault rates of the store. The faults are mutually exclusive, and apply in this order. */
export interface WitnessConditions {
  /** The time limit of a request. Default: the lease time. */
  limitMs?: number;
  latencyMs: [number, number];
  /** Share of requests that never arrive. */
  lost: number;
  /** Share of requests whose answer is lost after they were executed. */
  replyLost: number;
  /** Share of requests that are executed only after the sender has given up, and how long after they were sent. */
  slow: number;
  slowMs: [number, number];
  /** Share of requests that are refused at once. */
  throttled: number;
  /** Share of reads that return an earlier record. This is only for stores that allow it. */
  stale: number;
}

/** A healthy store. */
export const HEALTHY_WITNESS: WitnessConditions = {
  latencyMs: [5, 30],
  lost: 0,
  replyLost: 0,
  slow: 0,
  slowMs: [0, 0],
  throttled: 0,
  stale: 0,
};

function checkedConditions(conditions: WitnessConditions): WitnessConditions {
  return sealedOptions("the conditions of the witness", conditions, { ...HEALTHY_WITNESS, limitMs: true });
}

interface StoredRecord {
  version: string;
  record: WitnessRecord;
}

type WitnessCommand = Extract<Command, { do: "witness-read" | "witness-write" }>;

/** The number of earlier records that a stale read can return. */
const MAX_PAST = 8;

/** The store. */
export class WitnessStore extends ExternalService {
  /** The configuration generations whose stamp (the revision stored in a record) was lost with a deleted record. */
  readonly deletedStamps = new Set<number>();
  lostRecords = 0;
  #conditions = checkedConditions(HEALTHY_WITNESS);
  /** True if the store answers nobody. */
  outage = false;
  readonly #records = new Map<string, StoredRecord>();
  /** Earlier records, the latest last; null for a time without a record. */
  readonly #past = new Map<string, (StoredRecord | null)[]>();
  readonly #randoms = new Map<string, Random>();
  #versions = 0;
  /** When the last request that has timed out takes effect, in true time. */
  pendingUntilMs = 0;

  constructor(private readonly world: WorldView) {
    super();
  }

  get conditions(): WitnessConditions {
    return this.#conditions;
  }

  set conditions(conditions: WitnessConditions) {
    this.#conditions = checkedConditions(conditions);
  }

  /** Lets every server reach the store, and ends the outage. */
  override heal(): void {
    super.heal();
    this.outage = false;
  }

  /** Returns the record of a group. */
  record(group: string): WitnessRecord | undefined {
    return this.#records.get(group)?.record;
  }

  /** Deletes the record of a group, as an operator might. */
  delete(group: string): void {
    const record = this.record(group);
    if (record) this.lostRecords += 1;
    if (record?.stamp) this.deletedStamps.add(record.stamp.generation);
    this.#store(group, null);
  }

  /**
   * Executes a request of `machine` and responds within the time limit, unless its agent has exited. A slow request
   * gets a timeout first, and its real result later.
   */
  request(machine: Server, command: WitnessCommand): void {
    const { world, conditions } = this;
    const random = this.#random(machine.name);
    // Every request consumes all random values, so that changed conditions don't shift those of later requests.
    const [faultRoll, stale, latencyMs, slowMs] = [
      random.next(),
      random.chance(conditions.stale),
      random.between(...conditions.latencyMs),
      random.between(...conditions.slowMs),
    ];
    const deadlineMs = conditions.limitMs ?? machine.spec.timing.leaseMs;
    const { runId, place: witnessLocation } = machine;
    const answer = (inMs: number, outcome: () => WitnessOutcome) => {
      world.after(inMs, () => {
        if (machine.runId !== runId) return;
        machine.deliver({ type: "witness", group: command.group, request: command.request, outcome: outcome() });
      });
    };
    const unreached = (inMs: number, message: string) => answer(inMs, () => ({ kind: "unreached", message }));
    const execute = () =>
      this.#execute(
        witnessLocation === 0 ? command : { ...command, group: `${witnessLocation}/${command.group}` },
        stale,
      );
    const { lost, replyLost, slow, throttled } = conditions;
    if (this.outage || !this.reachedBy(machine.name) || faultRoll < lost) return unreached(deadlineMs, "it timed out");
    if (faultRoll < lost + throttled) return unreached(latencyMs, "it asks for fewer requests");
    if (faultRoll < lost + throttled + slow) {
      this.pendingUntilMs = Math.max(this.pendingUntilMs, world.nowMs + Math.max(deadlineMs, slowMs));
      world.after(Math.max(deadlineMs, slowMs), () => {
        const outcome = execute();
        answer(latencyMs / 2, () => outcome);
      });
      return unreached(deadlineMs, "it timed out");
    }
    if (faultRoll < lost + throttled + slow + replyLost) {
      world.after(latencyMs / 2, execute);
      return unreached(deadlineMs, "it timed out");
    }
    world.after(latencyMs / 2, () => {
      const outcome = execute();
      answer(latencyMs / 2, () => outcome);
    });
  }

  #execute(command: WitnessCommand, stale: boolean): WitnessOutcome {
    const { group } = command;
    const stored = this.#records.get(group) ?? null;
    if (command.do === "witness-read") {
      const past = this.#past.get(group) ?? [];
      const seen = stale ? past.at(-1) ?? stored : stored;
      return seen ? { kind: "record", version: seen.version, record: { ...seen.record } } : { kind: "none" };
    }
    if ((stored?.version ?? null) !== command.expected) return { kind: "conflict" };
    this.#versions += 1;
    const version = `version ${this.#versions}`;
    this.#store(group, { version, record: { ...command.record } });
    return { kind: "written", version };
  }

  #store(group: string, stored: StoredRecord | null): void {
    const past = this.#past.get(group) ?? [];
    past.push(this.#records.get(group) ?? null);
    this.#past.set(group, past.slice(-MAX_PAST));
    if (stored) this.#records.set(group, stored);
    else this.#records.delete(group);
  }

  #random(server: string): Random {
    let random = this.#randoms.get(server);
    if (!random) this.#randoms.set(server, random = this.world.streams(`witness ${server}`));
    return random;
  }
}

// The simulated tie-breaker. The servers probe it periodically, and it responds to those that can reach it.

/** The longest interval between two probes. */
const MAX_INTERVAL_MS = 1_000;

/** The tie-breaker, and which servers reach it. */
export class TieBreaker extends ExternalService {
  constructor(private readonly world: WorldView) {
    super();
  }

  /** Starts the periodic probes of `machine`. */
  startProbing(machine: Server): void {
    const { world } = this;
    const everyMs = Math.min(MAX_INTERVAL_MS, world.spec.timing.leaseMs / 4);
    const random = world.streams(`tie-breaker ${machine.name}`);
    const probe = () => {
      if (machine.retired) return;
      world.after(everyMs, probe);
      const tookMs = random.between(0.5, 5);
      if (!machine.running || machine.stalled) return;
      const startedMs = machine.clockMs;
      const { runId } = machine;
      const reached = this.reachedBy(machine.name);
      world.after(tookMs, () => {
        if (machine.runId !== runId) return;
        machine.deliver({ type: "tie-breaker", startedMs, reached, message: reached ? "responded" : "no response" });
      });
    };
    world.after(random.between(0, everyMs), probe);
  }
}
