/** Shared helpers for the agent's tests: free ports, and fake plugins and a fake OS that record their calls. */
import type { GroupConfig, MonitorConfig, QuorumConfig, ResourceConfig } from "../../../core/config/config.ts";
import { Contexts } from "../../../core/agent/contexts.ts";
import type { Heartbeat } from "../../../core/cluster/protocol/message.ts";
import type { DeadMansSwitch, Os, SwitchPlan } from "../../../core/os/os.ts";
import type { MonitorPlugin, PluginLog, ResourcePlugin, TieBreakerPlugin } from "../../../core/plugin/contract.ts";
import { freePort } from "../../../sandbox/demo/ports.ts";
import { sleep } from "../../kit/wait.ts";

/** Ports of the loopback address that were free a moment ago, for UDP and for TCP. */
export function freePorts(count: number): number[] {
  const ports = new Set<number>();
  while (ports.size < count) ports.add(freePort());
  return [...ports];
}

export const quiet: PluginLog = { debug: () => {}, info: () => {}, warn: () => {} };

/** A fake OS that implements only dead man's switches and process tracking, and records their use. */
export class FakeOs {
  readonly calls: string[] = [];
  readonly plans: SwitchPlan[] = [];
  /** The process marks for which `killMarked` was called. */
  readonly killed: string[] = [];
  /** The processes that can't be killed. */
  unkillable: string[] = [];
  /** The duration of each keepalive that the agent sent to a switch, in milliseconds. */
  readonly alive: number[] = [];
  hurried = 0;
  armed = 0;
  /** The leftover processes of a group in successive scans. The last entry repeats. */
  leftovers: string[][] = [];
  /** How long a switch takes to be armed and disarmed, in milliseconds. */
  armMs = 0;
  disarmMs = 0;

  killMarked(mark: string): Promise<string[]> {
    this.killed.push(mark);
    return Promise.resolve(this.unkillable);
  }

  marked(): Promise<string[]> {
    return Promise.resolve((this.leftovers.length > 1 ? this.leftovers.shift() : this.leftovers[0]) ?? []);
  }

  /** Fires the latest switch. */
  fire = () => {};

  async deadMansSwitch(plan: SwitchPlan): Promise<DeadMansSwitch> {
    if (this.armMs > 0) await sleep(this.armMs);
    this.calls.push("arm");
    this.plans.push(plan);
    this.armed += 1;
    const ended = Promise.withResolvers<void>();
    return {
      pid: 0,
      ended: ended.promise,
      fired: Promise.race([new Promise<boolean>((resolve) => this.fire = () => resolve(true)), ended.promise])
        .then(Boolean),
      settle: (settled) => Promise.resolve(void this.calls.push(settled ? "settled" : "unsettled")),
      reseal: (input) => void this.calls.push(`reseal ${input}`),
      alive: (ms) => this.alive.push(ms),
      hurry: () => void (this.hurried += 1),
      disarm: async () => {
        ended.resolve();
        if (this.disarmMs > 0) await sleep(this.disarmMs);
        this.calls.push("disarm");
        this.armed -= 1;
      },
    };
  }
}

/** Returns a dead man's switch that does nothing, and never ends. */
export function idleSwitch(disarm = () => Promise.resolve()): Promise<DeadMansSwitch> {
  const [never, nothing] = [new Promise<never>(() => {}), () => Promise.resolve()];
  return Promise.resolve({
    pid: 0,
    ended: never,
    fired: never,
    alive: nothing,
    hurry: nothing,
    settle: nothing,
    reseal: nothing,
    disarm,
  });
}

/** Returns the plugin contexts of server1 on a fake machine. The caller must close them. */
export function contextsOn(os: FakeOs, changing?: Contexts["changing"]): Contexts {
  return new Contexts("server1", os as unknown as Os, { callTimeoutMs: 1_000 }, () => quiet, () => Infinity, changing);
}

const OPTIONS = new Map([["server1", {}]]);

export function resource(name: string, plugin: Partial<ResourcePlugin>, more: Partial<ResourceConfig> = {}) {
  return {
    name,
    group: "g",
    type: "fake",
    plugin: {
      kind: "resource",
      description: "fake",
      options: {},
      activate: () => Promise.resolve(),
      deactivate: () => Promise.resolve(),
      ...plugin,
    },
    options: OPTIONS,
    written: new Map(),
    activateTimeoutMs: 2_000,
    deactivateTimeoutMs: 2_000,
    activateRetries: 0,
    deactivateRetries: 0,
    deactivateFinalAction: "none",
    ...more,
  } as ResourceConfig;
}

export function group(...resources: ResourceConfig[]): GroupConfig {
  return {
    name: "g",
    servers: ["server1"],
    startup: "auto",
    failover: "auto",
    failback: "manual",
    policy: "stable",
    resources,
  };
}

export function monitor(check: MonitorPlugin["check"], more: Partial<MonitorConfig> = {}): MonitorConfig {
  return {
    name: "m",
    type: "fake",
    plugin: { kind: "monitor", description: "fake", options: {}, check },
    options: OPTIONS,
    companion: false,
    intervalMs: 50,
    timeoutMs: 40,
    retries: 0,
    startDelayMs: 0,
    timing: "always",
    recovery: {
      target: { kind: "local-server" },
      maxReactivations: 0,
      maxFailovers: 0,
      finalAction: "none",
      onUnknown: "ignore",
    },
    ...more,
  };
}

export function tieBreaker(
  name: string,
  probe: TieBreakerPlugin["probe"],
  more: Partial<QuorumConfig> = {},
): QuorumConfig {
  return {
    name,
    type: "fake",
    plugin: { kind: "quorum", description: "fake", vote: "weak", options: {}, probe },
    options: OPTIONS,
    intervalMs: 20,
    timeoutMs: 20,
    ...more,
  };
}

/** Returns a minimal heartbeat. */
export function heartbeatOf(from: string, sequence = 1, more: Partial<Heartbeat> = {}): Heartbeat {
  return {
    from,
    incarnation: `${from}-1`,
    sequence,
    sentMs: sequence,
    acks: {},
    votes: [from],
    voterSet: [],
    groups: {},
    leaving: false,
    left: false,
    voteTransfer: { held: {}, closed: {}, unsure: [], detectionMs: 0 },
    third: false,
    detectionMs: 3_000,
    ...more,
  };
}

/** Returns the heartbeat state of `count` groups, named from `g0`. They differ enough not to fit one frame. */
export function manyGroups(count: number): Heartbeat["groups"] {
  return Object.fromEntries(Array.from({ length: count }, (_, n) => [`g${n}`, {
    voteRecord: {
      epoch: n * 7_919 % 1_009,
      holder: `server-${(n * 2_654_435_761).toString(36)}`,
      won: true,
      released: false,
    },
    open: false,
    idle: true,
    status: "offline",
    ready: true,
    errors: 0,
    intent: { version: 0, run: true, by: "cluster.yaml" },
    served: -1,
  }]));
}
