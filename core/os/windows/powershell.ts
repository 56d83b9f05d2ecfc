/**
 * One PowerShell that stays, because a start takes up to a second, and its storage module as long again. It runs fixed
 * texts. Values reach them as data (`$given.device`), so PowerShell never parses one.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { until } from "../../base/deadline.ts";
import { INTERPRETERS } from "./win32/command_line.ts";
import { systemFile } from "./win32/library.ts";
import { commonEnvironment } from "../environment.ts";
import { killProgram } from "./jobs.ts";
import { linesOf } from "./lines.ts";
import { type Child, spawn } from "./spawn.ts";

/** Questions and answers are lines of JSON in base64, which no code page changes. */
const LOOP = `$ErrorActionPreference = 'Stop'; $ProgressPreference = 'SilentlyContinue'
$utf8 = [System.Text.Encoding]::UTF8
while ($line = [Console]::In.ReadLine()) {
  $call = ConvertFrom-Json $utf8.GetString([Convert]::FromBase64String($line))
  $given = $call.given
  try { $answer = @{ found = @(& ([scriptblock]::Create($call.text))) } } catch { $answer = @{ error = "$_" } }
  $json = ConvertTo-Json -Compress -Depth 4 $answer
  [Console]::Out.WriteLine('answer ' + [Convert]::ToBase64String($utf8.GetBytes($json)))
}`;

/** Starts PowerShell with these arguments. */
export type StartShell = (args: string[]) => Promise<Pick<Child, "stdin" | "stdout"> & { kill(): void }>;

/** A process that waits for a text. */
interface Session {
  input: WritableStreamDefaultWriter<Uint8Array>;
  lines: AsyncGenerator<string, undefined>;
  kill(): void;
}

/** Runs texts. A call that comes during another one gets a process of its own, so a disk that hangs holds up no other. */
export class PowerShell {
  #idle: Session | undefined;

  constructor(private readonly start: StartShell = startOnWindows) {}

  /** Returns the objects that `text` puts out. Throws its error, or the reason of the signal, which kills it. */
  async run<Found>(text: string, given: Record<string, string>, signal: AbortSignal): Promise<Found[]> {
    signal.throwIfAborted();
    const idle = this.#idle;
    this.#idle = undefined;
    const session = idle ?? await this.#open();
    const answer = await until(ask(session, { text, given }), signal).catch((thrown) => {
      end(session);
      throw thrown;
    });
    const other = this.#idle;
    this.#idle = session;
    if (other) end(other);
    if (answer.error !== undefined) throw new Error(answer.error);
    return answer.found as Found[];
  }

  async #open(): Promise<Session> {
    const options = ["-NoLogo", "-NoProfile", "-NonInteractive", "-EncodedCommand"];
    const child = await this.start([...options, Buffer.from(LOOP, "utf16le").toString("base64")]);
    return { input: child.stdin.getWriter(), lines: linesOf(child.stdout), kill: () => child.kill() };
  }
}

async function ask({ input, lines }: Session, call: object): Promise<{ found?: unknown[]; error?: string }> {
  await input.write(Buffer.from(`${Buffer.from(JSON.stringify(call)).toString("base64")}\n`));
  for (let line = await lines.next(); !line.done; line = await lines.next()) {
    // Other lines are warnings.
    const answer = /\banswer (\S+)$/.exec(line.value)?.[1];
    if (answer !== undefined) return JSON.parse(Buffer.from(answer, "base64").toString());
  }
  throw new Error("PowerShell has ended without an answer");
}

function end({ input, lines, kill }: Session): void {
  kill();
  // A process that hangs in the kernel closes its pipes late.
  void Promise.allSettled([input.abort(), lines.return(undefined)]);
}

async function startOnWindows(args: string[]): ReturnType<StartShell> {
  const child = await spawn([systemFile(INTERPRETERS.powershell), ...args], { env: commonEnvironment() });
  await child.stderr.cancel();
  let runs = true;
  void child.status.finally(() => runs = false);
  return { ...child, kill: () => runs && killProgram(child.pid) };
}
