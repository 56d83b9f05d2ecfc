/**
 * Prevents split brain when a new machine takes over a server's name.
 *
 * Such a machine has no state. It would learn from its peers that its name holds a group, attribute that to an earlier
 * incarnation of its own, and release the group. But the old machine may only be partitioned, and keep its lease
 * through the witness, whose record names the same holder for both. Both would then run the group indefinitely.
 *
 * So every server records the machine on which each peer runs, and ignores heartbeats from any other machine with that
 * name until the old one is **proven gone**: EC2 has terminated it, it was fenced, or an operator has declared it gone.
 * Silence is no proof. A server without state does nothing until all others accept its heartbeats
 * (`votes/lost_state.ts`), so one peer that knows the old machine is enough. A machine no longer counts as gone once
 * its heartbeats arrive again.
 *
 * @module
 */
import type { LocalContext } from "../local_context.ts";
import type { ClusterVersion } from "../protocol/cluster_version.ts";
import type { AdmittedHeartbeat, Heartbeat } from "../protocol/message.ts";
import { info, warning } from "../reasons.ts";
import type { FencingState } from "../stopping/fence_target.ts";
import { REVISIONS_VERSION } from "../votes/durable.ts";
import { areDifferentMachines, type KnownMachine } from "./known_machine.ts";

/** The state that is lost when the agent restarts. The peers' machines are in the durable state. */
export interface MachineReplacementsState {
  /** This machine's identifiers, as `kind:value`, the most reliable first. May be empty. */
  machine: readonly string[];
  /** Server -> when its waiting replacement machine was last noticed. This machine may itself be that replacement. */
  waitingMs: Map<string, number>;
}

/** Returns the initial state. */
export function newMachineReplacements(machine: readonly string[] = []): MachineReplacementsState {
  return { machine, waitingMs: new Map() };
}

/** Tracks the machine on which each server runs. */
export class MachineReplacements {
  constructor(
    private readonly state: MachineReplacementsState,
    private readonly local: LocalContext,
    private readonly clusterVersion: ClusterVersion,
    private readonly fencing: Pick<FencingState, "targets">,
  ) {}

  /** Returns this component's fields of the heartbeat. */
  forHeartbeat(): Pick<Heartbeat, "machine" | "machines"> {
    const { machine } = this.state, { machines } = this.local.durable;
    return { ...(machine.length > 0 ? { machine } : {}), ...(machines ? { machines } : {}) };
  }

  /** Returns whether a new machine waits to replace that of `server`. */
  isReplacementWaiting(server: string): boolean {
    return this.local.nowMs - (this.state.waitingMs.get(server) ?? -Infinity) < this.local.spec.timing.leaseMs;
  }

  /** Returns whether the machine of `server` is proven gone. */
  isGone(server: string): boolean {
    return this.#knownMachine(server)?.gone === true ||
      (this.fencing.targets.get(server)?.stoppedMs ?? -Infinity) !== -Infinity;
  }

  /**
   * Returns whether a heartbeat may be processed: false if it comes from a replacement that must still wait. A server
   * without its own entry in `voteTransfer.closed` has started without state.
   */
  admits({ from, machine = [], machines, voteTransfer }: Heartbeat): boolean {
    const { me, durable } = this.local;
    const mine = machines?.[me];
    const isNew = durable.voteTransfer.closed[me] === undefined;
    if (mine && !mine.gone && areDifferentMachines(mine.names, this.state.machine, isNew)) this.noteReplacement(me);
    const known = this.#knownMachine(from);
    if (!known || this.isGone(from)) return true;
    if (!areDifferentMachines(known.names, machine, voteTransfer.closed[from] === undefined)) return true;
    this.noteReplacement(from);
    return false;
  }

  receive({ from, machine = [], machines = {}, voteTransfer }: AdmittedHeartbeat): void {
    for (const server of this.local.spec.servers) {
      const [mine, theirs] = [this.#knownMachine(server), machines[server]];
      if (theirs === undefined || (mine && theirs.number < mine.number)) continue;
      const isTie = theirs.number === mine?.number;
      if (!isTie || JSON.stringify(theirs) > JSON.stringify(mine)) this.#write(server, theirs);
    }
    const known = this.#knownMachine(from);
    const isOtherMachine = known !== undefined &&
      areDifferentMachines(known.names, machine, voteTransfer.closed[from] === undefined);
    // An identifier that is occasionally unreadable stays on record.
    const isKnown = known && !isOtherMachine && !known.gone && machine.every((name) => known.names.includes(name));
    if (machine.length === 0 || isKnown) return;
    if (isOtherMachine && !this.isGone(from)) return;
    if (isOtherMachine) this.local.log(info({ kind: "replaced", peer: from }));
    this.state.waitingMs.delete(from);
    this.#write(from, { number: (known?.number ?? -1) + 1, names: machine });
  }

  /** Notes that the machine of `server` is proven gone. */
  markGone(server: string): void {
    const known = this.#knownMachine(server);
    if (!known?.gone) this.#write(server, { number: (known?.number ?? -1) + 1, names: known?.names ?? [], gone: true });
  }

  /** Forgets the machines of servers that are no longer configured, because their names may be reused. */
  forgetRemovedServers(): void {
    const { durable: { machines }, spec: { servers } } = this.local;
    for (const server in machines) {
      if (servers.includes(server)) continue;
      delete machines[server];
      this.local.markDirty();
    }
  }

  #knownMachine(server: string): KnownMachine | undefined {
    return this.local.durable.machines?.[server];
  }

  /** Notes that a new machine with the name of `server` is waiting to join. */
  noteReplacement(server: string): void {
    if (!this.isReplacementWaiting(server)) this.local.log(warning({ kind: "replacement-waits", peer: server }));
    this.state.waitingMs.set(server, this.local.nowMs);
  }

  #write(server: string, machine: KnownMachine): void {
    if (this.clusterVersion.uses < REVISIONS_VERSION) return;
    this.local.durable.machines = { ...this.local.durable.machines, [server]: machine };
    this.local.markDirty();
  }
}
