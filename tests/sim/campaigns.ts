/**
 * Targeted fault sequences. Some rules of the engine only matter when three or four things go wrong in one order within
 * a second, which purely random faults take too long to produce. Each campaign sets up the situation for one such rule
 * and leaves the exact moments to the seed. They are for three or five servers without a tie-breaker, and stay within
 * what the engine guarantees to survive.
 *
 * Faults are aimed at roles, which `tests/sim/runner.ts` assigns during the run: the active server (`@carrier`), the
 * *friend* that stays in contact with it longest, and the *challenger* that claims the group.
 */
import type { Timing } from "../../core/cluster/timing.ts";
import type { Random } from "../../core/simulation/random.ts";
import type { Draft } from "./draft.ts";

/** The time before the first campaign, and between campaigns, which lets the cluster settle. In milliseconds. */
export const FIRST_CAMPAIGN_MS = 4_000;
export const CAMPAIGN_MS = 18_000;

/** The campaigns of one history. */
export class Campaigns {
  constructor(
    private readonly timing: Timing,
    private readonly random: Random,
    private readonly draft: Draft,
    /** Three or five. */
    private readonly servers: number,
  ) {}

  /** The campaigns that can begin at any point of a history. */
  get all(): (() => void)[] {
    const ofFive = [() => this.#secondHandVote(), () => this.#votePassedOn()];
    const ofThree = [
      () => this.#lonelyVote(),
      () => this.#forgetfulVoter(),
      () => this.#returnedVote(),
      () => this.#deafClaimant(),
      () => this.#stallAtLeaseEnd(),
      () => this.#staleYes(),
      () => this.#repeatedSerial(),
      () => this.#packetsOfDeadAgent(),
      () => this.#restartedVoter(),
      () => this.#hangingStop(),
    ];
    return (this.servers === 5 ? ofFive : ofThree).map((campaign) => () => {
      this.#prepare();
      campaign();
    });
  }

  /** Heals everything, starts all servers, and assigns the roles. */
  #prepare(): void {
    this.draft.act("heal");
    this.draft.act("start", { server: "all" });
    this.draft.act("roles", { pick: this.random.next() });
  }

