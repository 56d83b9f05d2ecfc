/** A server of the demo: a directory that represents the machine, and a real agent process. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath as fromFileUrl } from "node:url";
import { type App, appIn } from "./app.ts";
import { askDirectly } from "./ask_directly.ts";
import { askToStop } from "./ask_to_stop.ts";
import { type LoggedProcess, type Program, startLogged } from "./logged_process.ts";
import { startOrdinary } from "./priority.ts";

/** A program with its arguments. */
export type Command = readonly [string, ...string[]];

/** The parts of a machine. */
export interface MachineParts {
  name: string;
  /** Its directory, which contains `cluster.yaml`. */
  directory: string;
  mac: string;
  /** The addresses that answer its pings. */
  reachable: readonly string[];
  statusPort: number;
  env: Record<string, string>;
  /** The path of a compiled `baton` on this server. By default, Baton runs from source. */
  executable?: string | undefined;
  /** A program with its first arguments, which runs in place of `baton`, in the machine's directory. */
  command?: Command | undefined;
  /** True if the agent uses the real operating system instead of the mock machine. It then runs with `--no-power`. */
  isReal?: boolean | undefined;
  /** The path of the service's script. By default, the demo's own. */
  app?: string;
  /** Additional options for its agent. */
  runOptions?: readonly string[];
}

/** A reason; its other fields depend on its kind. */
interface SeenReason {
  kind: string;
  text: string;
}

/** The result of a command. */
interface Ran {
  status: number;
  text: string;
  answer: string;
}

/** The parts of an agent's status that the demo uses. */
export interface SeenStatus {
  view: {
    votes: { quorum: boolean };
    groups: {
      name: string;
      status: string;
      epoch: number;
      carrier: string | null;
      intent: { version: number };
      why: SeenReason;
      waiting: SeenReason | null;
      servers: { name: string; ready: boolean; why: SeenReason | null; status: string }[];
    }[];
    monitors: { name: string; status: string; message: string }[];
    servers: { name: string; status: string }[];
  };
  noPower: { withheld: { text: string }[] } | null;
  reasons: { time: string; code: string; text: string; group?: string; epoch?: number; monitor?: string }[];
}

const MAIN = fromFileUrl(new URL("../../main.ts", import.meta.url));
/** Returns the command line of `baton`, for machines that have no executable of their own. */
let commandOf = (args: readonly string[]): Command => {
  const executable = Deno.env.get("BATON_DEMO_EXECUTABLE");
  return executable ? [executable, ...args] : [Deno.execPath(), "run", "-A", "-q", MAIN, ...args];
};

/** Sets the command that runs Baton, in place of running it from source. */
export function runMachinesWith(command: typeof commandOf): void {
  commandOf = command;
}

/** Longer than any agent needs to exit, even on a very busy machine. In milliseconds. */
const STOP_MS = 120_000;

/** One server. */
export class Machine {
  readonly name: string;
  #agent: LoggedProcess | null = null;
  readonly #commands = new Set<number>();
  readonly #app: App;

  private constructor(private readonly parts: MachineParts) {
    this.name = parts.name;
    this.#app = appIn(join(parts.directory, "app"), parts.app);
  }

  static async make(parts: MachineParts): Promise<Machine> {
    const nic = join(parts.directory, "machine", "nics", "eth0");
    await Deno.mkdir(join(nic, "addresses"), { recursive: true });
    await Deno.mkdir(join(parts.directory, "machine", "reach"), { recursive: true });
    await Deno.mkdir(join(parts.directory, "machine", "services"), { recursive: true });
    await Deno.writeTextFile(join(nic, "mac"), parts.mac);
    await Deno.writeTextFile(join(parts.directory, "machine", "hostname"), parts.name);
    const machine = new Machine(parts);
    machine.reach(true);
    return machine;
  }

  get directory(): string {
    return this.parts.directory;
  }

  get statusUrl(): string {
    return `http://127.0.0.1:${this.parts.statusPort}`;
  }

  get pid(): number | undefined {
    // An agent may exit by itself, after a final action.
    return this.#agent?.kill(0) ? this.#agent.pid : undefined;
  }

