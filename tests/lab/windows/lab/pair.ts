/**
 * A cluster of `baton.exe` under Wine and a simulated Linux machine. Its group is a service and a daemon that a batch
 * file starts. During self-fencing the script does not stop the daemon, so only its job object can.
 *
 * @module
 */
import assert from "node:assert/strict";
import { askDirectly } from "../../../../sandbox/demo/ask_directly.ts";
import type { Machine, SeenStatus } from "../../../../sandbox/demo/machine.ts";
import { freePort } from "../../../../sandbox/demo/ports.ts";
import { signalTo } from "../../../kit/commands.ts";
import { happensWithin, until } from "../../../kit/wait.ts";
import { type Gateway, tcpGateway } from "./gateway.ts";
import { WORK } from "./root.ts";
import { built, DRIVE, launch, processes, reboot, SLOW_MS, succeed } from "./windows.ts";
import { loopback } from "../../../kit/loopback.ts";

/** The directory of Baton on Windows, and the same as Linux sees it. */
export const [HOME, HOME_HERE] = ["C:\\Program Files\\Baton", `${DRIVE}/Program Files/Baton`];
/** The executable. */
export const EXE = `${HOME}\\baton.exe`;
/** The state directory as Linux sees it. */
export const STATE_HERE = `${DRIVE}/ProgramData/baton`;

const [GROUP, OF_BATON] = [/tool\.exe service|daemon\.exe sleep/, /baton\.exe run|__deadmans|__plugin-host/];
const SCRIPT = `@echo off
echo %1 %BATON_EVENT%>>"%~dp0app.log"
if %1==start daemon daemon app
if %1==stop if not %BATON_EVENT%==emergency-stop taskkill /F /IM daemon.exe
exit /b 0
`.replaceAll("\n", "\r\n");

/** The sockets of a process that has ended are closed within this, in milliseconds. */
const CLOSED_MS = 3_000;

/** Returns whether a socket listens on this port, for TCP or UDP. */
function isBound(port: number): boolean {
  const row = new RegExp(`^ *\\d+: \\w+:${port.toString(16).padStart(4, "0")} 0+:0000 `, "im");
  return ["tcp", "udp"].some((table) => row.test(Deno.readTextFileSync(`/proc/net/${table}`)));
}

