/**
 * Applies the edited `cluster.yaml` with which this agent was started, once all servers have been started with the same
 * edit. Until then the agent only *presents* the edit in its heartbeats (`presented.ts`).
 *
 * @module
 */
import type { ReloadWait } from "../../cluster/reasons/configuration.ts";
import type { View } from "../../cluster/view.ts";
import { changeOf } from "../../config/change.ts";
import type { ClusterConfig } from "../../config/config.ts";
import type { ApplyRequest } from "./apply_request.ts";
import { dropInsOf } from "./drop_in_files.ts";
import type { PeerConfigs } from "./peer_configs.ts";
import { firstLineOf } from "./first_line.ts";
import { agreementOn, type PresentedEdit } from "./presented.ts";

/**
 * Groups that the edit changes are held back this long after the agent starts, so that they don't start only to be
 * stopped.
 */
const HOLD_AFTER_START_MS = 5_000;
/** After the commit they are held back up to this long, for the agent to load the configuration. */
const HOLD_AFTER_COMMIT_MS = 15_000;
/** The first and the maximum retry delay after a refusal. */
const RETRY_DELAY_MS = { first: 250, longest: 10_000 };

/** The parts of the agent that {@linkcode StartupEdit} uses. */
export interface StartupEditHost {
  server: string;
  running(): ClusterConfig;
  view(): View;
  /** Returns whether the previous agent has left the group running. */
  inherits(group: string): boolean;
  /** Keeps these groups from starting here. */
  holdBack(groups: readonly string[]): void;
  /** Applies a configuration to all servers. Throws if it is refused. */
  apply(request: ApplyRequest): Promise<void>;
}

/** The edit with which one agent was started, from its start until it is applied or withdrawn. */
export class StartupEdit {
  /** Until when groups are held back; undefined if none is. */
  #holdsUntilMs: number | undefined;
  /** Why the latest attempt to apply the edit failed, and when the next is due. */
  #refusal: { message: string; delayMs: number; untilMs: number } | undefined;

  constructor(
    private readonly host: StartupEditHost,
    private readonly peerConfigs: PeerConfigs,
    /** The edit that the heartbeats present; undefined if there is none, or none any more. */
    public presented: PresentedEdit | undefined,
  ) {}

  /** Holds back the groups that the edit changes. Call it before the engine can claim a group. */
  start(): void {
    if (this.presented === undefined) return;
    const { server, running, inherits, holdBack } = this.host;
    const { restarts, movesOn } = changeOf(running(), this.presented.config);
    const changing = restarts.includes(server) ? running().groups.map(({ name }) => name) : movesOn[server] ?? [];
    this.#holdsUntilMs = performance.now() + HOLD_AFTER_START_MS;
    holdBack(changing.filter((group) => !inherits(group)));
  }

  /** Notes that the presented configuration is committed, or that another one has replaced it. */
  committed(): void {
    this.presented = undefined;
    if (this.#holdsUntilMs !== undefined) this.#holdsUntilMs = performance.now() + HOLD_AFTER_COMMIT_MS;
  }

  /** Releases the held groups after the timeout, or when the agent runs the committed version and presents no edit. */
  releaseIfDue(runsCommitted: boolean): void {
    if (performance.now() >= (this.#holdsUntilMs ?? Infinity) || (runsCommitted && !this.presented)) this.#release();
  }

  /** Applies the presented configuration if all servers agree. Resolves with what it waits for, or null. */
  async applyIfAgreed(): Promise<ReloadWait | null> {
    const { presented, host } = this;
    if (presented === undefined) return null;
    const { missing, isDeclined, without, leads: isCoordinator } = agreementOn(
      presented,
      host.view(),
      this.peerConfigs,
    );
    if (isDeclined) this.#release();
    if (missing.length > 0 || !isCoordinator) this.#refusal = undefined;
    else if (performance.now() >= (this.#refusal?.untilMs ?? 0)) await this.#apply(presented, without);
    const { message } = this.#refusal ?? {};
    const path = presented.config.path;
    return this.presented
      ? { kind: "presented", path, servers: missing, ...message !== undefined && { message } }
      : null;
  }

  async #apply({ text, config, shared }: PresentedEdit, without: readonly string[]): Promise<void> {
    try {
      const { files: dropIns } = await dropInsOf(config);
      // The operator has restarted every agent for this edit, which counts as consent to move groups.
      await this.host.apply({
        text,
        dropIns,
        without,
        mayMove: true,
        presented: shared,
        by: "a restart of all servers",
      });
    } catch (thrown) {
      const delayMs = Math.min(
        RETRY_DELAY_MS.longest,
        this.#refusal ? 2 * this.#refusal.delayMs : RETRY_DELAY_MS.first,
      );
      this.#refusal = { message: firstLineOf(thrown), delayMs, untilMs: performance.now() + delayMs };
    }
  }

  #release(): void {
    if (this.#holdsUntilMs === undefined) return;
    this.#holdsUntilMs = undefined;
    this.host.holdBack([]);
  }
}