  /** The process ids of its agent and of the commands that run on it. */
  get pids(): number[] {
    return [...this.pid === undefined ? [] : [this.pid], ...this.#commands];
  }

  /** Returns the commands of the service's `script` resource. */
  appCommand(action: "start" | "stop"): string[] {
    return this.#app.command(action);
  }

  /** Starts the agent, with additional options. */
  start(...more: readonly string[]): void {
    this.#start(this.parts, more);
  }

  /** Starts the agent with a different command in place of `baton`. */
  startAs(command: Command): void {
    this.#start({ ...this.parts, executable: undefined, command }, []);
  }

  /** Kills the agent, and nothing else, with kill -9. Resolves when it is gone. */
  async kill(): Promise<void> {
    const agent = this.#agent;
    this.#agent = null;
    agent?.kill("SIGKILL");
    await agent?.status;
  }

  /** Simulates a loss of power: the agent, its service and its addresses are gone at once. */
  async powerOff(): Promise<void> {
    const dying = this.kill();
    this.endApp();
    // The dead man's switch may remove an address first.
    for (const ip of this.addresses()) rmSync(join(this.#addressDirectory, ip), { force: true });
    await dying;
  }

  /** Stops the agent gracefully, and kills it if it does not exit. Returns the exit status. */
  async stop(withinMs: number = STOP_MS): Promise<number> {
    const agent = this.#agent;
    this.#agent = null;
    if (!agent) return 0;
    // The ID of a process that has exited may have been reused.
    if (agent.kill(0)) askToStop(agent.pid);
    const limit = setTimeout(() => agent.kill("SIGKILL"), withinMs);
    return await agent.status.finally(() => clearTimeout(limit));
  }

  /**
   * Runs a command of `baton` on this server. `answer` is only its standard output, which is JSON with `--json`.
   */
  baton(...args: string[]): Promise<Ran> {
    return this.batonOf(this.parts.executable, ...args);
  }

  /** Runs a command against this server's agent, whichever address the configuration names. */
  ask(...args: string[]): Promise<Ran> {
    return this.baton(...args, "--url", this.statusUrl);
  }

  /** Runs a command on this server with a different executable. */
  async batonOf(executable: string | undefined, ...args: string[]): Promise<Ran> {
    const { program, ...options } = this.#program([...args, "-c", this.#config], { ...this.parts, executable });
    const pipes = { stdin: "null", stdout: "piped", stderr: "piped" } as const;
    const command = startOrdinary(() => new Deno.Command(program, { ...options, ...pipes, clearEnv: true }).spawn());
    this.#commands.add(command.pid);
    const output = await command.output();
    this.#commands.delete(command.pid);
    const [answer, remarks] = [output.stdout, output.stderr].map((bytes) => new TextDecoder().decode(bytes));
    return { status: output.code, text: `${answer}${remarks}`.trim(), answer: answer! };
  }

  /** Returns the response to GET /api/v1/status, or null when there is none. */
  async status(): Promise<SeenStatus | null> {
    try {
      return await askDirectly(`${this.statusUrl}/api/v1/status`, 1_000) as SeenStatus;
    } catch {
      // The agent is not running, or not yet.
      return null;
    }
  }

  /** Returns all that its agents have written to standard error. */
  log(): string {
    return existsSync(this.#logFile) ? readFileSync(this.#logFile, "utf8") : "";
  }

  /** Sets whether the reachable addresses answer this server's pings. */
  reach(reached: boolean): void {
    for (const ip of this.parts.reachable) {
      const path = join(this.parts.directory, "machine", "reach", ip);
      if (reached) Deno.writeTextFileSync(path, "1");
      else rmSync(path, { force: true });
    }
  }

  /** The addresses on its NIC that are not its own. */
  addresses(): string[] {
    return [...Deno.readDirSync(this.#addressDirectory)].map(({ name }) => name);
  }

  /** Returns true when the service runs. */
  appRuns(): boolean {
    return this.#app.runs();
  }

  endApp(): void {
    this.#app.end();
  }

  get #config(): string {
    return join(this.parts.directory, "cluster.yaml");
  }

  get #logFile(): string {
    return join(this.parts.directory, "agent.log");
  }

  get #addressDirectory(): string {
    return join(this.parts.directory, "machine", "nics", "eth0", "addresses");
  }

  #start(parts: MachineParts, more: readonly string[]): void {
    const options = [...parts.isReal ? ["--no-power"] : [], ...parts.runOptions ?? [], ...more];
    const program = this.#program(["run", "-c", this.#config, "--server", this.name, ...options], parts);
    this.#agent = startOrdinary(() => startLogged(program, this.#logFile));
  }

  #program(args: string[], { directory, env, executable, command, isReal }: MachineParts): Program {
    const own = { ...env, ...isReal ? {} : { BATON_SANDBOX: join(directory, "machine") }, NO_COLOR: "1" };
    // An executable has to work with the environment of a bare server.
    if (executable) {
      return { program: executable, args, env: { ...own, PATH: "/usr/bin:/bin", HOME: "" }, cwd: directory };
    }
    const [program, ...all] = command ? [...command, ...args] : commandOf(args);
    return { program, args: all, env: { ...Deno.env.toObject(), ...own }, ...command && { cwd: directory } };
  }
}
