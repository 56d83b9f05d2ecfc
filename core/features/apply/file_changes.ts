/**
 * Puts together all parts of an agent that deal with new versions of its `cluster.yaml`.
 *
 * @module
 */
import type { FileView } from "../../agent/reports.ts";
import type { Engine } from "../../cluster/engine.ts";
import { EDITIONS_VERSION } from "../../cluster/votes/durable.ts";
import type { Endpoint } from "../../plugin/options.ts";
import type { ApplyRequest } from "./apply_request.ts";
import type { FileNews, Heartbeat } from "../../cluster/protocol/message.ts";
import type { Reason } from "../../cluster/reasons.ts";
import type { Why } from "../../cluster/reasons/why.ts";
import type { View } from "../../cluster/view.ts";
import type { ClusterConfig } from "../../config/config.ts";
import { type Ask, type Handler, handler } from "../../agent/channel/question.ts";
import { Applying, type ApplyingHost } from "./participant.ts";
import { type ApplyOutcome, ApplyRefused, Coordinator } from "./coordinator.ts";
import { digestOf } from "../../base/synced_files.ts";
import { type Admission, joinQuestion, withAddresses } from "./joining.ts";

/** The agent's side of file changes. */
export interface FileChangesParts extends
  Pick<
    ApplyingHost,
    "load" | "handle" | "renewDropIns" | "expect" | "retire" | "startup" | "inherits" | "pretest" | "startAgain"
  > {
  config: ClusterConfig;
  server: string;
  engine: Pick<Engine, "proposals" | "isGone" | "state" | "hasQuorum">;
  view(): View;
  record(reasons: readonly Reason[]): void;
  ask: Ask;
  /** Goes on with another file in the running agent. Resolves with the configuration that runs then. */
  reconfigure(before: ClusterConfig, text: string): Promise<ClusterConfig>;
  /** Moves a group in order. Returns why it can't, or undefined if it does. */
  move(group: string, to: string, by: string): Why | undefined;
  /** Leaves in order, then starts again with the file. */
  restart(by: string): void;
}

/** Handles the file changes of one agent. */
export class FileChanges {
  readonly #stop = new AbortController();

  private constructor(
    private readonly applying: Applying,
    private readonly coordinator: Coordinator,
    private readonly engine: FileChangesParts["engine"],
  ) {}

  static async open(parts: FileChangesParts): Promise<FileChanges> {
    let running = parts.config;
    const down: Record<"vacated" | "held", readonly string[]> = { vacated: [], held: [] };
    const keepDown = (why: keyof typeof down) => (groups: readonly string[]) => {
      down[why] = groups;
      parts.handle({ type: "vacate", groups: [...down.vacated, ...down.held] });
    };
    const applying = await Applying.open({
      server: parts.server,
      running: () => running,
      load: parts.load,
      view: parts.view,
      hasQuorum: () => parts.engine.hasQuorum,
      edition: () => parts.engine.state().durable.editions?.edition,
      handle: parts.handle,
      renewDropIns: parts.renewDropIns,
      preparedFate: () => parts.engine.proposals.preparedFate,
      keepsPrepared: (gone) => parts.engine.proposals.keepsPrepared(gone),
      vacate: keepDown("vacated"),
      holdBack: keepDown("held"),
      inherits: parts.inherits,
      expect: parts.expect,
      retire: parts.retire,
      record: parts.record,
      ask: parts.ask,
      swap: async (text) => {
        running = await parts.reconfigure(running, text);
        // The engine has forgotten them with the new file.
        [down.vacated, down.held] = [[], []];
      },
      move: parts.move,
      restart: (_config, by) => parts.restart(by),
      apply: async (request) => void await changes.apply(request),
      startup: parts.startup,
      pretest: parts.pretest,
      startAgain: parts.startAgain,
    });
    const changes = new FileChanges(applying, new Coordinator(applying, () => parts.engine.proposals), parts.engine);
    return changes;
  }

  /** Tells the engine which files there are. */
  start(): void {
    this.applying.start();
  }

  /** Follows a step of the engine, which runs the configuration with this digest. It may have brought news of a file. */
  stepped(digest: string): void {
    this.applying.stepped(digest, this.engine.state());
    this.applying.look();
  }

  /** Returns what the heartbeats say about the file. */
  get news(): FileNews {
    return this.applying.news;
  }

  get view(): FileView {
    return this.applying.view;
  }

  receive({ from, file }: Heartbeat): void {
    this.applying.receive(from, file);
  }

  /** Returns the handlers for the questions of other servers about the file. */
  get handlers(): Handler[] {
    return [
      ...this.applying.handlers,
      handler(joinQuestion, (endpoints, { server }) => this.#admit(server, endpoints)),
    ];
  }

  /** Gives a new instance the place of `server` if the old one is proven gone. */
  async #admit(server: string, endpoints: readonly Endpoint[]): Promise<Admission> {
    const { applying, applying: { host } } = this;
    const text = withAddresses(applying.versions.committed.text, server, endpoints);
    // The answer to its question before may have been lost.
    if (await digestOf(text) === applying.news.digest) return { file: applying.versions.version };
    const { servers, version } = host.view();
    if (servers.some(({ name, status }) => name === server && status === "online")) {
      return { refused: `another machine is still online under the name ${server}`, waits: false };
    }
    if ((version?.uses ?? 0) < EDITIONS_VERSION) {
      return {
        refused: "the cluster version is too old to replace a machine; run baton raise-version first",
        waits: false,
      };
    }
    host.handle({ type: "joins", server });
    if (!this.engine.isGone(server)) {
      const todo = `once that machine is permanently off, run baton confirm-stopped ${server} --yes on ${host.server}`;
      return {
        refused: `the machine that previously ran as ${server} is not confirmed to be off; ${todo}`,
        waits: true,
      };
    }
    try {
      await this.apply({
        text,
        without: [],
        gone: [server],
        mayMove: false,
        by: `the replacement machine for ${server}`,
      });
      return { file: applying.versions.version };
    } catch (error) {
      if (error instanceof ApplyRefused) return { refused: error.message, waits: true };
      throw error;
    }
  }

  /** Applies a file to all servers; throws an {@linkcode ApplyRefused}. */
  async apply(request: ApplyRequest): Promise<ApplyOutcome> {
    const isStopping = this.#stop.signal.aborted || this.applying.host.view().leaving;
    if (isStopping) throw new ApplyRefused({ kind: "agent-stopping" });
    return await this.coordinator.apply(request, this.#stop.signal);
  }

  async close(): Promise<void> {
    this.#stop.abort(new DOMException("the agent is stopping", "AbortError"));
    await this.applying.close();
  }
}