  /**
   * Only the friend still hears the active server; then it is cut off too, and transfers its vote to the challenger.
   */
  #lonelyVote(): void {
    const atMs = this.timing.detectionMs + this.draft.between(0, 500);
    this.#part("@carrier", "@challenger", 0);
    this.#part("@carrier", "@friend", atMs);
    this.draft.act("leave", { server: "@friend" }, atMs + this.timing.leaseMs + this.draft.between(0, 200));
  }

  /** The friend loses its stored state and its contact with the active server at the same moment. */
  #forgetfulVoter(): void {
    const atMs = this.timing.detectionMs + this.draft.between(0, 500);
    this.#part("@carrier", "@challenger", 0);
    this.draft.act("lose-disk", { server: "@friend" }, atMs);
    this.#part("@carrier", "@friend", atMs);
    this.draft.act("start", { server: "@friend" }, atMs + this.draft.between(10, 100));
  }

  /** The active server is cut off, and its resources don't stop in time. */
  #hangingStop(): void {
    const { draft } = this;
    draft.act("manners", { server: "@carrier", "emergency-stop": [2, 4] });
    this.#part("@carrier", "@friend", draft.between(0, 300));
    this.#part("@carrier", "@challenger", draft.between(0, 300));
    draft.act("start", { server: "@carrier" }, 2 * this.timing.detectionMs);
    draft.act("manners", { server: "@carrier" }, 2 * this.timing.detectionMs);
  }

  /** The friend restarts, and no longer hears the active server whose heartbeat it acknowledged a moment before. */
  #restartedVoter(): void {
    const { draft } = this;
    const atMs = this.timing.detectionMs + draft.between(0, 500);
    this.#part("@carrier", "@challenger", 0);
    draft.act("crash", { server: "@friend" }, atMs);
    this.#part("@carrier", "@friend", atMs);
    draft.act("start", { server: "@friend" }, atMs + draft.between(10, 100));
  }

  /**
   * The friend leaves and returns while the active server keeps its vote. Then the active server is gone, and the
   * friend loses its stored state and transfers its vote to the next active server: as far as it knows, for the first
   * time. Both come back, and the former active server still reports that this first transfer is over.
   */
  #repeatedSerial(): void {
    const { draft } = this;
    draft.act("crash", { server: "@challenger" });
    draft.act("leave", { server: "@friend" }, 1_500);
    draft.act("start", { server: "@challenger" }, 2_300);
    draft.act("start", { server: "@friend" }, 2_300);
    draft.act("crash", { server: "@carrier" }, 4_000);
    draft.act("lose-disk", { server: "@friend" }, 8_000);
    draft.act("start", { server: "@friend" }, 8_000);
    draft.act("leave", { server: "@friend" }, 11_300);
    draft.act("start", { server: "@carrier" }, 12_600);
    draft.act("start", { server: "@friend" }, 12_600);
    const atMs = 12_600 + draft.between(0, 300);
    this.#part("@challenger", "@carrier", atMs);
    this.#part("@challenger", "@friend", atMs);
  }

  /** A vote that the active server held returns to a server that then loses contact with the active server. */
  #returnedVote(): void {
    const { draft } = this;
    const atMs = this.timing.detectionMs + 500;
    draft.act("crash", { server: "@challenger" });
    draft.act("leave", { server: "@friend" }, atMs);
    draft.act("start", { server: "@challenger" }, atMs + 1_500);
    draft.act("start", { server: "@friend" }, atMs + 1_500);
    const partMs = atMs + 1_500 + draft.between(0, 300);
    this.#part("@carrier", "@challenger", partMs);
    this.#part("@carrier", "@friend", partMs);
  }

  /** Two servers claim a group that has just been released; one of them does not learn that the other got it. */
  #deafClaimant(): void {
    const { draft } = this;
    this.#ask("@friend", "stop", 0);
    this.#part("@carrier", "@challenger", 500);
    const freeMs = 500 + this.timing.leaseMs + draft.between(50, 300);
    this.#ask("@friend", "start", freeMs);
    const deafMs = freeMs + draft.between(0.5, 4);
    draft.act("cut", { from: "@friend", to: "@challenger" }, deafMs);
    draft.act("mend", { from: "@friend", to: "@challenger" }, deafMs + draft.between(600, 1_300));
  }

  /**
   * A server is cut off while it activates, and stalls through the end of its lease; a response is queued when it
   * resumes.
   */
  #stallAtLeaseEnd(): void {
    const { draft } = this;
    const { leaseMs, pauseMs } = this.timing;
    draft.act("manners", { server: "@friend", activate: [leaseMs - 200, leaseMs + 200] });
    draft.act("ask", { server: "@carrier", op: "move", group: "@group", to: "@friend" });
    const atMs = draft.between(60, 260);
    this.#part("@friend", "@carrier", atMs);
    this.#part("@friend", "@challenger", atMs);
    const sleepMs = atMs + leaseMs - draft.between(50, 350);
    draft.act("pause", { server: "@friend", for: pauseMs, "events-first": true }, sleepMs);
    draft.act("manners", { server: "@friend" }, atMs + 2 * leaseMs);
  }

  /** Late packets still grant the previous epoch, while the active server, stopped and started, claims the next one. */
  #staleYes(): void {
    const { draft } = this;
    draft.act("weather", { delay: [200, 700] });
    const clearMs = draft.between(200, 300);
    draft.act("weather", {}, clearMs);
    draft.act("cut", { from: "@friend", to: "@carrier" }, clearMs);
    draft.act("cut", { from: "@challenger", to: "@carrier" }, clearMs);
    this.#ask("@carrier", "stop", clearMs);
    const againMs = clearMs + draft.between(20, 120);
    this.#ask("@friend", "start", againMs);
    this.#part("@carrier", "@friend", againMs);
    this.#part("@carrier", "@challenger", againMs);
    this.#ask("@carrier", "start", againMs);
  }

  /** Late packets of a dead agent report that it runs nothing, while its successor has just been granted the group. */
  #packetsOfDeadAgent(): void {
    const { draft } = this;
    this.#ask("@friend", "stop", 0);
    draft.act("weather", { delay: [900, 1_500] }, 600);
    const clearMs = 820 + draft.between(0, 100);
    draft.act("weather", {}, clearMs);
    draft.act("kill", { server: "@carrier" }, clearMs);
    draft.act("start", { server: "@carrier" }, clearMs + 10);
    draft.act(
      "ask",
      { server: "@friend", op: "move", group: "@group", to: "@carrier" },
      clearMs + draft.between(300, 600),
    );
  }

  /**
   * The friend transfers its vote to the active server, and the group moves to the challenger. The friend gets its vote
   * back without hearing the challenger, and meets two servers that have not heard it for long either.
   */
  #secondHandVote(): void {
    const { draft } = this;
    for (const server of ["@fourth", "@fifth"]) draft.act("crash", { server });
    const leaveMs = this.timing.detectionMs + 500;
    draft.act("leave", { server: "@friend" }, leaveMs);
    draft.act("ask", { server: "@carrier", op: "move", group: "@group", to: "@challenger" }, leaveMs + 1_300);
    const partMs = leaveMs + 2_500;
    for (const server of ["@fourth", "@fifth"]) {
      this.#part("@carrier", server, partMs);
      this.#part("@challenger", server, partMs);
      draft.act("start", { server }, partMs);
    }
    this.#part("@challenger", "@friend", partMs);
    draft.act("start", { server: "@friend" }, partMs + this.timing.detectionMs + draft.between(50, 600));
  }

  /**
   * A vote goes from the friend to the active server and on to the challenger, while the friend still reports that it
   * is transferring it.
   */
  #votePassedOn(): void {
    const { draft } = this;
    for (const server of ["@fourth", "@fifth"]) draft.act("crash", { server });
    const leaveMs = this.timing.detectionMs + 500;
    draft.act("leave", { server: "@friend" }, leaveMs);
    draft.act("leave", { server: "@carrier" }, leaveMs + draft.between(10, 170));
    draft.act("start", { server: "@carrier" }, leaveMs + 2_000);
    for (const server of ["@fourth", "@fifth"]) draft.act("start", { server }, leaveMs + 3_000);
    const partMs = leaveMs + 5_000;
    for (const left of ["@carrier", "@fourth"]) {
      for (const right of ["@challenger", "@fifth"]) this.#part(left, right, partMs);
    }
  }

  #part(a: string, b: string, inMs: number): void {
    this.draft.act("cut", { from: a, to: b }, inMs);
    this.draft.act("cut", { from: b, to: a }, inMs);
  }

  #ask(server: string, op: "start" | "stop", inMs: number): void {
    this.draft.act("ask", { server, op, group: "@group" }, inMs);
  }
}
