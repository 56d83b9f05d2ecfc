/**
 * A server of the lab: its namespace, the directory with its `cluster.yaml`, and its agent.
 *
 * @module
 */
import { join } from "node:path";
import { SUPERVISOR_NAME } from "../../../core/os/linux/supervisor_lines.ts";
import { SWITCH_NAME } from "../../../core/os/switch_lines.ts";
import { fileURLToPath } from "node:url";
import type { JoinedHistory } from "../../../core/features/history/joined_history.ts";
import { recordsIn } from "../../../core/features/history/record_schema.ts";
import type { HistoryQuery } from "../../../core/features/history/store.ts";
import type { SeenStatus } from "../../../sandbox/demo/machine.ts";
import type { AgentApi } from "./agent_api.ts";
import { appendOutput, run, signalTo } from "../../kit/commands.ts";
import { until } from "../../kit/wait.ts";
import type { Network } from "./network.ts";

/** How long a move waits for a target that has recently responded late. */
const PROMPT_AGAIN_MS = 30_000;
/** The timeout of a history request, longer than the agent's own timeout for an unresponsive server. */
const HISTORY_MS = 15_000;
const MAIN = fileURLToPath(new URL("../../../main.ts", import.meta.url));
const APP = fileURLToPath(new URL("./app.pl", import.meta.url));
/** The timeout of a graceful stop of an agent. */
const STOP_MS = 15_000;

/** Longer than TCP needs to repeat a lost packet, which takes 1 s at the start of a connection. */
const MOVE_REQUEST_MS = 5_000;

/** The service's port. */
export const APP_PORT = 7000;
/** The programs that must never reach the machine that the lab runs on, even if `--no-power` had a bug. */
const POWER_PROGRAMS = ["systemctl", "poweroff", "reboot", "shutdown"];
/** `ip netns exec` mounts a /sys of its own, without the cgroups that a server has. */
const WITH_CGROUPS = 'mount -t cgroup2 cgroup2 /sys/fs/cgroup; exec "$@"';

/** The programs that a running agent may start at any moment. */
const PASSING = /^(?:\S*\/)?(?:ping|ip) /;

/** An agent's own status. */
export type LabStatus = SeenStatus & {
  view: { votes: { visible: string[]; total: number }; witness: { reached: boolean | null } | null };
};

/** The parts of a server. */
export interface ServerParts {
  name: string;
  ip: string;
  directory: string;
  env: Record<string, string>;
  api: AgentApi;
  /** The executable; left out: Baton from source. */
  executable?: string;
}

/** One server. */
export class LabServer {
  readonly name: string;
  readonly ip: string;
  #agent: Deno.ChildProcess | null = null;
  #agentEnded = false;
  /** The time up to which {@linkcode power} has reported, as Unix time. */
  #powerReportedMs = 0;
  /** Resolves when the exit of the latest agent has been recorded. */
  #ending: Promise<void> = Promise.resolve();

  private constructor(private readonly parts: ServerParts, private readonly network: Network) {
    this.name = parts.name;
    this.ip = parts.ip;
  }

  static async make(parts: ServerParts, network: Network): Promise<LabServer> {
    const { directory } = parts;
    await Deno.mkdir(join(directory, "bin"), { recursive: true });
    for (const program of POWER_PROGRAMS) {
      const text = `#!/bin/sh\necho "${program} $*" >>${directory}/power\n`;
      await Deno.writeTextFile(join(directory, "bin", program), text, { mode: 0o755 });
    }
    return new LabServer(parts, network);
  }

  get directory(): string {
    return this.parts.directory;
  }

  /** The process id of its agent. */
  get pid(): number | undefined {
    return this.#agent?.pid;
  }

