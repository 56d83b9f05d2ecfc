/**
 * The service of the demo on one machine. It is a process that `app.sh` starts. Windows has no `sh`, and a batch file
 * can't get a process ID, so there the service is a directory that exists while it runs.
 *
 * @module
 */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The script of the service. */
export const APP: string = fileURLToPath(new URL("./app.sh", import.meta.url));

/** The service, as it is seen from outside. */
export interface App {
  /** Returns a command of its `script` resource. */
  command(action: "start" | "stop"): string[];
  runs(): boolean;
  /** Kills the service, as a power loss would. */
  end(): void;
}

/** Returns the service that keeps its files in `directory`. */
export function appIn(directory: string, script = APP): App {
  return Deno.build.os === "windows" ? asDirectory(directory) : asProcess(directory, script);
}

function asDirectory(directory: string): App {
  const words = {
    start: ["not", "exist", directory, "mkdir", directory],
    stop: ["exist", directory, "rmdir", directory],
  };
  return {
    command: (action) => ["cmd.exe", "/d", "/c", "if", ...words[action]],
    runs: () => existsSync(directory),
    end: () => rmSync(directory, { recursive: true, force: true }),
  };
}

function asProcess(directory: string, script: string): App {
  const file = join(directory, "pid");
  /** Returns false if there is no such process. */
  const send = (signal: Deno.Signal) => {
    try {
      const pid = Number(Deno.readTextFileSync(file));
      if (!Number.isSafeInteger(pid) || pid <= 1) return false;
      Deno.kill(pid, signal);
      return true;
    } catch {
      return false;
    }
  };
  return {
    command: (action) => ["sh", script, action, directory],
    runs: () => send("SIGCONT"),
    end() {
      send("SIGKILL");
      rmSync(file, { force: true });
    },
  };
}
