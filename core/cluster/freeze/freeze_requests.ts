/**
 * Validates and records operators' requests to freeze or thaw a group (`baton freeze`, maintenance mode). Any server
 * accepts a request, and the group's active server executes it (`freeze.ts`). A *pin* is the voters' record that a
 * group is frozen on a server (`pins.ts`).
 *
 * @module
 */
import type { OperatorRequest } from "../events.ts";
import type { GroupRun } from "../groups/group.ts";
import type { Intents } from "../groups/intents.ts";
import type { LocalContext } from "../local_context.ts";
import type { Peers } from "../protocol/peers.ts";
import { info, warning } from "../reasons.ts";
import type { Why } from "../reasons/why.ts";
import { isInForce, isRestart, OFF_BOOT } from "./pin.ts";

/** The requests to freeze and thaw groups, as one server handles them. */
export class FreezeRequests {
  constructor(
    private readonly local: LocalContext,
    private readonly peers: Peers,
    private readonly intents: Intents,
    private readonly groups: readonly GroupRun[],
  ) {}

  /** Accepts or refuses a request to freeze or thaw a group. */
  handleRequest(request: Extract<OperatorRequest, { op: "freeze" | "thaw" }>): void {
    const { op, group, by } = request;
    const isKnownGroup = this.groups.some(({ name }) => name === group);
    const pinHolder = this.local.pins.holder(group);
    // A thaw needs a group that is frozen or about to be. A freeze needs one that is online or frozen already.
    this.local.refused = !isKnownGroup
      ? { kind: "no-group", group, groups: this.groups.map(({ name }) => name) }
      : op === "thaw"
      ? pinHolder === undefined && !this.local.pins.isFreezeRequested(group)
        ? { kind: "not-frozen", group }
        : this.intents.refusalIfExhausted(group)
      : pinHolder === undefined && !this.#isOnline(group)
      ? { kind: "not-online", group }
      : this.intents.refusalIfExhausted(group);
    if (this.local.refused !== undefined) return;
    if (op === "freeze") {
      this.intents.record(group, { run: true, frozen: request.note }, by);
      this.local.log(info({ kind: "operator-freezes", group, by, ...request.note }));
    } else {
      this.intents.record(group, { run: this.intents.of(group).run }, by);
      this.local.log(info({ kind: "operator-thaws", group, by }));
    }
  }

  /** Returns why an operator can't start, stop or move a group; undefined if it is not frozen. */
  refusal(group: string): Why | undefined {
    const server = this.local.pins.holder(group);
    if (server !== undefined) return { kind: "is-frozen", group, server };
    return this.local.pins.isFreezeRequested(group) ? { kind: "is-frozen", group, server: null } : undefined;
  }

  /** Ends the pins to a server that `by` has confirmed to be off. */
  endPinsOfStoppedServer(server: string, by: string): void {
    for (const { name: group } of this.groups) {
      const pin = this.local.pins.of(group, server);
      if (!isInForce(pin) || isRestart(pin)) continue;
      this.local.pins.end(group, server, OFF_BOOT);
      // That server may have written data that no other replica has, so the local replica may be outdated.
      this.local.data.doubt(group);
      if (this.local.pins.isFreezeRequested(group)) this.intents.record(group, { run: true }, by);
      this.local.log(warning({ kind: "pin-ended", group, peer: server, by }));
    }
  }

  #isOnline(group: string): boolean {
    if (this.groups.some(({ name, status }) => name === group && status === "online")) return true;
    return this.local.others.some((server) =>
      this.peers.isReachable(server) && this.peers.groupReport(server, group)?.status === "online"
    );
  }
}