  /** Starts the agent. */
  start(): void {
    if (this.#agent) throw new Error(`the agent of ${this.name} runs already`);
    // A namespace shares the kernel of this machine, so the agent must never take a power action.
    const args = ["run", "-c", this.#config, "--server", this.name, "--no-power"];
    const agent = this.#agent = this.#command(args, "piped").spawn();
    appendOutput(agent.stderr, join(this.parts.directory, "agent.log")).catch(() => {});
    this.#agentEnded = false;
    this.#ending = agent.status.then(() => {
      if (this.#agent === agent) this.#agentEnded = true;
    });
  }

  /** Sends its agent a signal. */
  signal(signal: Deno.Signal): void {
    if (this.#agent) signalTo(this.#agent.pid, signal);
  }

  /** Waits for the agent to exit; null if it does not in time. */
  async ended(): Promise<number | null> {
    const agent = this.#agent;
    if (!agent) return 0;
    const deadline = Promise.withResolvers<null>();
    const timer = setTimeout(() => deadline.resolve(null), STOP_MS);
    const status = await Promise.race([agent.status.then(({ code }) => code), deadline.promise]);
    clearTimeout(timer);
    if (status !== null) {
      await this.#ending;
      this.#agent = null;
    }
    return status;
  }

  /** kill -9 of the agent, and of nothing else. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.ended();
  }

  /** Whether the agent has exited unexpectedly. */
  get died(): boolean {
    return this.#agent === null || this.#agentEnded;
  }

  /** Its answer to GET /api/v1/status; null when it gives none. */
  async status(): Promise<LabStatus | null> {
    try {
      const response = await this.parts.api.ask(this.ip, "status", 500);
      if (response.ok) return await response.json();
      await response.body?.cancel();
    } catch {
      // It does not run, or is cut off.
    }
    return null;
  }

  /** Asks the agent to move the group, as `baton move` does, without the delay of starting a program. */
  async move(group: string, to: string): Promise<void> {
    let text = "";
    await until("the move is accepted", async () => {
      const response = await this.parts.api.ask(this.ip, "operations/move", MOVE_REQUEST_MS, { group, to });
      text = await response.text();
      if (response.ok) return true;
      // A busy machine made the other server respond late. It is eligible again once it has been prompt for the
      // detection time.
      if (JSON.parse(text).why?.is?.kind !== "answered-late") throw new Error(`the move was refused: ${text}`);
    }, { withinMs: PROMPT_AGAIN_MS, everyMs: 100, describeFailure: () => text });
  }

  /** The answer of its agent to `baton why`. */
  async history({ limit, toMs }: HistoryQuery): Promise<JoinedHistory> {
    const to = toMs === undefined ? "" : `&to=${Math.round(toMs)}`;
    const response = await this.parts.api.ask(this.ip, `history?limit=${limit}${to}`, HISTORY_MS);
    if (!response.ok) throw new Error(`the history of ${this.name}: ${await response.text()}`);
    const joined: JoinedHistory = await response.json();
    return { ...joined, records: recordsIn(joined.records) };
  }

  /** Runs a command of `baton` on this server, as an operator would. */
  async baton(...args: string[]): Promise<void> {
    const { code, stderr } = await this.#command([...args, "-c", this.#config], "piped").output();
    if (code !== 0) throw new Error(`baton ${args.join(" ")} on ${this.name}: ${new TextDecoder().decode(stderr)}`);
  }

  /**
   * Returns the orphaned processes: all but the agent, its dead man's switches, and the programs that it has just
   * started.
   */
  async orphans(): Promise<string[]> {
    const found: string[] = [];
    // A standby starts its supervisor as soon as a takeover is likely.
    let ownSupervisors = this.died ? 0 : 1;
    for (const pid of await this.network.processes(this.name)) {
      if (pid === this.#agent?.pid) continue;
      const line = (await Deno.readTextFile(`/proc/${pid}/cmdline`).catch(() => "")).replaceAll("\0", " ").trim();
      if (line === "" || (this.#agent && PASSING.test(line))) continue;
      if (line.includes(SUPERVISOR_NAME) && ownSupervisors-- > 0) continue;
      found.push(`${pid} ${line.replaceAll("\n", " ").slice(0, 60)}`);
    }
    return found;
  }

  /** The same without dead man's switches and what runs in their sessions. */
  async orphansBesideSwitches(): Promise<string[]> {
    const found = await Promise.all((await this.orphans()).map(async (orphan) => {
      const stat = await Deno.readTextFile(`/proc/${parseInt(orphan)}/stat`).catch(() => "");
      return { orphan, session: stat.slice(stat.lastIndexOf(")") + 2).split(" ")[3] };
    }));
    const spared = found.filter(({ orphan }) => orphan.includes(SWITCH_NAME)).map(({ session }) => session);
    return found.filter(({ session }) => session !== undefined && !spared.includes(session)).map(({ orphan }) =>
      orphan
    );
  }

  /** Returns the power actions that the agent would have taken, or has attempted, since the previous call. */
  async power(): Promise<string> {
    const path = join(this.parts.directory, "power");
    const attempted = await Deno.readTextFile(path).catch(() => "");
    if (attempted !== "") await run(["rm", "-f", path]);
    const withheld = (await this.#entries()).filter(({ time, code }) =>
      code === "power-withheld" && Date.parse(time) > this.#powerReportedMs
    );
    if (withheld.length > 0) this.#powerReportedMs = Date.parse(withheld.at(-1)!.time);
    return [attempted.trim(), ...withheld.map(({ text }) => text)].filter(Boolean).join("\n");
  }

  /** The lines of its journal from `fromMs` to `toMs` (Unix time), a line each, with milliseconds since `sinceMs`. */
  async journal(fromMs: number, toMs: number, sinceMs: number): Promise<string[]> {
    return (await this.#entries()).flatMap(({ time, code, text }) => {
      const atMs = Date.parse(time);
      return !(atMs >= fromMs && atMs <= toMs)
        ? []
        : [`${Math.round(atMs - sinceMs)} ms ${this.name} ${code}: ${text}`];
    });
  }

  /** The last lines of the agent's log. */
  async log(lines: number): Promise<string> {
    const text = await Deno.readTextFile(join(this.parts.directory, "agent.log")).catch(() => "no log");
    return text.trim().split("\n").slice(-lines).join("\n");
  }

  async #entries(): Promise<ReturnType<typeof entryOf>[]> {
    const text = await Deno.readTextFile(join(this.parts.directory, "state", "journal.jsonl")).catch(() => "");
    return text.split("\n").filter(Boolean).map(entryOf);
  }

  get #config(): string {
    return join(this.parts.directory, "cluster.yaml");
  }

  #command(args: string[], stderr: "piped" | "null"): Deno.Command {
    const baton = this.parts.executable === undefined
      ? [Deno.execPath(), "run", "-A", "-q", MAIN]
      : [this.parts.executable];
    return new Deno.Command("ip", {
      args: ["netns", "exec", this.network.namespace(this.name), "sh", "-c", WITH_CGROUPS, "sh", ...baton, ...args],
      env: {
        ...this.parts.env,
        NO_COLOR: "1",
        PATH: `${join(this.parts.directory, "bin")}:${Deno.env.get("PATH") ?? "/usr/sbin:/usr/bin:/sbin:/bin"}`,
      },
      stdin: "null",
      stdout: "null",
      stderr,
    });
  }
}

/** The last line of an agent that was killed may be half a line. */
function entryOf(line: string): { time: string; code?: string; text?: string } {
  try {
    return JSON.parse(line);
  } catch {
    return { time: "" };
  }
}

/** Where `app.pl` writes the process id of the service. */
export function appPidFile(directory: string): string {
  return join(directory, "app.pid");
}

/** The option of the service's `script` resource. */
export function appCommand(action: "start" | "stop", directory: string, name: string): string[] {
  return ["perl", APP, action, directory, name, String(APP_PORT)];
}