/** The two servers. */
export class Pair implements AsyncDisposable {
  /** The number of samples in which both servers had a part of the group. */
  overlaps = 0;
  /** The exit status and the output of the latest agent on Windows, once it has ended. */
  #lastOutput = "";
  readonly #timer = setInterval(() => {
    if (this.isActiveOnLinux && processes(GROUP).length > 0 && this.isActiveOnLinux) this.overlaps++;
  }, 50);

  private constructor(
    readonly linux: Machine,
    private readonly statusPort: number,
    private readonly port: number,
    private readonly gateway: Gateway,
  ) {}

  /**
   * Installs both, and starts the agent on Linux. `more` is added to `cluster.yaml`, and `files` are written beside it.
   */
  static async make(
    timing: string,
    more = "",
    files: Record<string, string> = {},
    gateway: Gateway = tcpGateway(),
  ): Promise<Pair> {
    const [directory, statusPort] = [`${WORK}/linux`, freePort()];
    const options = { mac: "", reachable: ["127.0.0.1"], executable: built("baton-linux-x64") };
    const linux = await loopback("linux", directory, options);
    const port = freePort();
    const yaml = `cluster: pair
key: baton.key
status: 127.0.0.1:${statusPort}
timing: ${timing}
servers:
  linux: { interconnect: "127.0.0.1:${freePort()}" }
  windows: { interconnect: "127.0.0.1:${port}" }
quorum: { gateway: ${gateway.yaml} }
groups:
  shop:
    resources:
      db: { type: service, service: db }
      app:
        type: script
        start: ["true"]
        stop: ["true"]
        individually: { windows: { start: ['${HOME}\\app.bat', start], stop: ['${HOME}\\app.bat', stop] } }
${more}`.replaceAll("\n", "\r\n");
    const all = { ...files, "cluster.yaml": yaml, "app.bat": SCRIPT, "baton.key": "k".repeat(64) };
    for (const home of [directory, HOME_HERE]) {
      await Deno.mkdir(`${home}/plugins`, { recursive: true });
      for (const [name, text] of Object.entries(all)) {
        await Deno.writeTextFile(`${home}/${name}`, text, { mode: 0o600 });
      }
    }
    await Deno.copyFile(built("baton-windows-x64.exe"), `${HOME_HERE}/baton.exe`);
    await Deno.writeTextFile(`${directory}/machine/services/db`, "stopped");
    await Deno.copyFile(`${DRIVE}/windows/system32/tool.exe`, `${DRIVE}/windows/system32/daemon.exe`);
    await succeed("sc.exe", "create", "db", "binpath=", "tool.exe service");
    linux.start();
    return new Pair(linux, statusPort, port, gateway);
  }

  get isActiveOnLinux(): boolean {
    return Deno.readTextFileSync(`${this.linux.directory}/machine/services/db`) === "running";
  }

  /** The processes of the group on Windows. */
  get group(): number[] {
    return processes(GROUP).map(({ pid }) => pid);
  }

  /** The process of the agent on Windows. */
  get agent(): number | undefined {
    return processes(/^C:.*baton\.exe run/).find(({ line }) => !line.includes("wrap"))?.pid;
  }

  /** Starts the agent on Windows under a wrapper, which gives it a console and a job. */
  startAgent(): ReturnType<typeof launch> {
    const agent = launch(["tool.exe", "wrap", `"${EXE}" run --server windows`]);
    this.#lastOutput = "";
    const ended = agent.ended.then((end) => {
      this.#lastOutput = `\nThe agent has ended with ${end.code}:\n${end.text.slice(-2_000)}`;
      return end;
    });
    return { ...agent, ended };
  }

  /** Returns the status of the agent on Windows, or null. */
  status(): Promise<SeenStatus | null> {
    return askDirectly(`http://127.0.0.1:${this.statusPort}/api/v1/status`, 5_000).catch(() => null) as Promise<
      SeenStatus | null
    >;
  }

  /** Runs a command on Linux. */
  onLinux(...args: string[]): ReturnType<Machine["baton"]> {
    return this.linux.ask(...args);
  }

  /** Waits until one server has the group online, and both agents report that both servers are eligible. */
  async ready(): Promise<void> {
    await this.until("both are ready", async () =>
      [await this.status(), await this.linux.status()].every((seen) => {
        const group = seen?.view.groups[0];
        return group?.servers.some(({ status }) => status === "online") && group.servers.every(({ ready }) => ready);
      }));
  }

  async moveToWindows(): Promise<void> {
    await this.ready();
    if (this.isActiveOnLinux) {
      const { status, text } = await this.onLinux("move", "shop", "windows");
      assert.equal(status, 0, text + this.journal());
    }
    await this.until("the group runs on Windows", () => this.group.length === 2);
  }

  /** Isolates Windows until it has self-fenced. Returns how long the self-fencing took, in milliseconds. */
  async cutOffWindows(): Promise<number> {
    const cutMs = Date.now();
    const timeOf = (words: string) => {
      const lines = this.journal().split("\n").filter((line) => line.includes(words));
      return lines.map((line) => Date.parse(line.split(" ")[0]!)).find((ms) => ms >= cutMs);
    };
    await this.gateway.answer(false);
    signalTo(this.linux.pid!, "SIGSTOP");
    try {
      await this.until(
        "the emergency stop has succeeded",
        () => timeOf("all resources of shop are stopped") !== undefined,
      );
      return timeOf("all resources of shop are stopped")! - timeOf("Self-fencing shop")!;
    } finally {
      signalTo(this.linux.pid!, "SIGCONT");
      await this.gateway.answer(true);
    }
  }

  /** Waits until Linux has the group. Asserts that it never had it together with Windows. */
  async failedOver(): Promise<void> {
    await this.until("Linux carries the group", () => this.isActiveOnLinux);
    if (this.group.length + this.overlaps > 0) assert.fail(`both had the group${await this.#description()}`);
  }

  /** Waits until no process of Baton is left on Windows. */
  async nothingLeft(): Promise<void> {
    await this.until("nothing is left", () => !processes(OF_BATON).some(({ line }) => line.startsWith("C:")));
    if (await happensWithin(CLOSED_MS, () => ![this.port, this.statusPort].some(isBound))) return;
    // After about one kill in a hundred, Wine keeps a socket of the dead process for ever.
    assert.deepEqual(this.group, [], "a process of the group may have the socket");
    console.log("figure: Wine has kept a socket of the agent, and was restarted");
    await reboot();
  }

  /** Waits until something is true. Throws with the journal of Windows if that takes too long. */
  async until(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    await until(what, isTrue, { withinMs: SLOW_MS, everyMs: 100, describeFailure: () => this.#description() });
  }

  /** Returns details for a failure, the most useful first. */
  async #description(): Promise<string> {
    const running = processes(/^C:.*(baton|switch|daemon|cmd|tool\.exe service)/i).map(({ pid, line }) =>
      `${pid} ${line}`
    );
    const [linux, tasks] = await Promise.all([this.onLinux("status"), launch(["tasklist.exe"]).ended]);
    return [this.#lastOutput, ...running, this.journal(), linux.text, tasks.text].join("\n");
  }

  /** Returns the last lines of the journal on Windows. */
  journal(): string {
    try {
      const lines = Deno.readTextFileSync(`${STATE_HERE}/journal.jsonl`).trim().split("\n").slice(-25);
      return lines.map((line) => JSON.parse(line)).map(({ time, text }) => `\n${time} ${text}`).join("");
    } catch (error) {
      return String(error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.linux.kill();
    await this.gateway.answer(false);
  }
}
