/**
 * A process whose standard error goes straight into a file. On Windows each pipe would occupy one of the few threads
 * that Deno has for file I/O, and the fifth agent would take the last one.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { constants } from "node:os";

/** A command line, with its complete environment. */
export interface Program {
  program: string;
  args: string[];
  env: Record<string, string>;
  cwd?: string;
}

/** A running process. */
export interface LoggedProcess {
  pid: number;
  /** Its exit status; after a signal, 128 plus the signal number. */
  status: Promise<number>;
  /** Returns false if it has exited. */
  kill(signal: "SIGTERM" | "SIGKILL" | 0): boolean;
}

/** Starts a program, and appends its standard error to the file `log`. */
export function startLogged({ program, args, ...options }: Program, log: string): LoggedProcess {
  const file = openSync(log, "a");
  try {
    const child = spawn(program, args, { ...options, stdio: ["ignore", "ignore", file] });
    const status = new Promise<number>((resolve, reject) => {
      child.once("error", reject);
      child.once("exit", (code, signal) => resolve(code ?? 128 + constants.signals[signal!]));
    });
    const runs = () => child.exitCode === null && child.signalCode === null;
    return { pid: child.pid!, status, kill: (signal) => runs() && (signal === 0 || child.kill(signal)) };
  } finally {
    closeSync(file);
  }
}
